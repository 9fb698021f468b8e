package e2e

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// The owner hangs while its fence device refuses. An operator deletes the waiting objects and applies them again.
func TestRecreatedGroupWaitsForFencing(t *testing.T) {
	c := bed.Begin(t)
	afterwards(c)
	setFencing(c, &metav1.Duration{Duration: time.Second}, true, switchLevels("refuses"))
	waitCanFence(c, 1)
	c.Apply(lonely)
	c.AwaitOnline("lonely", "node-c")
	c.Patch(c.Node("node-b"),
		`{"spec":{"fencing":[{"level":1,"driver":"fence_lab","parameters":[{"name":"plug","value":"node-b"}]}]}}`)
	c.Defer(func(c *e2etest.Test) { c.Patch(c.Node("node-b"), `{"spec":{"fencing":null}}`) })
	waits := func(r *v1alpha1.Resource) bool {
		return r.Status.Node == "node-b" && r.Status.Reason == "WaitingForProof"
	}

	c.Must(c.Freeze(c.Ctx, "node-c"))
	c.AwaitResource("lonely-app", "it waits on node-b", waits)
	for _, object := range beside.Objects(t, lonely) {
		c.Must(c.Cluster.Delete(c.Ctx, object))
		unblock := client.RawPatch("application/merge-patch+json", []byte(`{"metadata":{"finalizers":null}}`))
		c.Must(client.IgnoreNotFound(c.Cluster.Patch(c.Ctx, object, unblock)))
	}
	c.Apply(lonely)
	c.AwaitResource("lonely-app", "the new one waits on node-b", waits)
	time.Sleep(5 * time.Second) // well beyond the self-fence deadline
	c.Host("node-b").Run("! pgrep -f '^/usr/bin/sleep 86400'")

	c.PowerCut("node-c")
	c.Host("node-a").Run("/opt/quorate/bin/quorate-agent fence confirm --node node-c --generation last --reason off")
	c.AwaitOnline("lonely", "node-b")
	c.Rejoin("node-c")
}
