package privatenet

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/pkg/internal/netrepair"
)

// Table is the name of the nftables tables of the private networks.
const Table = tableName

// RepairRules rewrites the tables and their pinned copies to match the networks that exist, and reports whether rules were missing. The
// agent calls it after every change of the tables, including those by Join and Leave, which may run in other processes.
func RepairRules(ctx context.Context, runDir string, tables *netrepair.Tables) (missing bool, err error) {
	err = locked(ctx, runDir, func(kept marks) error {
		missing4, err4 := ipv4.repair(kept, tables)
		missing6, err6 := ipv6.repair(kept, tables)
		missing = missing4 || missing6
		return errors.Join(err4, err6)
	})
	return missing, err
}

func (f *family) repair(kept marks, tables *netrepair.Tables) (missing bool, err error) {
	networks, _, err := f.networks()
	if err != nil {
		return false, err
	}
	opened, err := kept.of(f)
	if err != nil {
		return false, err
	}
	r := f.ruleset(networks, opened)
	missing = len(networks) > 0 && !r.isThere(new(nftables.Conn))
	return missing, tables.Apply(func(c *nftables.Conn) error {
		netrepair.Delete(c, f.table)
		if len(networks) == 0 {
			return nil
		}
		return r.put(c)
	})
}

// RepairGateway restores a removed address if it is the host's address in a private network that is in use, and reports whether it did.
func RepairGateway(ctx context.Context, runDir string, removed netip.Prefix) (repaired bool, err error) {
	name := BridgeName(removed)
	if removed.Addr() != removed.Masked().Addr().Next() {
		return false, nil
	}
	if _, err := netlink.LinkByName(name); errors.As(err, new(netlink.LinkNotFoundError)) {
		return false, nil
	}
	err = locked(ctx, runDir, func(kept marks) error {
		all, err := bridges()
		if err != nil || !slices.ContainsFunc(all, func(b bridge) bool { return b.Attrs().Name == name && b.ports > 0 }) {
			return err
		}
		f := familyOf(removed.Addr())
		if _, names, err := f.networks(); err != nil || slices.Contains(names, name) {
			return err
		}
		if _, err := makeBridge(removed); err != nil {
			return err
		}
		repaired = true
		return f.settle(kept)
	})
	return repaired, err
}
