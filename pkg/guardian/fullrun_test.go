package guardian

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/smallfs"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/runstate"
)

// Without its lock the guardian would act again and again, and kill each new agent.
func TestLockInFullRunDirectory(t *testing.T) {
	for name, fill := range map[string]func(*smallfs.FS){"blocks": (*smallfs.FS).FillBlocks, "inodes": (*smallfs.FS).FillInodes} {
		t.Run(name, func(t *testing.T) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			run := smallfs.Mount(t, 1<<20)
			lease, err := runstate.OpenLease(run.Dir)
			check(err)
			defer func() { check(lease.Close()) }()
			check(lease.Write(runstate.Lease{}))
			ended, cancel := context.WithCancel(t.Context())
			cancel() // each Run checks the lease once
			check(Run(ended, Options{RunDir: run.Dir}))
			for generation := model.Generation(1); generation <= 3; generation++ {
				fill(run)
				check(lease.Write(runstate.Lease{Active: true, Generation: generation, KeepingUntil: 1}))
				check(Run(ended, Options{RunDir: run.Dir}))
				if lock, err := runstate.ReadLock(run.Dir); lock == nil || lock.Generation != generation {
					t.Fatalf("generation %d has the lock %+v (%v)", generation, lock, err)
				}
				check(runstate.RemoveLock(run.Dir))
			}
		})
	}
}
