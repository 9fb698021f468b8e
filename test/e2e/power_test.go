package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// lonely is a group of a process alone: neither a disk nor an address shows that its old owner has stopped.
const lonely = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: lonely, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: lonely-app, namespace: demo}
spec:
  groupName: lonely
  type: GenericApplication
  genericApplication: {command: [/usr/bin/sleep, "86400"]}
`

// longFence is a self-fence deadline that no test waits for.
const longFence = 90 * time.Second

// setFencing gives node-c levels of power fencing, and the cluster a self-fence timeout.
func setFencing(c *e2etest.Test, timeout *metav1.Duration, require bool, levels []v1alpha1.FencingLevel) {
	c.Helper()
	demo := c.DemoCluster()
	c.Edit(demo, func() { demo.Spec.SelfFence.Timeout, demo.Spec.RequireFencing = timeout, require })
	n := c.Node("node-c")
	c.Edit(n, func() { n.Spec.Fencing = levels })
}

// afterwards has everything about fencing be as it was, and the group of a process gone, when the test ends.
func afterwards(c *e2etest.Test) {
	c.Helper()
	demo := c.DemoCluster()
	c.Defer(func(c *e2etest.Test) {
		for _, object := range beside.Objects(c.T, lonely) {
			c.Must(client.IgnoreNotFound(c.Cluster.Delete(c.Ctx, object)))
		}
		setFencing(c, demo.Spec.SelfFence.Timeout, demo.Spec.RequireFencing, nil)
		c.Delete(lonely)
	})
}

// switchLevels are levels of fencing by the lab's switch, broken in the named ways ("" works).
func switchLevels(broken ...string) []v1alpha1.FencingLevel {
	var list []v1alpha1.FencingLevel
	for i, how := range broken {
		l := v1alpha1.FencingLevel{
			Level: int32(i + 1), Driver: "fence_lab", Timeout: &metav1.Duration{Duration: 20 * time.Second},
			Parameters: []v1alpha1.NameValue{{Name: "plug", Value: "node-c"}},
		}
		if how != "" {
			l.Parameters = append(l.Parameters, v1alpha1.NameValue{Name: "broken", Value: how})
			l.Timeout.Duration = 3 * time.Second
		}
		list = append(list, l)
	}
	return list
}

// fence gives node-c power fencing with the lab's switch, by levels that are broken in the named ways ("" works), and the cluster the
// self-fence timeout; a group of a process alone runs on node-c then. All of it goes at the end.
func fence(c *e2etest.Test, timeout time.Duration, levels ...string) {
	c.Helper()
	afterwards(c)
	setFencing(c, &metav1.Duration{Duration: timeout}, false, switchLevels(levels...))
	c.Apply(lonely)
	c.AwaitOnline("lonely", "node-c")
	waitCanFence(c, len(levels))
}

// waitCanFence waits until the others can fence node-c by so many levels.
func waitCanFence(c *e2etest.Test, levels int) {
	c.Helper()
	for _, host := range []string{"node-a", "node-b"} {
		c.AwaitNode(host, "can fence node-c", func(n *v1alpha1.Node) bool {
			can := slices.ContainsFunc(n.Status.Agent.CanFence, func(target v1alpha1.AgentFenceTarget) bool {
				return target.Node == "node-c" && len(target.Levels) == levels
			})
			return can == (levels > 0)
		})
	}
}

// proofOf waits until the group is online elsewhere, and returns the proof that its process was started on.
func proofOf(c *e2etest.Test) v1alpha1.ProofType {
	c.Helper()
	g := movedFrom(c, site{Group: "lonely"}, "node-c")
	for _, p := range g.Status.LastFailover.Proofs {
		if p.Resource == "lonely-app" || p.Resource == "" {
			return p.Type
		}
	}
	c.Errorf("no proof of the process in %+v", g.Status.LastFailover)
	return ""
}

// fencer is the host that fences node-c first: of those that are left the one with the lowest id, which is mostly node-a. An id that was given
// out while the API server was busy may be lost, and the next one is given then.
func fencer(c *e2etest.Test) string {
	c.Helper()
	a := c.Node("node-a")
	b := c.Node("node-b")
	if a.Status.ID < b.Status.ID {
		return "node-a"
	}
	return "node-b"
}

// A host hangs with a group that has neither disk nor address. The first level of its fencing lies and is not believed; the second
// cuts its power, and the group is online elsewhere long before the self-fence deadline. The host boots again.
func TestPowerFencing(t *testing.T) {
	c := bed.Begin(t)
	fence(c, longFence, "lies", "")
	before := c.Node("node-c")
	began := time.Now()
	c.Must(c.Freeze(c.Ctx, "node-c"))
	if proof := proofOf(c); proof != v1alpha1.ProofPowerFenced {
		t.Errorf("the proof is %s", proof)
	}
	t.Logf("online elsewhere %s after the host hung; the deadline is %s", time.Since(began).Round(time.Millisecond), longFence)
	if took := time.Since(began); took > longFence {
		t.Errorf("it took %s", took)
	}
	c.AwaitUp("node-c")
	after := c.Node("node-c")
	f := after.Status.Fencing
	if f == nil || f.Proof != v1alpha1.ProofPowerFenced || f.Generation != before.Status.Generation || f.Level != 2 || f.By != fencer(c) {
		t.Errorf("status.fencing %+v, generation before %d", f, before.Status.Generation)
	}
	if after.Status.Generation <= before.Status.Generation || after.Status.Agent.BootID == before.Status.Agent.BootID {
		t.Errorf("the host was not switched off and on: generation %d then %d", before.Status.Generation, after.Status.Generation)
	}
}

// A fencing that fails is never taken for one: the group waits for the deadline, and the Node of the fencer says what failed.
func TestPowerFencingFails(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	fence(c, 8*time.Second, "refuses", "lies")
	c.Must(c.Freeze(c.Ctx, "node-c"))
	if proof := proofOf(c); proof != v1alpha1.ProofSelfFenceDeadline {
		t.Errorf("the proof is %s", proof)
	}
	by := fencer(c)
	c.AwaitNode(by, "the failure is told", func(n *v1alpha1.Node) bool {
		failed := slices.ContainsFunc(n.Status.Agent.Fencings, func(f v1alpha1.AgentFencing) bool {
			return f.Node == "node-c" && f.State == v1alpha1.FencingFailed && strings.Contains(f.Message, "the device refuses") &&
				strings.Contains(f.Message, "not confirmed")
		})
		return failed
	})
	if n, err := c.Cluster.Node(c.Ctx, "node-c"); err != nil || n.Status.Fencing != nil && n.Status.Fencing.Generation == n.Status.Generation {
		t.Errorf("status.fencing %+v, %v", n.Status.Fencing, err)
	}
	c.Must(c.Thaw(c.Ctx, "node-c"))
	c.AwaitUp("node-c")
}

// Without power fencing an operator who has seen the host off says so, on a host or through the API.
func TestConfirmOff(t *testing.T) {
	for name, confirm := range map[string]func(c *e2etest.Test, generation int64){
		"on a host": func(c *e2etest.Test, _ int64) {
			for _, host := range []string{"node-a", "node-b"} {
				c.Host(host).Exec("/opt/quorate/bin/quorate-agent", "fence", "confirm", "--node", "node-c", "--generation", "last", "--reason", "killed by the test")
			}
		},
		"by annotation": func(c *e2etest.Test, generation int64) {
			n := c.Node("node-c")
			c.Edit(n, func() {
				n.Annotations = map[string]string{
					v1alpha1.ConfirmOffAnnotation: fmt.Sprint(generation), v1alpha1.ConfirmOffReasonAnnotation: "killed by the test", v1alpha1.ConfirmOffByAnnotation: "lab-operator",
				}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := bed.Begin(t)
			fence(c, longFence)
			before := c.Node("node-c")
			c.PowerCut("node-c")
			c.AwaitNodes(v1alpha1.NodeDown, "node-c")
			confirm(c, before.Status.Generation)
			if proof := proofOf(c); proof != v1alpha1.ProofManualConfirmation {
				t.Errorf("the proof is %s", proof)
			}
			c.Await("the confirmation is written down", func(ctx context.Context) (bool, string, error) {
				n, err := c.Cluster.Node(ctx, "node-c")
				if err != nil {
					return false, "", err
				}
				f := n.Status.Fencing
				return f != nil && f.Proof == v1alpha1.ProofManualConfirmation && f.Generation == before.Status.Generation &&
					f.Reason == "killed by the test" && f.By != "", fmt.Sprintf("%+v", f), nil
			})
			c.Rejoin("node-c")
		})
	}
}

// A cluster that requires fencing places a group with neither disk nor address only where its power can be cut, and after the loss of
// that host the self-fence deadline is no proof: the group waits while the fencing fails, until an operator vouches for the host.
func TestRequireFencing(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	afterwards(c)
	setFencing(c, &metav1.Duration{Duration: 2 * time.Second}, true, nil)
	c.Apply(lonely)
	c.AwaitGroup("lonely", "the group is refused everywhere", func(g *v1alpha1.ResourceGroup) bool {
		refused := 0
		for _, candidate := range g.Status.Candidates {
			if !candidate.Eligible && slices.Contains(candidate.Reasons, v1alpha1.GroupReasonUnsafeFencing) {
				refused++
			}
		}
		return refused == 3 && (g.Status.Assignment == nil || g.Status.Assignment.Node == "")
	})

	setFencing(c, &metav1.Duration{Duration: 2 * time.Second}, true, switchLevels("refuses"))
	waitCanFence(c, 1)
	c.AwaitOnline("lonely", "node-c")
	// A second host that may take it: an armed watchdog would do as well, which the lab does not have.
	n := c.Node("node-b")
	c.Edit(n, func() {
		n.Spec.Fencing = switchLevels("")
		n.Spec.Fencing[0].Parameters[0].Value = "node-b"
	})
	c.Defer(func(c *e2etest.Test) {
		n := c.Node("node-b")
		c.Edit(n, func() { n.Spec.Fencing = nil })
	})
	before := c.Node("node-c")
	c.PowerCut("node-c")
	c.AwaitNodes(v1alpha1.NodeDown, "node-c")
	time.Sleep(8 * time.Second) // the deadline of 2 s, the witness's wait and the margin are long over
	r := c.Resource("lonely-app")
	if r.Status.State == v1alpha1.ResourceOnline && r.Status.Node != "node-c" {
		t.Fatalf("the process runs on %s without proof", r.Status.Node)
	}
	confirmed := before.DeepCopy()
	confirmed.Annotations = map[string]string{
		v1alpha1.ConfirmOffAnnotation: fmt.Sprint(before.Status.Generation), v1alpha1.ConfirmOffReasonAnnotation: "killed by the test", v1alpha1.ConfirmOffByAnnotation: "lab-operator",
	}
	c.Must(c.Cluster.Patch(c.Ctx, confirmed, client.MergeFrom(before)))
	if proof := proofOf(c); proof != v1alpha1.ProofManualConfirmation {
		t.Errorf("the proof is %s", proof)
	}
	c.Rejoin("node-c")
}
