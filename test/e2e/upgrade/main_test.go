package upgrade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/replicatedpg"
	"github.com/quorate/quorate/test/lab"
)

// patience is how many heartbeats agents have to come back: what is looked at here is what they take over, on a machine that may be busy.
const patience = 32

var (
	bed *beside.Bed
	// older and newer are the releases; programs is where the hosts start them from.
	older, newer *release
	programs     string
	must         = beside.Must
)

// fromEachRelease runs a test once for each release. It sets older and newer, and builds the named programs of older.
func fromEachRelease(t *testing.T, test func(*testing.T), names ...string) {
	t.Helper()
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: make test-upgrade or QUORATE_TEST_FULL=1 runs it")
	}
	var err error
	newer, err = current(t.Context())
	must(t, err)
	for _, from := range origins(t) {
		t.Run(from.Version, func(t *testing.T) {
			older = earlier(t, from, names...)
			test(t)
		})
	}
}

// startOldCluster brings up three hosts of the older release, with a disk witness and autonomy.
func startOldCluster(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	programs = t.TempDir()
	must(t, errors.Join(older.install(programs, agent), older.install(programs, manager),
		newer.install(programs, "quorate-lab"), newer.install(programs, "quorate-visits")))
	var err error
	options := lab.Options{
		Name: "upg", Managers: 3, BinDir: programs, ConfigDir: older.config, LocalDiskSize: replicatedpg.LocalDiskSize,
	}
	bed, err = beside.NewBed(ctx, options, older.samples)
	if bed != nil {
		t.Cleanup(func() {
			code := 0
			if beside.TakeDown(bed.Lab, &code); code != 0 {
				t.Fail()
			}
		})
	}
	must(t, err)
	patch := func(o client.Object, spec string) {
		o.SetName("demo")
		must(t, bed.Cluster.Patch(ctx, o, client.RawPatch(client.Merge.Type(), []byte(`{"spec":`+spec+`}`))))
	}
	patch(&v1alpha1.Cluster{}, fmt.Sprintf(`{"autonomy":"Enabled","heartbeat":{"threshold":%d}}`, patience))
	patch(&v1alpha1.QuorumConfig{}, `{"mode":"NodeAndDiskMajority","witness":{"disk":{"device":"/array/witness.img"}}}`)
	must(t, bed.Home(ctx, sites...))
}
