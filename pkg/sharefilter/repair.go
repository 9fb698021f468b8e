package sharefilter

import (
	"errors"
	"fmt"
	"strings"

	"github.com/google/nftables"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/internal/netrepair"
)

// NewRepairing is New for the agent. The filter writes through tables, and Set recreates rules that another program has removed.
func NewRepairing(cfg Config, tables *netrepair.Tables) (*Kernel, error) {
	k, err := New(cfg)
	if err == nil {
		k.tables = tables
	}
	return k, err
}

// IDOfTable returns the ID of the balancer that an nftables table belongs to.
func IDOfTable(name string) (id string, ok bool) { return strings.CutPrefix(name, tablePrefix) }

// TableOfID is the inverse of IDOfTable.
func TableOfID(id string) string { return tablePrefix + id }

// DeleteTables deletes the tables of a balancer that does not run here, such as those from a saved ruleset.
func DeleteTables(id string, tables *netrepair.Tables) error {
	all, err := new(nftables.Conn).ListTables()
	if err != nil {
		return fmt.Errorf("listing nftables tables: %w", err)
	}
	return tables.Apply(func(c *nftables.Conn) error {
		for _, t := range all {
			if name := tablePrefix + id; t.Name == name || t.Name == tables.PinnedName(name) {
				netrepair.Delete(c, &nftables.Table{Name: name, Family: t.Family})
			}
		}
		return nil
	})
}

func (k *Kernel) write(f netrepair.Transaction) error {
	if k.tables == nil {
		return transaction(f)
	}
	return k.tables.Apply(f)
}

// RepairRules rewrites the rules that a filter from NewRepairing set last.
func (k *Kernel) RepairRules() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.set == nil {
		return nil
	}
	if err := k.replaceWith(k.tables.ApplyShared, k.set, true); err != nil {
		return fmt.Errorf("restoring the rules of the balanced address %s: %w", k.cfg.Address.Addr(), err)
	}
	return nil
}

// RepairInterface restores the balancer's addresses, route and hardware address, and reports whether any was missing. The caller must hold
// the lease.
func (k *Kernel) RepairInterface() (bool, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.set == nil {
		return false, nil
	}
	p, err := openPort(&k.cfg)
	if err != nil {
		return false, err
	}
	if p.carrier() != nil {
		return false, nil // Check reports it
	}
	covered, err := p.look()
	switch {
	case err != nil:
		return false, err
	case p.check() != nil:
		return true, p.put(covered)
	case covered:
		return false, nil
	}
	if err = netlink.RouteAdd(p.route()); errors.Is(err, unix.EEXIST) {
		return false, nil
	}
	return true, err
}

// CheckCarrier reports an interface that is missing, down or without carrier.
func (k *Kernel) CheckCarrier() error {
	p, err := openPort(&k.cfg)
	if err != nil {
		return err
	}
	return p.carrier()
}

// Installed reports whether the filter knows which rules to restore.
func (k *Kernel) Installed() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.set != nil
}
