package addressguard

import (
	"net/netip"
	"time"
)

// In a planned move, clients wait from the removal of an address on one host until its arrival on the next. The guard's
// transactions are the slowest steps, so both hosts make them outside that time. Meanwhile the guard has a spare address: one
// that is on no interface. The rules only drop packets, so a spare address can never make this host answer.

// retiredFor lets the successor finish its start before the clean-up uses a processor.
const retiredFor = 100 * time.Millisecond

// spare is an address that is removed at a set time, unless Add takes it first.
type spare struct {
	removal *time.Timer
	// staged is true if Add has nothing left to do.
	staged bool
}

// Stage guards an address that is about to come to this host, so that its Add needs no transaction. The address is removed
// again if no Add follows within a few seconds. Only a guard from NewRepairing stages.
func (k *Kernel) Stage(ip netip.Addr) {
	ip = ip.Unmap().WithZone("")
	k.turn.Lock()
	defer k.turn.Unlock()

	inUse := k.State(ip) != Unmanaged && k.spares[ip] == nil
	if k.tables != nil && !inUse && k.add(ip) == nil { // Add reports a lasting failure
		k.keepSpare(ip, preparedFor, true)
	}
}

// Staged reports whether Add would let an address pass at once. It does not wait for a transaction that is under way.
func (k *Kernel) Staged(ip netip.Addr) bool {
	ip = ip.Unmap().WithZone("")
	if !k.turn.TryLock() {
		return false
	}
	defer k.turn.Unlock()

	s := k.spares[ip]
	return s != nil && s.staged && k.State(ip) == Leased
}

// Retire is Remove for an address that has left its interface in a planned stop. It returns before the transaction.
func (k *Kernel) Retire(ip netip.Addr) error {
	ip = ip.Unmap().WithZone("")
	if k.tables == nil || k.State(ip) != Leased {
		return k.Remove(ip)
	}

	k.turn.Lock()
	defer k.turn.Unlock()
	k.keepSpare(ip, retiredFor, false)
	return nil
}

// RemoveSpares removes at once what Stage and Retire have left. The process calls it before it exits.
func (k *Kernel) RemoveSpares() {
	k.turn.Lock()
	defer k.turn.Unlock()

	for ip := range k.spares {
		_ = k.removeInTurn(ip) // a spare address does no harm
	}
}

// keepSpare schedules the removal of an address. The caller holds turn.
func (k *Kernel) keepSpare(ip netip.Addr, d time.Duration, staged bool) {
	k.takeSpare(ip)

	s := &spare{staged: staged}
	s.removal = time.AfterFunc(d, func() {
		k.turn.Lock()
		defer k.turn.Unlock()

		// An Add may have taken the address while this function waited for its turn.
		if k.spares[ip] == s {
			_ = k.removeInTurn(ip) // a spare address does no harm
		}
	})
	k.spares[ip] = s
}

// takeSpare cancels the removal of an address, and reports whether it was staged. The caller holds turn.
func (k *Kernel) takeSpare(ip netip.Addr) (staged bool) {
	s := k.spares[ip]
	if s == nil {
		return false
	}

	s.removal.Stop()
	delete(k.spares, ip)
	return s.staged
}
