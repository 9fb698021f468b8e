package tickle

import (
	"net/netip"
	"slices"
	"time"
)

const (
	// listenerTimeout is how long a tickle waits for its port to listen. A client that reconnects too early is refused, and
	// then gives up or backs off for seconds.
	listenerTimeout = 30 * time.Second
	// listenerPoll is the shortest interval between two checks for the listener. The interval grows with the time waited.
	listenerPoll = 20 * time.Millisecond
)

// repeats are the pauses between the tickles of one connection. Each is longer than the 500 ms for which a Linux client does not
// answer a second one (tcp_invalid_ratelimit). The last tickle follows the last announcement of the address.
var repeats = []time.Duration{time.Second, 2500 * time.Millisecond, 7 * time.Second}

// pending is a connection of a previous owner that has tickles left.
type pending struct {
	connection
	since, due time.Time
	sent       int
}

// takeover is the schedule of tickles for one address.
type takeover []pending

// add schedules the connections that are not scheduled yet, up to MaxPerAddress.
func (t *takeover) add(now time.Time, list []connection) {
	scheduled := map[connection]bool{}
	for _, p := range *t {
		scheduled[p.connection] = true
	}
	for _, c := range list {
		if !scheduled[c] && len(*t) < MaxPerAddress {
			*t = append(*t, pending{connection: c, since: now, due: now})
		}
	}
}

// next returns the earlier of limit and the time of the next step.
func (t *takeover) next(limit time.Time) time.Time {
	for _, p := range *t {
		if p.due.Before(limit) {
			limit = p.due
		}
	}
	return limit
}

// step returns the connections to tickle now, and advances the schedule.
func (t *takeover) step(now time.Time, ip netip.Addr, listening map[netip.AddrPort]bool) []connection {
	var due []connection
	for i := range *t {
		p := &(*t)[i]
		if p.due.After(now) {
			continue
		}
		served := listening[netip.AddrPortFrom(ip, p.port)] || listening[netip.AddrPortFrom(netip.Addr{}, p.port)]
		if waited := now.Sub(p.since); p.sent == 0 && !served && waited < listenerTimeout {
			p.due = now.Add(max(listenerPoll, waited/20))
			continue
		}
		due = append(due, p.connection)
		if p.sent < len(repeats) {
			p.due = now.Add(repeats[p.sent])
		}
		p.sent++
	}
	*t = slices.DeleteFunc(*t, func(p pending) bool { return p.sent > len(repeats) })
	return due
}
