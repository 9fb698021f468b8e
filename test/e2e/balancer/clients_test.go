package balancer

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab/crowd"
)

const (
	// perSecond is how many clients come in a second; guests how many of each family stay all the time.
	perSecond, guests = 200, 60
	// patience is how long a client waits: longer than any detection, takeover and new attempt of its kernel on a busy machine.
	patience = 20 * time.Second
)

// clients are all who use the addresses during a test.
type clients struct {
	t      *testing.T
	wire   *crowd.Wire
	stream *crowd.Stream
	guests []*crowd.Guest
}

// nobodyYet is how many clients there have been: each test has others.
var nobodyYet int

func at(ip netip.Addr, port uint16) netip.AddrPort { return netip.AddrPortFrom(ip, port) }

// services are what is asked all the time.
func services() []crowd.Service {
	return []crowd.Service{{Address: at(shared4, web)}, {Address: at(shared4, web), UDP: true}, {Address: at(shared6, web)}, {Address: at(shared6, web), UDP: true}}
}

// watch looks at the wire only.
func watch(t *testing.T) *clients {
	t.Helper()
	wire, err := people.Watch("lan0", macs)
	beside.Must(t, err)
	cl := &clients{t: t, wire: wire}
	t.Cleanup(func() {
		if cl.wire != nil {
			_, _ = cl.wire.Close()
		}
	})
	return cl
}

// come lets clients ask, some of whom stay.
func (cl *clients) come() {
	cl.t.Helper()
	for i := range guests {
		for _, ip := range []netip.Addr{shared4, shared6} {
			g, err := people.Stay(nobodyYet+i, at(ip, web), patience)
			beside.Must(cl.t, err)
			g.Talk()
			cl.guests = append(cl.guests, g)
		}
	}
	cl.stream = people.Come(crowd.From(nobodyYet+guests), perSecond, patience, services()...)
	nobodyYet += 10_000
}

// while lets time pass, in which clients come.
func (cl *clients) while(ctx context.Context, d time.Duration) {
	cl.t.Helper()
	select {
	case <-ctx.Done():
		cl.t.Fatal(ctx.Err())
	case <-time.After(d):
	}
}

// leave ends it and judges: nobody was answered twice, everybody once, and who has stayed has noticed nothing, but for the clients of the hosts
// that something has happened to. It returns the visits.
func (cl *clients) leave(concerned ...string) []crowd.Visit {
	cl.t.Helper()
	visits := cl.stream.Stop()
	noticed, disturbed := map[string]int{}, 0
	for _, g := range cl.guests {
		s := g.State()
		g.Leave()
		if slices.Contains(concerned, g.Host) {
			if s.Err != nil {
				noticed[g.Host]++
			}
			continue
		}
		if s.Err != nil || s.Resent > 0 && s.Longest > time.Second {
			if disturbed++; disturbed > 5 {
				continue
			}
			cl.t.Errorf("%s, who was with %s all the time, has noticed it: %d segments were sent again, the longest wait was %s, and at %s: %v",
				g.Client, g.Host, s.Resent, s.Longest, s.Ended.Format("15:04:05.000"), s.Err)
		}
	}
	if disturbed > 5 {
		cl.t.Errorf("%d clients who were with others all the time have noticed it", disturbed)
	}
	seen := cl.seen()
	by, failed := map[string]int{}, 0
	var longest crowd.Visit
	for _, v := range visits {
		by[v.Host]++
		if v.Took > longest.Took {
			longest = v
		}
		if v.Err == nil {
			continue
		}
		if host := seen.Host(v); slices.Contains(concerned, host) {
			noticed[host]++
		} else if failed++; failed < 5 {
			cl.t.Errorf("%s asked %s at %s and had no answer after %s (%q has taken the connection): %v",
				v.Client, v.Service, v.Begun.Format("15:04:05.000"), v.Took, host, v.Err)
		}
	}
	if failed >= 5 {
		cl.t.Errorf("%d clients had no answer", failed)
	}
	cl.t.Logf("%d clients, answered by %s; the longest wait was %s, of %s at %s; clients of hosts that something has happened to: %v", len(visits), counts(by),
		longest.Took.Round(time.Millisecond), longest.Service, longest.Begun.Format("15:04:05.000"), noticed)
	return visits
}

// seen ends the watch of the wire: there must be no double answer.
func (cl *clients) seen() *crowd.Seen {
	cl.t.Helper()
	seen, err := cl.wire.Close()
	cl.wire = nil
	beside.Must(cl.t, err)
	if seen.Lost > 0 {
		cl.t.Errorf("%d answers were not looked at: this proves nothing", seen.Lost)
	}
	for i, d := range seen.Doubles {
		if i < 10 {
			cl.t.Error(d)
		}
	}
	if len(seen.Doubles) > 0 {
		cl.t.Errorf("%d questions were answered twice", len(seen.Doubles))
	}
	if len(seen.Answers) == 0 {
		cl.t.Error("no answer was seen on the wire: this proves nothing")
	}
	return &seen
}

func counts(by map[string]int) string {
	out := ""
	for _, host := range slices.Sorted(maps.Keys(by)) {
		out += fmt.Sprintf(" %s:%d", host, by[host])
	}
	return out
}
