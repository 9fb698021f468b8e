package checkpoints

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestFilesFollowTheResource(t *testing.T) {
	p := startApp(bed.Begin(t), "follow", v1alpha1.AutonomyDisabled)

	t.Log("a planned move carries the changes, with mode and the final save, and keeps the other host's own files")
	p.run(a, "echo top-secret >setting; chmod 640 setting; mkdir -m 700 sub; ln -s ../setting sub/link; touch doomed")
	p.Move(p.name, b)
	p.awaitStart(b, "top-secret")
	p.want(b, "stat -c %a setting sub; readlink sub/link; cat last-stop", "640\n700\n../setting\nstopped on node-a")
	p.want(b, "grep -rh 'original of b' /var/lib/quorate/checkpoints/kept | uniq", "original of b")
	p.want(b, "find /var/lib/quorate/checkpoints -maxdepth 3 -perm /077", "")

	t.Log("a change while the agent restarts is saved, not overwritten")
	p.Must(p.KillProcess(p.Ctx, b, "agent"))
	p.run(b, "rm doomed")
	p.change(b, "second-secret", a, b)

	t.Log("files over the limit are reported, and the resource keeps running")
	p.run(b, "head -c 5000000 /dev/zero >large")
	if r := p.awaitState(v1alpha1.CheckpointFailed); r.Status.State != v1alpha1.ResourceOnline || !strings.Contains(r.Status.Checkpoint.Message, "4 MiB") {
		t.Errorf("status %+v, checkpoint %+v", r.Status, r.Status.Checkpoint)
	}
	p.run(b, "rm large")
	shown, err := json.Marshal(p.awaitState(v1alpha1.CheckpointSaved))
	p.Must(err)
	if strings.Contains(string(shown), "-secret") {
		t.Errorf("the Resource shows the contents: %s", shown)
	}
	p.want(b, "grep -rla second-secret /var/log /run/quorate || true", "")

	t.Log("the owner loses its power")
	p.PowerCut(b)
	p.awaitStart(a, "second-secret")
	p.want(a, "ls", "last-stop\nsetting\nsub")
}

// An upgrade from the release that ignored checkpoints finds the same state: an accepted path without a permission.
func TestWithoutPermission(t *testing.T) {
	p := startApp(bed.Begin(t), "denied", v1alpha1.AutonomyDisabled)
	allow(p.Test, "/var/lib/other")
	p.awaitState(v1alpha1.CheckpointInactive)
	p.Move(p.name, b)
	p.awaitStart(b, "original of b")

	t.Log("with the permission, the files in use become the checkpoint")
	allow(p.Test, root)
	p.Host(a).Eventually("grep -qa 'original of b' /var/lib/quorate/checkpoints/" + p.awaitState(v1alpha1.CheckpointSaved).Identity() + ".save")
	p.want(b, "cat setting; test -e /run/denied.started || echo not restarted", "original of b\nnot restarted")
}

func TestWithoutTheAPIServer(t *testing.T) {
	p := startApp(bed.Begin(t), "no-api", v1alpha1.AutonomyEnabled)
	for _, host := range p.Hosts {
		p.Host(host).Eventually("gzip -cd /var/lib/quorate/journal.gz | grep -q settings/no-api")
	}
	p.Must(p.StopAPI(p.Ctx))
	p.AwaitJournal(true, p.Hosts...)
	p.change(a, "during-the-outage", a, b)
	p.PowerCut(a)
	p.awaitStart(b, "during-the-outage")

	t.Log("the only host that is up saves, and reboots")
	p.change(b, "saved-alone", b)
	p.PowerCut(b)
	p.PowerOn(b)
	p.Must(p.StartAPI(p.Ctx))
	p.awaitStart(b, "saved-alone")
}

func TestPowerLossWithOneHostReturning(t *testing.T) {
	p := startApp(bed.Begin(t), "dark", v1alpha1.AutonomyDisabled)
	p.change(a, "before-the-power-loss", a, b)
	// Frozen hosts cannot react to each other's death.
	p.Must(p.Freeze(p.Ctx, a))
	p.PowerCut(b)
	p.PowerCut(a)
	p.PowerOn(b)
	p.awaitStart(b, "before-the-power-loss")
}

func TestAbsentHostWaitsForTheOperator(t *testing.T) {
	p := startApp(bed.Begin(t), "stale", v1alpha1.AutonomyDisabled)
	p.PowerCut(b)
	p.AwaitNodes(v1alpha1.NodeDown, b)
	p.run(a, "head -c 2M /dev/urandom >too-large-for-the-witness")
	p.change(a, "only-on-a", a)
	time.Sleep(time.Second) // until the witness has the version
	p.PowerCut(a)
	p.PowerOn(b)

	r := p.awaitState(v1alpha1.CheckpointWaiting)
	if c := r.Status.Checkpoint; !strings.Contains(c.Message, "quorate quorum force --gone "+a) {
		t.Errorf("the message does not give the choices: %s", c.Message)
	}
	p.want(b, "test -e /run/stale.started || echo not started", "not started")
	p.Patch(r, fmt.Sprintf(`{"metadata": {"annotations": {%q: %q}}}`, v1alpha1.AcceptCheckpointAnnotation, r.Status.Checkpoint.Version))
	p.awaitStart(b, "seed")

	t.Log("the old owner returns, and its save does not replace the new owner's")
	p.change(b, "after-the-decision", b)
	p.PowerOn(a)
	p.Host(a).Eventually("grep -qa after-the-decision /var/lib/quorate/checkpoints/*.save")
	p.want(b, "cat setting", "after-the-decision")
}
