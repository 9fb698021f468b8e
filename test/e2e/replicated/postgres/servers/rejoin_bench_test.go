package servers

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/moby/sys/mountinfo"

	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
)

// cgroupRoot is cgrouptest.Root, also for a benchmark.
func cgroupRoot(t testing.TB) string {
	if test, ok := t.(*testing.T); ok {
		return cgrouptest.Root(test)
	}
	mounts, err := mountinfo.GetMounts(mountinfo.FSTypeFilter("cgroup2"))
	must(t, err)
	root, err := os.MkdirTemp(mounts[0].Mountpoint, "quorate-test-") //nolint:usetesting // this creates a cgroup
	must(t, err)
	t.Cleanup(func() { must(t, cgroup.At(root).Kill(context.Background())) })
	return root
}

// BenchmarkRejoin measures how long a former primary takes to be in sync, how much of that it spends on setting its
// data aside, and how long cp takes for the same data. QUORATE_DATABASE_MIB sets the size, and TMPDIR the disk.
func BenchmarkRejoin(b *testing.B) {
	old, next := newPair(b, oneDirectory)
	next.crash()
	old.require()
	old.exec(fmt.Sprintf("CREATE TABLE big WITH (autovacuum_enabled = off) AS "+
		"SELECT repeat('x', 1980) FROM generate_series(1, 512 * %d)", setting(b, "QUORATE_DATABASE_MIB", 2048)))
	old.exec("CHECKPOINT")
	next.sh(`rm -r "$data"`)
	next.boot()
	old.admit(next)
	var rejoin, keep, plainCopy time.Duration
	for b.Loop() {
		flush(old, next)
		failDuringCommit(old, next)
		old.sh(`sync -f "$data"`)
		began := time.Now()
		old.sh(`cp -a "$data" "$data.copy"; sync -f "$data"`)
		plainCopy += time.Since(began)
		old.sh(`rm -r "$data.copy"; sync -f "$data"`)

		inode := old.inode()
		began = time.Now()
		old.boot()
		next.admit(old)
		rejoin += time.Since(began)
		store, entries := old.kept()
		if len(entries) != 1 || old.inode() != inode {
			b.Fatalf("the data was not rewound; kept: %+v", entries)
		}
		completed, err := time.Parse(time.RFC3339Nano, old.sh("date -Ins -r "+store.Dir+"/"+entries[0].ID+"/entry.json"))
		must(b, err)
		keep += completed.Sub(entries[0].Created)
		must(b, store.Discard(b.Context(), entries[0].ID))
		old, next = next, old
	}
	for unit, total := range map[string]time.Duration{"rejoin-s": rejoin, "keep-s": keep, "cp-s": plainCopy} {
		b.ReportMetric(total.Seconds()/float64(b.N), unit)
	}
}
