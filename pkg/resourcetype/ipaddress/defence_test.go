package ipaddress

import (
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/addressguard/netpair"
)

func TestDefenceSchedule(t *testing.T) {
	d := defence{due: time.Unix(50, 0)}
	var announced []int64
	for second := range int64(100) {
		now := time.Unix(second, 0)
		if second >= 10 && second < 15 {
			d.claim(now, net.HardwareAddr{2})
		}
		if d.step(now) {
			announced = append(announced, second)
		}
	}
	if !slices.Equal(announced, []int64{10, 13, 16, 19, 22, 25, 85}) || d.rival != nil {
		t.Errorf("announced at %v, and the rival is %v", announced, d.rival)
	}
}

func TestAddressIsDefended(t *testing.T) {
	for name, tc := range families {
		t.Run(name, func(t *testing.T) {
			p := netpair.New(t)
			ip, guard := netip.MustParsePrefix(tc.address).Addr(), leasedGuard()
			typ, inst := New(guard), instance("a", tc.address)
			typ.timing.Announce, inst.TakenOver = nil, true
			must(t, typ.Online(t.Context(), inst))
			leased := false
			w := &watcher{ip: ip, held: typ.heldBy(inst), mayAnnounce: func() bool { return leased }}
			w.link.Store(int64(p.Link.Attrs().Index))
			var d defender
			defer d.closeTaps()
			now := time.Now()
			d.follow(now, []*watcher{w})
			announcements := listen(t, p, ip)
			round := func(wantAnnouncement bool) {
				t.Helper()
				now = now.Add(conflictTimeout)
				d.readClaims(now)
				announcements.Store(0)
				conflicts := d.announce(now)
				time.Sleep(200 * time.Millisecond)
				named := len(conflicts) == 1 && slices.Equal(conflicts[0].MAC, p.PeerMAC)
				if !named || (announcements.Load() > 0) != wantAnnouncement {
					t.Fatalf("%d announcements, conflicts %v", announcements.Load(), conflicts)
				}
			}
			claim := func() {
				must(t, p.In(func() error {
					rival, err := NewAnnouncer(interfaceOf(p.PeerLink), ip)
					if err != nil {
						return err
					}
					defer rival.Close()
					return rival.Announce()
				}))
			}
			p.AddPeerAddress(t, tc.address)
			claim()
			round(false)
			leased = true
			claim()
			round(true)
			round(true) // the rival has answered the probe
			typ.release(inst)
			round(false)
		})
	}
}
