package e2e

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/whatif"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// plugin runs kubectl quorate as a person on this machine does. It returns what it prints and its exit code.
func plugin(c *e2etest.Test, args ...string) (out []byte, code int) {
	c.Helper()
	out, err := c.KubectlCommand(append([]string{"quorate"}, args...)...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		c.Logf("kubectl quorate %s: %s", strings.Join(args, " "), exit.Stderr)
		return out, exit.ExitCode()
	}
	c.Must(err)
	return out, 0
}

// foretold is where the plugin says that a group will be once a node is down.
func foretold(c *e2etest.Test, s site, down string) string {
	c.Helper()
	out, code := plugin(c, "simulate", "--event", "node-down="+down, "-o", "json")
	result := &whatif.Result{}
	if code != 0 || json.Unmarshal(out, result) != nil || len(result.Steps) != 2 {
		c.Fatalf("simulate: exit code %d: %s", code, out)
	}
	if last := result.Steps[1]; !last.Quorate || len(last.Unplaced) > 0 {
		c.Errorf("simulate: %+v", last)
	}
	return result.Placement["demo/"+s.Group]
}

// explained wants the plugin to say of every node what holds for it, now that one is down.
func explained(c *e2etest.Test, s site, owner, down string) {
	c.Helper()
	out, code := plugin(c, "explain", "rg/"+s.Group, "-n", "demo")
	if code != 0 {
		c.Fatalf("explain: exit code %d", code)
	}
	for _, want := range []string{owner, down + " ", string(model.ReasonNodeDown)} {
		if !strings.Contains(string(out), want) {
			c.Errorf("explain does not speak of %q:\n%s", want, out)
		}
	}
}

// replayed wants that some leading manager has kept the decision that moved the group, and that the plugin decides the same again.
func replayed(c *e2etest.Test, s site, to string) {
	c.Helper()
	for _, host := range hosts[:2] {
		file := filepath.Join(c.TempDir(), "decision.json.gz")
		out, err := c.Exec(c.Ctx, host, "/opt/quorate/bin/quorate-manager", "decisions", "--decisions-dir", "/var/lib/quorate/decisions", "latest")
		if err != nil {
			continue // this manager has decided nothing, or its host is down
		}
		c.Must(os.WriteFile(file, []byte(out), 0o600))
		text, code := plugin(c, "explain", "--replay", file)
		if code == 0 && strings.Contains(string(text), s.Group) && strings.Contains(string(text), to) {
			return
		}
		c.Logf("the latest decision of %s, exit code %d:\n%s", host, code, text)
	}
	c.Errorf("no manager has kept a decision by which %s went to %s", s.Group, to)
}

// An operator has a healthy resource fail: it and what depends on it are started anew where they are, and the plugin tells of it.
func TestSimulatedFailure(t *testing.T) {
	c := bed.Begin(t)
	s := shop
	before := c.Ask(s)
	out, code := plugin(c, "fail", "res/"+s.Group+"-ip", "-n", "demo", "--timeout", recovery.String())
	if code != 0 {
		t.Fatalf("fail: exit code %d:\n%s", code, out)
	}
	for _, want := range []string{"requested a failure of demo/" + s.Group + "-ip on " + before.Host, "Online", "restarts on this node: 1"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("fail does not tell %q:\n%s", want, out)
		}
	}
	c.AwaitOnline(s.Group, before.Host)
	if after := c.Ask(s); after.Host != before.Host || after.PID == before.PID {
		t.Errorf("%s is served by process %d on %s, before it was %d on %s: want what depends on the address started anew", s.Group, after.PID, after.Host, before.PID, before.Host)
	}
}
