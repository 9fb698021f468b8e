package addressguard

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/internal/netrepair"
)

// attempts bounds how often a transaction is repeated when a firewall reload or a stall interferes with it.
const attempts = 3

// NewRepairing is New for the process that renews the lease. Its memory is authoritative: it rebuilds tables that another program has
// changed, where a guard from New concludes that the lease has expired.
func NewRepairing(tables *netrepair.Tables) (*Kernel, error) {
	k := newKernel(newRuleset(Table), tables)
	k.ports = newKernel(newPortRuleset(Table), tables)
	if err := k.takeOver(); err != nil {
		return nil, err
	}
	if unused, err := k.ports.unused(); unused || err != nil {
		return k, err
	}
	return k, k.ports.takeOver()
}

// takeOver adopts what an earlier agent has guarded, with the rest of its lease.
func (k *Kernel) takeOver() error {
	if err := k.tables.ApplyShared(k.rules.put); err != nil {
		return fmt.Errorf("installing the address guard in nftables: %w", err)
	}
	start := k.now()
	found, err := k.adopt()
	if err != nil {
		return err
	}
	if k.open {
		k.until, k.granted = start+found.left, start+found.left
	}
	return k.rebuild(k.tables.Apply)
}

// Repair rebuilds the shared tables of a guard from NewRepairing. It never extends the lease: after the lease it restores the rules with
// the gates closed.
func (k *Kernel) Repair() error {
	err := k.repair()
	if unused, unknown := k.ports.unused(); unused || unknown != nil {
		return errors.Join(err, unknown)
	}
	return errors.Join(err, k.ports.repair())
}

func (k *Kernel) repair() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.rebuild(k.tables.ApplyShared)
}

// write runs a transaction, and repairs the tables if it finds a part of them missing.
func (k *Kernel) write(f netrepair.Transaction) error {
	if k.tables == nil {
		return k.with(f)
	}
	err := k.tables.Apply(f)
	for i := 0; i < attempts && errors.Is(err, unix.ENOENT); i++ {
		if err = k.rebuild(k.tables.ApplyShared); err == nil {
			err = k.tables.Apply(f)
		}
	}
	return err
}

// expire returns what is left of the lease that the kernel last accepted, and marks the addresses Silent if it has expired.
func (k *Kernel) expire() time.Duration {
	left := min(k.granted, k.until) - k.now()
	if k.open && left >= minLease {
		return left
	}
	k.open = false
	for ip, s := range k.state {
		if s == Leased {
			k.state[ip] = Silent
		}
	}
	return 0
}

// rebuild replaces the tables. It starts over after a stall, because the kernel counts the gates' timeout from when it gets them.
func (k *Kernel) rebuild(apply func(netrepair.Transaction) error) error {
	for range attempts {
		start := k.now()
		if err := apply(k.replaceTables); err != nil {
			return fmt.Errorf("restoring the address guard: %w", err)
		}
		if !k.open || k.now()-start <= maxLate {
			return nil
		}
	}
	if k.expire() == 0 {
		return apply(k.replaceTables)
	}
	return nil
}

func (k *Kernel) replaceTables(c *nftables.Conn) error {
	k.rules.delete(c)
	if len(k.state) == 0 {
		k.open = false
		return c.Flush()
	}
	if err := k.rules.define(c); err != nil {
		return err
	}
	for part := range slices.Chunk(slices.Collect(maps.Keys(k.state)), chunk) {
		if err := k.putPart(c, part); err != nil {
			return err
		}
	}
	if left := k.expire(); left > 0 {
		if err := k.openGates(c, left); err != nil {
			return err
		}
	}
	return c.Flush()
}

// Seal blocks, in the shared tables, every address and port that an agent's pinned copy guards. The guardian calls it before it kills an agent whose
// lease has expired: the pinned copy dies with the agent, and a hung agent has not repaired the shared tables after a reload.
func Seal() error {
	return errors.Join(seal(nftables.TableFamilyINet, newRuleset), seal(nftables.TableFamilyBridge, newPortRuleset))
}

func seal(family nftables.TableFamily, rulesOf func(table string) *ruleset) error {
	tables, err := new(nftables.Conn).ListTablesOfFamily(family)
	if err != nil {
		return fmt.Errorf("listing nftables tables: %w", err)
	}
	k := newKernel(nil, nil)
	for _, t := range tables {
		if !netrepair.IsPinnedCopy(t.Name, Table) {
			continue
		}
		k.rules = rulesOf(t.Name)
		if _, err := k.adopt(); err != nil {
			return err
		}
	}
	if len(k.state) == 0 {
		return nil
	}
	k.rules = rulesOf(Table)
	return k.with(k.replaceTables)
}
