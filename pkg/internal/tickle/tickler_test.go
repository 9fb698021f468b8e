package tickle

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/go-logr/logr"
)

// host is a Tickler with a fake network and clock.
type host struct {
	*Tickler
	open      lists
	listening map[netip.AddrPort]bool
	tickled   []connection
	messages  [][]byte
	scans     int
	leased    bool
	now       time.Time
}

func newHost() *host {
	h := &host{listening: map[netip.AddrPort]bool{netip.AddrPortFrom(vip4, 445): true}, leased: true}
	h.Tickler = New(logr.Discard(), func(message []byte) { h.messages = append(h.messages, message) })
	h.network = h
	return h
}

func (h *host) connections(of map[netip.Addr]bool) (lists, error) {
	h.scans++
	found := lists{}
	for ip := range of {
		found[ip] = slices.Clone(h.open[ip])
	}
	return found, nil
}

func (h *host) listeners() (map[netip.AddrPort]bool, error) { return h.listening, nil }

func (h *host) tickle(_ netip.Addr, list []connection) error {
	h.tickled = append(h.tickled, list...)
	return nil
}

func (h *host) hold() { h.Hold(vip4, func() bool { return h.leased }) }

// run steps for a simulated duration.
func (h *host) run(d time.Duration) {
	if now := time.Now(); h.now.Before(now) {
		h.now = now
	}
	for end := h.now.Add(d); ; {
		next, busy := h.step(h.now)
		if !busy || next.After(end) {
			h.now = end
			return
		}
		h.now = next
	}
}

func (h *host) wantTickles(t *testing.T, when string, n int) {
	t.Helper()
	if !slices.Equal(h.tickled, slices.Repeat([]connection{client4}, n)) {
		t.Errorf("%s: tickled %v, want %v %d times", when, h.tickled, client4, n)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// standby returns a host that has received the list of an owner with one client.
func standby(t *testing.T) *host {
	owner, h := newHost(), newHost()
	owner.open = lists{vip4: {client4}}
	owner.hold()
	owner.run(0)
	owner.wantTickles(t, "first owner", 0)
	must(t, h.Receive(owner.messages[0]))
	return h
}

func TestTakeover(t *testing.T) {
	h := standby(t)
	h.run(time.Minute)
	if h.scans != 0 || h.Known() != 1 {
		t.Errorf("a standby scanned %d times and knows %d connections", h.scans, h.Known())
	}
	h.hold()
	h.run(0)
	h.wantTickles(t, "at once", 1)
	h.hold()
	h.run(time.Minute)
	h.wantTickles(t, "in all", 1+len(repeats))
	if h.Known() != 0 {
		t.Errorf("%d connections are still known", h.Known())
	}
}

func TestWaitsForListener(t *testing.T) {
	for name, listener := range map[string]netip.Addr{"address": vip4, "wildcard": {}, "none": vip4.Next()} {
		h := standby(t)
		h.listening = nil
		h.hold()
		h.run(time.Second)
		h.wantTickles(t, name+", not listening", 0)
		h.listening = map[netip.AddrPort]bool{netip.AddrPortFrom(listener, 445): true}
		h.run(100 * time.Millisecond)
		if name != "none" {
			h.wantTickles(t, name+", listening", 1)
			continue
		}
		h.wantTickles(t, "another address is listening", 0)
		h.run(2 * listenerTimeout)
		h.wantTickles(t, "after the timeout", 1+len(repeats))
	}
}

func TestSecondFailoverKeepsPendingClients(t *testing.T) {
	second, third := standby(t), standby(t)
	second.listening = nil
	second.hold()
	second.run(time.Second)
	must(t, third.Receive(second.messages[len(second.messages)-1]))
	third.hold()
	third.run(0)
	third.wantTickles(t, "third owner", 1)
}

func TestLateList(t *testing.T) {
	h := newHost()
	h.hold()
	h.run(0)
	must(t, h.Receive(lists{vip4: {client4}}.encode()))
	h.run(0)
	h.wantTickles(t, "after the list", 1)
}

func TestRestartOnSameHost(t *testing.T) {
	h := newHost()
	survivor := connection{client4.client, 80}
	h.listening[netip.AddrPortFrom(vip4, 80)] = true
	h.open = lists{vip4: {client4, survivor}}
	h.hold()
	h.run(0)
	h.Release(vip4)
	h.open = lists{vip4: {survivor}}
	h.hold()
	h.run(0)
	h.wantTickles(t, "only the lost connection", 1)
}

func TestSilentWithoutLease(t *testing.T) {
	h := standby(t)
	h.leased = false
	h.hold()
	h.run(time.Minute)
	h.wantTickles(t, "without a lease", 0)
	if len(h.messages) != 0 {
		t.Errorf("sent %d lists", len(h.messages))
	}
}

func TestIdleTraffic(t *testing.T) {
	h := newHost()
	h.hold()
	h.run(time.Minute)
	if len(h.messages) != 1 {
		t.Errorf("%d messages for an address without clients, want 1", len(h.messages))
	}
	h.open, h.messages = lists{vip4: {client4}}, nil
	h.run(time.Minute)
	if n := len(h.messages); n < 2 || n > int(time.Minute/resendInterval)+1 {
		t.Errorf("%d messages in a minute for an unchanged list", n)
	}
}
