package upgrade

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/replicatedpg"
	"github.com/quorate/quorate/test/lab"
)

// patience is how many heartbeats agents have to come back: what is looked at here is what they take over, on a machine that may be busy.
const patience = 32

var (
	// older and newer are the releases; programs is where the hosts start them from.
	older, newer *release
	programs     string
)

// fromEachRelease runs a test once for each release.
func fromEachRelease(t *testing.T, test func(*testing.T), names ...string) {
	t.Helper()
	e2etest.Long(t)
	for _, from := range origins(t) {
		t.Run(from.Version, func(t *testing.T) {
			useReleases(t, from, names...)
			test(t)
		})
	}
}

// useReleases sets older and newer, and builds the named programs of older.
func useReleases(t *testing.T, from frozen.Release, names ...string) {
	t.Helper()
	var err error
	newer, err = current(t.Context())
	beside.Must(t, err)
	older = earlier(t, from, names...)
}

// startOldCluster brings up three hosts of the older release, with a disk witness and autonomy.
func startOldCluster(t *testing.T) *e2etest.Test {
	t.Helper()
	programs = t.TempDir()
	beside.Must(t, errors.Join(older.install(programs, agent), older.install(programs, manager),
		newer.install(programs, "quorate-lab"), newer.install(programs, "quorate-visits")))
	options := lab.Options{
		Name: "upg", Managers: 3, BinDir: programs, ConfigDir: older.config, LocalDiskSize: replicatedpg.LocalDiskSize,
	}
	return e2etest.Up(t, e2etest.Suite{Options: options, Samples: older.samples, Sites: sites, Timeout: 15 * time.Minute, Prepare: func(c *e2etest.Test) {
		c.Patch(c.DemoCluster(), fmt.Sprintf(`{"spec":{"autonomy":"Enabled","heartbeat":{"threshold":%d}}}`, patience))
		quorum := &v1alpha1.QuorumConfig{}
		quorum.Name = "demo"
		c.Patch(quorum, `{"spec":{"mode":"NodeAndDiskMajority","witness":{"disk":{"device":"/array/witness.img"}}}}`)
	}}).Begin(t)
}
