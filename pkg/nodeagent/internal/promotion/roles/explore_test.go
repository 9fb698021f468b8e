package roles

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/test/sim"
)

var stride = flag.Int("explore.stride", 29, "run every Nth schedule; 1 runs all")

// briefFault outlasts the failure detection.
const briefFault = 2500 * time.Millisecond

func powerCut(l *live, h *host) {
	l.real.Host(h.id).PowerOff()
	l.real.After(briefFault, l.real.Host(h.id).PowerOn)
}

var hostFaults = []struct {
	name    string
	lasting bool
	inject  func(*live, *host)
}{
	{"power cut", false, powerCut},
	{"agent crash", false, func(l *live, h *host) { l.real.Host(h.id).Crash(); l.real.After(3*tick, l.real.Host(h.id).Restart) }},
	{"stall", false, func(l *live, h *host) { l.real.Host(h.id).Freeze(); l.real.After(briefFault, l.real.Host(h.id).Thaw) }},
	{"database crash", false, func(_ *live, h *host) { h.db.kill() }},
	{"isolation", true, func(l *live, h *host) { l.real.Isolate(h.id, -1) }},
	{"firewall", true, func(l *live, h *host) { l.firewalled = h }},
	{"state disk", true, func(l *live, h *host) { l.real.Host(h.id).SetDisk(sim.DiskFault{Fails: true}) }},
}

// promotion is a change of the primary, either planned or after its power cut.
type promotion struct {
	options sim.Options
	planned bool
}

func (p promotion) begin() *live {
	l := newLive(p.options)
	if p.planned {
		l.assign(l.hosts[1])
	} else {
		powerCut(l, l.hosts[0])
	}
	return l
}

// position changes with each message, stored record, view and call of a database.
func (l *live) position() string {
	text := fmt.Sprint(l.view, len(l.network))
	for _, h := range l.hosts {
		text += fmt.Sprint(h.replica, h.role, h.machine.phase, h.db.writable, h.cluster.View)
	}
	return text
}

// steps returns the times at which the promotion advances without faults.
func (p promotion) steps() (times []time.Duration) {
	l := p.begin()
	for start, before := l.now, ""; l.now < start+3*briefFault; l.pass(tick) {
		if now := l.position(); now != before || len(l.network) > 0 {
			times, before = append(times, l.now-start), now
		}
	}
	return times
}

// interrupt injects a fault. If that is the only one, writes must resume within 10 s although it lasts. After a power cut as well, the
// only complete copy may be on the faulty host, so they must resume once it is repaired.
func (p promotion) interrupt(at time.Duration, fault, host int) (violation string) {
	l := p.begin()
	l.pass(at)
	hostFaults[fault].inject(l, l.hosts[host])
	l.pass(2 * time.Second)
	if !p.planned && hostFaults[fault].lasting {
		l.pass(6 * time.Second)
		l.firewalled = nil
		l.real.Calm()
		l.pass(10 * time.Second) // an exclusion may have begun
	}
	l.awaitWrite(8 * time.Second)
	return l.violation
}

// TestExplore injects each fault into each host at each step of a promotion.
func TestExplore(t *testing.T) {
	for _, options := range []sim.Options{{Nodes: 2, Witness: true, StaticVotes: true}, {Nodes: 3}} {
		for _, planned := range []bool{true, false} {
			t.Run(fmt.Sprintf("nodes=%d,planned=%t", options.Nodes, planned), func(t *testing.T) {
				t.Parallel()
				p := promotion{options, planned}
				steps, faults, count := p.steps(), len(hostFaults)*options.Nodes, 0
				for i := 0; i < len(steps)*faults; i += *stride {
					at, fault, host := steps[i/faults], i%len(hostFaults), i%faults/len(hostFaults)
					if violation := p.interrupt(at, fault, host); violation != "" {
						t.Errorf("%s of node %d after %v: %s", hostFaults[fault].name, host+1, at, violation)
					}
					count++
				}
				t.Logf("%d steps, %d faults: %d of %d schedules", len(steps), faults, count, len(steps)*faults)
			})
		}
	}
}
