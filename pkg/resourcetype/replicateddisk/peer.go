package replicateddisk

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

const defaultSyncMiBPerSecond = 100

// peer returns the other end of the mirror, whose name is empty if there is none. There are two other nodes while the group has yet to
// leave a primary that is no longer a possible owner. That primary keeps its replica, and both others look to it.
func (d *disk) peer() resourcetype.Peer {
	others := slices.DeleteFunc(slices.Clone(d.goal.Peers), func(p resourcetype.Peer) bool { return p.Name == d.inst.NodeName })
	for _, chosen := range []func(resourcetype.Peer) bool{
		func(p resourcetype.Peer) bool { return len(others) == 1 || p.Name == d.goal.Primary },
		func(p resourcetype.Peer) bool { return d.goal.Promoted && p.Required },
		func(p resourcetype.Peer) bool { return d.goal.Promoted && p.Up },
	} {
		if i := slices.IndexFunc(others, chosen); i >= 0 {
			return others[i]
		}
	}
	return resourcetype.Peer{}
}

// required returns the nodes that the primary must wait for.
func (d *disk) required() []string {
	var names []string
	for _, p := range d.goal.Peers {
		if p.Required {
			names = append(names, p.Name)
		}
	}
	return names
}

// endpoint is a node's replication address; invalid if it has none.
func (d *disk) endpoint(node string) netip.AddrPort {
	for _, p := range d.goal.Peers {
		address := p.Address
		if d.spec.Network != "" {
			address = p.Addresses[d.spec.Network]
		}
		if p.Name == node && address.IsValid() {
			return netip.AddrPortFrom(address, uint16(d.spec.Port))
		}
	}
	return netip.AddrPort{}
}

// configure brings the DRBD configuration up to date. An empty secret keeps the current one.
func (d *disk) configure(ctx context.Context, s drbd.Status, secret string) error {
	old, err := d.device.Link()
	if err != nil {
		return err
	}
	link := drbd.Link{Local: d.endpoint(d.inst.NodeName), Peer: d.endpoint(d.peer().Name), Secret: cmp.Or(secret, old.Secret, rand.Text())}
	if link != old && !s.StandAlone() {
		if err := d.device.Disconnect(ctx); err != nil {
			return err
		}
	}
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	changed, err := d.device.Configure(drbd.Config{
		Link: link, Host: host, SyncMiBPerSecond: d.maxRate(), MinSyncMiBPerSecond: d.minRate(), FailureMarker: string(d.marker(failed)),
		GuardResync: !d.lacksSnapshots(), // DRBD reconnects by itself, and would not wait for a snapshot
	})
	if err == nil && changed && secret == "" && s.Attached() {
		err = d.device.ApplyDiskOptions(ctx)
	}
	return err
}

// connect makes a configured device seek its peer.
func (d *disk) connect(ctx context.Context, discard bool) error {
	link, err := d.device.Link()
	if err != nil {
		return err
	}
	if !link.Complete() {
		return d.noAddress()
	}
	// DRBD would report a port that is in use only in the kernel log.
	if err := tryListening(ctx, link.Local.String()); err != nil {
		return &finding{reasonCannotListen, fmt.Sprintf("DRBD cannot use its address: %v. Free the port, or bring the address up.", err), ""}
	}
	return d.device.Connect(ctx, discard)
}

func tryListening(ctx context.Context, address string) error {
	return outside.Change("listen", address, func() error {
		listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return listener.Close()
	})
}

func (d *disk) maxRate() int32 { return cmp.Or(d.spec.MaxSyncMiBPerSecond, defaultSyncMiBPerSecond) }

// minRate is never 0, which would turn DRBD's throttling off.
func (d *disk) minRate() int32 {
	return min(cmp.Or(d.spec.MinSyncMiBPerSecond, max(d.maxRate()/4, 1)), d.maxRate())
}
