package servers

import (
	"strings"
	"testing"
)

// The standby confirms commits before its agent has noticed damage to its WAL, and then the primary dies.
func TestFailoverRightAfterDamagedWALLosesNoCommit(t *testing.T) {
	const (
		deleteAll     = `rm "$data"/pg_wal/0000*`
		deleteCurrent = `rm "$data"/pg_wal/CURRENT`
		zeroCurrent   = `dd if=/dev/zero of="$data"/pg_wal/CURRENT bs=8k count=1 conv=notrunc`
	)
	for name, tc := range map[string]struct {
		damage string
		// lags is true if the standby has stored the commits, but not replayed them.
		lags bool
	}{
		"all files deleted":        {deleteAll, false},
		"segment deleted":          {deleteCurrent, false},
		"segment deleted, lagging": {deleteCurrent, true},
		"segment zeroed, lagging":  {zeroCurrent, true},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := newCreatedPair(t)
			a.insert("1")
			b.awaitRows("1")
			b.exclusively(func() { b.off = true })
			if tc.lags {
				b.exec("SELECT pg_wal_replay_pause()")
				b.awaitValue("SELECT pg_get_wal_replay_pause_state()", "paused")
			}

			a.exec("SELECT pg_switch_wal()")
			a.insert("2")
			b.sh(strings.ReplaceAll(tc.damage, "CURRENT", a.exec("SELECT pg_walfile_name(pg_current_wal_lsn())")))
			a.insert("3")
			a.crash()

			if b.promotesBeforeOrAfterARestart() {
				if rows := b.exec(rowsQuery); rows != "1 2 3" {
					t.Errorf("the standby was promoted with the rows %q", rows)
				}
				return
			}

			a.boot()
			a.promote()
			a.awaitRows("1 2 3")
			if tc.damage != deleteAll { // a copy without its history needs an operator
				a.admit(b)
				b.awaitRows("1 2 3")
			}
		})
	}
}

// promotesBeforeOrAfterARestart tries twice, because a restart erases what the server knows about the WAL that it has received.
func (n *node) promotesBeforeOrAfterARestart() bool {
	n.t.Helper()
	for range 2 {
		err := n.tryPromote()
		if err == nil {
			return true
		}
		n.t.Log(err)

		n.crash()
		n.boot()
	}
	return false
}

// A restart erases what the server has received, so only the host's record shows that the standby had more WAL.
func TestStandbyThatRestartsWithoutUnreplayedWALLosesNoCommit(t *testing.T) {
	a, b := newCreatedPair(t)
	a.insert("1")
	b.awaitRows("1")
	b.awaitStored(a)
	b.exec("SELECT pg_wal_replay_pause()")
	b.awaitValue("SELECT pg_get_wal_replay_pause_state()", "paused")

	a.exec("SELECT pg_switch_wal()")
	a.insert("2")
	b.awaitStored(a)
	segment := a.exec("SELECT pg_walfile_name(pg_current_wal_lsn())")

	a.crash()
	b.crash()
	b.sh(`rm "$data"/pg_wal/` + segment)
	b.boot()
	if b.tryPromote() == nil {
		t.Fatalf("the standby was promoted with the rows %q", b.exec(rowsQuery))
	}

	a.boot()
	a.promote()
	a.admit(b)
	b.awaitRows("1 2")
}
