package checkpoints

import (
	"context"
	"fmt"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const c = "node-c"

func TestThreeNodes(t *testing.T) {
	// Three hosts with dynamic votes and no witness.
	three := e2etest.Up(t, e2etest.Suite{Options: lab.Options{Name: "checkpoints3"}, Sites: e2etest.Demo, Prepare: prepare})
	p := startApp(three.Begin(t), "three", v1alpha1.AutonomyDisabled)
	p.Patch(p.awaitState(v1alpha1.CheckpointSaved), `{"spec": {"possibleOwners": ["node-a", "node-c"]}}`)
	p.AwaitResource(p.name, "node-b is no possible owner", func(r *v1alpha1.Resource) bool {
		return r.Status.ObservedGeneration == r.Generation
	})
	p.change(a, "on-all-three", a, b, c)

	t.Log("a host misses a save, returns, and takes over")
	p.awaitAllVotes(true)
	p.PowerCut(c)
	p.awaitAllVotes(false)
	p.change(a, "missed-by-c", a, b)
	p.PowerOn(c)
	p.awaitAllVotes(true)
	p.PowerCut(a)
	p.awaitStart(c, "missed-by-c")

	t.Log("all hosts lose their power, and the owner stays down")
	p.awaitAllVotes(false)
	p.PowerOn(a)
	p.awaitAllVotes(true)
	p.change(c, "before-the-power-loss", a, b, c)
	p.Must(p.Freeze(p.Ctx, a))
	p.Must(p.Freeze(p.Ctx, b))
	p.PowerCut(c)
	p.PowerCut(b)
	p.PowerCut(a)
	p.PowerOn(a)
	p.PowerOn(b)
	p.awaitStart(a, "before-the-power-loss")
	p.awaitState(v1alpha1.CheckpointSaved)
}

// awaitAllVotes waits until all three hosts vote, or until they do not.
func (p *app) awaitAllVotes(want bool) {
	p.Helper()
	p.Await(fmt.Sprint("all hosts vote: ", want), func(ctx context.Context) (bool, string, error) {
		quorum := &v1alpha1.QuorumConfig{}
		err := p.Cluster.Get(ctx, client.ObjectKey{Name: demo.Name}, quorum)
		return (quorum.Status.VotesPresent == 3) == want && err == nil, fmt.Sprint(quorum.Status.VotesPresent, " votes"), err
	})
}
