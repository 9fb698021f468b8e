package machines

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/machineguest"
	"github.com/quorate/quorate/test/internal/machinelab"
)

const (
	source = machinelab.Source
	target = machinelab.Target
	// reaction is longer than a lease and a health check, so that a wrong reaction to a fault has time to show.
	reaction = v1alpha1.DefaultLooksAliveInterval + 3*time.Second
)

var (
	bed = &e2etest.Suite{Options: machinelab.Options("machines"), Timeout: 20 * time.Minute, Patience: 2 * time.Minute}
	// listener receives the reports of all counter guests.
	listener *machineguest.Listener
	lastID   uint8
)

// nextID returns a number that no machine or disk has had.
func nextID() uint8 {
	lastID++
	return lastID
}

func TestMain(m *testing.M) {
	need.Package(need.Built("stock-host-machines", "stock-host-machines"), need.Programs("as", "ld"))
	cluster, _ := filepath.Abs("testdata/00-cluster.yaml")
	bed.SampleFiles = []string{cluster, "demo/10-nodes.yaml"}
	os.Exit(bed.Main(m, func(context.Context) (err error) {
		listener, err = machinelab.Listen(bed.Lab)
		return err
	}))
}
