package samples

import (
	"context"
	"os"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const samples = "../../../../config/samples/"

var bed = &e2etest.Suite{Options: lab.Options{Name: "samples"}, Sites: e2etest.Demo}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// apply creates the objects of a sample, and deletes them when the test ends. It acts as the administrator, who may create Secrets.
func apply(c *e2etest.Test, file string) {
	c.Helper()
	admin := c.Admin()
	beside.Create(c.T, c.Ctx, admin, c.ReadFile(samples+file), func(context.Context) {})
}
