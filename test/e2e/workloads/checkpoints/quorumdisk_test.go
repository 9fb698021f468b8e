package checkpoints

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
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
