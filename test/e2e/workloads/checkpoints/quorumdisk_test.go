package checkpoints

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
)

// One host dies. The other gets a new spec and new files, and dies too. The first then starts without it and without the API server.
func TestEitherHostStartsFromTheQuorumDisk(t *testing.T) {
	p := startApp(bed.Begin(t), "alone", v1alpha1.AutonomyEnabled)
	p.PowerCut(a)
	p.awaitStart(b, "seed")
	p.change(b, "only-on-b", b)
	p.Patch(p.awaitState(v1alpha1.CheckpointSaved), `{"spec": {"genericApplication": {"env": [{"name": "EDITED", "value": "meanwhile"}]}}}`)
	p.Host(b).Eventually("quorate-agent backup --witness | grep -q meanwhile")
	time.Sleep(time.Second)
	p.Must(p.StopAPI(p.Ctx))
	p.PowerCut(b)
	p.PowerOn(a)

	p.awaitStart(a, "only-on-b")
	p.Host(a).Eventually(`grep -qa EDITED=meanwhile /proc/$(pgrep -nf '^sleep 3600')/environ`)
	p.Must(p.StartAPI(p.Ctx))
	p.PowerOn(b)
	p.change(a, "together-again", a, b)
}

// The group returns on its preferred host, whose own files are outdated.
func TestUndoneDeletionKeepsTheCheckpoint(t *testing.T) {
	p := startApp(bed.Begin(t), "undone", v1alpha1.AutonomyEnabled)
	p.Move("undone", b)
	p.awaitStart(b, "seed")
	p.change(b, "latest", a, b)
	file := filepath.Join(t.TempDir(), "backup.json")
	run := func(args ...string) {
		if out, code := p.TryQuorate(append(args, "--kubeconfig", beside.AdminKubeconfig(t, p.Lab))...); code != 0 {
			t.Fatal(out)
		}
	}
	run("backup", file)
	before := p.Group("undone").Status.Assignment.Epoch
	p.Kubectl("delete", "rg/undone", "res/undone", "-n", "demo")
	run("restore", file)
	p.awaitStart(a, "latest")
	if after := p.Group("undone").Status.Assignment.Epoch; after <= before {
		t.Errorf("the group's epoch has fallen from %d to %d", before, after)
	}
}
