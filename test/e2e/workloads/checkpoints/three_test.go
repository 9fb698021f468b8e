package checkpoints

import (
	"context"
	"fmt"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const c = "node-c"

// useThreeHosts replaces the package's bed, for one test, with three hosts that have dynamic votes and no witness.
func useThreeHosts(t *testing.T) {
	t.Helper()
	pair := bed
	three, err := beside.NewBed(t.Context(), lab.Options{Name: "checkpoints3", Hosts: 3}, "../../../../config/samples/demo")
	if three != nil {
		t.Cleanup(func() {
			bed = pair
			beside.KeepLogs(three.Lab)
			must(t, three.Down(context.Background()))
		})
	}
	must(t, err)
	must(t, prepare(t.Context(), three))
}

func TestThreeNodes(t *testing.T) {
	useThreeHosts(t)
	p := begin(t, "three", v1alpha1.AutonomyDisabled)
	p.patch(p.awaitState(v1alpha1.CheckpointSaved), `{"spec": {"possibleOwners": ["node-a", "node-c"]}}`)
	must(t, observe.Wait(p.ctx, beside.Recovery, "node-b is no possible owner", func(ctx context.Context) (bool, string, error) {
		r, err := bed.Cluster.Resource(ctx, p.name)
		return err == nil && r.Status.ObservedGeneration == r.Generation, "", err
	}))
	p.change(a, "on-all-three", a, b, c)

	t.Log("a host misses a save, returns, and takes over")
	p.awaitAllVotes(true)
	p.kill(c)
	p.awaitAllVotes(false)
	p.change(a, "missed-by-c", a, b)
	must(t, bed.Start(p.ctx, c))
	p.awaitAllVotes(true)
	p.kill(a)
	p.awaitStart(c, "missed-by-c")

	t.Log("all hosts lose their power, and the owner stays down")
	p.awaitAllVotes(false)
	must(t, bed.Start(p.ctx, a))
	p.awaitAllVotes(true)
	p.change(c, "before-the-power-loss", a, b, c)
	must(t, bed.Freeze(p.ctx, a))
	must(t, bed.Freeze(p.ctx, b))
	p.kill(c, b, a)
	must(t, bed.Start(p.ctx, a))
	must(t, bed.Start(p.ctx, b))
	p.awaitStart(a, "before-the-power-loss")
	p.awaitState(v1alpha1.CheckpointSaved)
}

// awaitAllVotes waits until all three hosts vote, or until they do not.
func (p *app) awaitAllVotes(want bool) {
	p.t.Helper()
	must(p.t, observe.Wait(p.ctx, beside.Recovery, fmt.Sprint("all hosts vote: ", want), func(ctx context.Context) (bool, string, error) {
		quorum := &v1alpha1.QuorumConfig{}
		err := bed.Cluster.Get(ctx, client.ObjectKey{Name: demo.Name}, quorum)
		return (quorum.Status.VotesPresent == 3) == want && err == nil, fmt.Sprint(quorum.Status.VotesPresent, " votes"), err
	}))
}
