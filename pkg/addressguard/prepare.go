package addressguard

import "time"

// preparedFor is how long empty tables wait for their first address.
const preparedFor = 2 * time.Second

// Prepare creates the tables, which is the slow part of the first Add. They match no packet while they are empty, and
// are removed again if no address comes. Only a guard from NewRepairing knows that no other process has added one.
func (k *Kernel) Prepare() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.tables == nil || len(k.state) > 0 {
		return
	}
	if k.prepared != nil {
		k.prepared.Reset(preparedFor)
	} else if k.write(k.rules.put) == nil { // Add reports a lasting failure
		k.prepared = time.AfterFunc(preparedFor, k.dropUnused)
	}
}

func (k *Kernel) dropUnused() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.takePrepared() && len(k.state) == 0 {
		_ = k.removeTables() // empty tables do no harm
	}
}

// takePrepared reports whether the empty tables exist, and cancels their removal.
func (k *Kernel) takePrepared() bool {
	if k.prepared == nil {
		return false
	}
	k.prepared.Stop()
	k.prepared = nil
	return true
}
