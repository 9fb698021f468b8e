package ipaddress

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

const (
	// refreshInterval is the time between probes of an uncontested address. They find a machine that only answers.
	refreshInterval = time.Minute
	// defendInterval is the time between announcements of a contested address.
	defendInterval = 3 * time.Second
	// conflictTimeout ends a conflict. The last announcements therefore follow the rival's last claim.
	conflictTimeout = 10 * time.Second
)

// defence is the schedule of one address.
type defence struct {
	rival        net.HardwareAddr
	claimed, due time.Time
}

// claim records another machine's claim. Only the first is answered at once, so two defenders cause no storm.
func (d *defence) claim(now time.Time, rival net.HardwareAddr) {
	if d.rival == nil {
		d.due = now
	}
	d.rival, d.claimed = rival, now
}

// step reports whether to announce the address now.
func (d *defence) step(now time.Time) bool {
	if now.Sub(d.claimed) >= conflictTimeout {
		d.rival = nil
	}
	if now.Before(d.due) {
		return false
	}
	d.due = now.Add(refreshInterval)
	if d.rival != nil {
		d.due = now.Add(defendInterval)
	}
	return true
}

// defender announces the watched addresses again when another machine claims them. It never gives one up.
type defender struct {
	watched map[*watcher]*defence
	taps    map[earOn]*tap
}

// OnConflicts sets the function that is told each second of the contested addresses. Call it before any other method.
func (t *Type) OnConflicts(f func([]ConflictError)) { t.onConflicts = f }

func (t *Type) defend(ctx context.Context) {
	var d defender
	defer d.closeTaps()
	defer t.onConflicts(nil)
	ticker := tick.NewTicker(guardInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			d.readClaims(now)
			d.follow(now, t.hub.all())
			t.onConflicts(d.announce(now))
		}
	}
}

func (d *defender) closeTaps() {
	for _, t := range d.taps {
		t.close()
	}
	d.taps = map[earOn]*tap{}
}

// follow opens new taps if the watched addresses have changed.
func (d *defender) follow(now time.Time, all []*watcher) {
	uncovered := func(w *watcher) bool { return d.watched[w] == nil || d.taps[w.on()] == nil }
	if len(all) == len(d.watched) && !slices.ContainsFunc(all, uncovered) {
		return
	}
	before := d.watched
	d.watched = map[*watcher]*defence{}
	addresses := map[earOn][]netip.Addr{}
	for _, w := range all {
		addresses[w.on()] = append(addresses[w.on()], w.ip)
		if d.watched[w] = before[w]; before[w] == nil {
			d.watched[w] = &defence{due: now.Add(conflictTimeout + rand.N(refreshInterval))} // avoids bursts
		}
	}
	d.closeTaps()
	for on, list := range addresses {
		if t, err := openTap(on.link, list); err == nil { // otherwise the next call tries again
			d.taps[on] = t
		}
	}
}

func (w *watcher) on() earOn { return earOn{link: int(w.link.Load()), v4: w.ip.Is4()} }

func (d *defender) readClaims(now time.Time) {
	claims := map[netip.Addr]net.HardwareAddr{}
	for _, t := range d.taps {
		t.drain(func(frame []byte) {
			if a, err := parseARP(frame); err == nil {
				claims[a.sender] = a.senderMAC
			} else if m, _, err := parseND(frame); err == nil {
				claims[m.target] = ndConflict(frame, nil, m.target)
			}
		})
	}
	for w, schedule := range d.watched {
		if rival := claims[w.ip]; rival != nil && !isOwn(rival) {
			schedule.claim(now, rival)
		}
	}
}

// isOwn recognises this host's interfaces. By default, each of them answers for all of the host's IPv4 addresses.
func isOwn(mac net.HardwareAddr) bool {
	all, _ := net.Interfaces()
	return slices.ContainsFunc(all, func(i net.Interface) bool { return bytes.Equal(i.HardwareAddr, mac) })
}

// announce sends the announcements that are due, and returns the conflicts.
func (d *defender) announce(now time.Time) []ConflictError {
	var conflicts []ConflictError
	for w, schedule := range d.watched {
		if w.held == nil {
			continue
		}
		if schedule.step(now) {
			_ = w.assert() // the watcher reports a lost interface, and the next announcement follows anyway
		}
		if schedule.rival != nil {
			conflict := ConflictError{Address: w.ip, Interface: w.held.record.Interface, MAC: schedule.rival}
			conflicts = append(conflicts, conflict)
		}
	}
	slices.SortFunc(conflicts, func(a, b ConflictError) int { return a.Address.Compare(b.Address) })
	return conflicts
}

// assert asks who else has the address, and announces it. The rival may be the rightful next owner, so this needs the
// lease, and holds the lock that a stop takes before the group is released.
func (w *watcher) assert() error {
	link, err := kernel().LinkByIndex(w.on().link)
	if err != nil {
		return err
	}
	v, err := ownVoice()
	if err != nil {
		return err
	}
	ifi := interfaceOf(link)
	w.held.mu.Lock()
	defer w.held.mu.Unlock()
	serving := !w.held.released && IsLocal(w.ip) && w.mayAnnounce()
	if !serving || !hasWire(ifi) {
		return nil
	}
	if err := (&Announcer{voice: v, ifi: ifi, ip: w.ip, mac: ifi.HardwareAddr}).Announce(); err != nil {
		return err
	}
	if w.ip.Is4() {
		return v.send(ifi, arpProbe(ifi.HardwareAddr, w.ip))
	}
	// A duplicate check would make an IPv6 rival answer to all machines, and so take their traffic.
	source, err := sourceOf(ifi, w.ip)
	if err != nil {
		return err
	}
	return v.send(ifi, question(ifi.HardwareAddr, source, w.ip))
}
