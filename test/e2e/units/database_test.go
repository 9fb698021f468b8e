package units

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// TestWizardDatabaseSurvivesARoll follows the PostgreSQL wizard's instructions, and then reboots both hosts with a roll.
func TestWizardDatabaseSurvivesARoll(t *testing.T) {
	c := bed.Begin(t)
	wizard := strings.Fields("quorate create postgresql bookings --pg-version 15 --address 10.77.2.124")
	follow(c, c.Kubectl(append(wizard, "--dry-run")...))
	_, usage, _ := strings.Cut(c.Kubectl(wizard...), "and connect:")
	usage, _, _ = strings.Cut(usage, "\nA drill")
	c.Defer(func(c *e2etest.Test) { c.Kubectl("quorate", "delete", "rg/bookings", "--cascade", "--yes") })
	_, login, _ := strings.Cut(strings.TrimSpace(usage), "\n")
	psql := "PGCONNECT_TIMEOUT=3 PGPASSWORD=" + follow(c, usage) + login + ` -Atc "$1"`
	c.Host("node-a").Eventually(psql, "create table rooms as select 'first' as name")

	c.Await("the replica has caught up", func(context.Context) (bool, string, error) {
		out, code := c.TryQuorate("roll", "--dry-run", "--", "true")
		return code == 0, out, nil
	})
	labCommand := filepath.Join(os.Getenv("QUORATE_BIN"), "quorate-lab")
	t.Log(c.Kubectl("quorate", "roll", "--reboot", "--settle", "1s", "--", labCommand, "--name", c.Lab.Name(), "host", "reboot", "{node}"))
	for _, i := range c.Resource("bookings-db").Status.Instances {
		if !i.InSync {
			t.Errorf("the roll ended before %s was in sync: %+v", i.Node, i)
		}
	}
	if got := c.Host("node-a").Run(psql, "table rooms"); got != "first" {
		t.Errorf("the table has %q", got)
	}
}

// follow runs the kubectl commands in a wizard's output as the administrator, and returns what the last one prints.
func follow(c *e2etest.Test, instructions string) (printed string) {
	c.Helper()
	for line := range strings.Lines(instructions) {
		if !strings.HasPrefix(strings.TrimSpace(line), "kubectl ") {
			continue
		}
		cmd := exec.CommandContext(c.Ctx, "bash", "-e", "-o", "pipefail", "-c", line)
		cmd.Env = []string{"PATH=" + lab.ControlPlaneDir() + ":/usr/bin:/bin", "HOME=" + c.TempDir(), "KUBECONFIG=" + beside.AdminKubeconfig(c.T, c.Lab)}
		out, err := cmd.CombinedOutput()
		if printed = string(out); err != nil {
			c.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
	return printed
}
