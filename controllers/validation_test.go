package controllers_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/cluster"
	"github.com/quorate/quorate/controllers/controllertest"
	"github.com/quorate/quorate/controllers/inventory"
)

// validation is a cluster with a validator.
type validation struct {
	*controllertest.World
	v *cluster.Validator
}

func newValidation(w *controllertest.World) *validation {
	return &validation{World: w, v: &cluster.Validator{
		Client: client.WithFieldOwner(env.Manager, v1alpha1.ManagerFieldManager), Inventory: &inventory.Reader{Client: env.Manager, Liveness: w},
		Recorder: w.Events, Clock: w.Clock, Version: "test",
	}}
}

// look runs the validator once, and returns the Cluster then, and when it wants to look again.
func (v *validation) look() (*v1alpha1.Cluster, time.Duration) {
	v.T.Helper()
	result, err := v.v.Reconcile(v.T.Context(), ctrl.Request{NamespacedName: client.ObjectKey{Name: v.Name}})
	if err != nil {
		v.T.Fatal(err)
	}
	return v.Cluster(), result.RequeueAfter
}

// rest lets the facts come to rest, if they have changed.
func (v *validation) rest() *v1alpha1.Cluster {
	v.T.Helper()
	c, again := v.look()
	if again > 0 && again < time.Minute {
		v.Step(again)
		c, _ = v.look()
	}
	return c
}

// report changes what the agent of a node has reported.
func report(t *testing.T, w *controllertest.World, node string, change func(*v1alpha1.AgentStatus)) {
	t.Helper()
	n := w.Node(node)
	before := n.DeepCopy()
	if n.Status.Agent == nil {
		n.Status.Agent = &v1alpha1.AgentStatus{}
	}
	change(n.Status.Agent)
	if err := env.Admin.Status().Patch(t.Context(), n, client.MergeFrom(before)); err != nil {
		t.Fatal(err)
	}
}

func hasFinding(v *v1alpha1.ClusterValidation, check, text string) bool {
	for _, f := range v.Findings {
		if f.Check == check && strings.Contains(f.Message, text) {
			return true
		}
	}
	return false
}

// TestValidation: the status follows what agents say, not more often than it may, at once when asked, and not at all while nothing changes.
func TestValidation(t *testing.T) {
	w := newValidation(controllertest.NewWorld(t, env, "validation", "val-a", "val-b", "val-c"))
	w.Group("shop", 1)
	w.Settle()

	c, again := w.look()
	if c.Status.Validation != nil || again != 15*time.Second {
		t.Fatalf("a cluster that begins is validated at once, or in %s", again)
	}
	w.Step(10 * time.Second)
	report(t, w.World, "val-b", func(a *v1alpha1.AgentStatus) { a.Host = &v1alpha1.AgentHost{Surveyed: true} })
	if c, again = w.look(); c.Status.Validation != nil || again != 15*time.Second {
		t.Fatalf("it is validated while agents still tell the next thing, or in %s", again)
	}
	c = w.rest()
	first := c.Status.Validation
	if first == nil || first.Result != v1alpha1.ValidationFail || !hasFinding(first, "SelfFencing", "guardian") || first.ManagerVersion != "test" {
		t.Fatalf("validation %+v", first)
	}
	if condition := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ClusterConditionValidated); condition == nil || condition.Status != metav1.ConditionFalse {
		t.Errorf("condition %+v", condition)
	}
	if len(c.Status.Conditions) < 4 {
		t.Errorf("the other conditions are gone: %+v", c.Status.Conditions)
	}
	w.Settle() // the other controllers leave it as it is
	idle := w.Cluster().ResourceVersion
	for range 3 {
		w.Step(7 * time.Hour)
		if c, again = w.look(); c.ResourceVersion != idle || again != 0 {
			t.Fatalf("it is written to although nothing has changed, or looked at in %s", again)
		}
	}

	report(t, w.World, "val-a", func(a *v1alpha1.AgentStatus) { a.Version = "older" })
	if c = w.rest(); !hasFinding(c.Status.Validation, "Versions", "older on val-a") {
		t.Errorf("findings %+v", c.Status.Validation.Findings)
	}
	w.Step(time.Minute)
	report(t, w.World, "val-a", func(a *v1alpha1.AgentStatus) { a.Version = "test" })
	if c, again = w.look(); !hasFinding(c.Status.Validation, "Versions", "older") || again != 4*time.Minute {
		t.Errorf("a minute later it is validated again, or in %s", again)
	}
	w.Silent = true
	w.Step(4 * time.Minute)
	if c, again = w.look(); !hasFinding(c.Status.Validation, "Versions", "older") || again != 0 {
		t.Error("it is validated while nobody knows who is up")
	}
	w.Silent = false
	if c = w.rest(); hasFinding(c.Status.Validation, "Versions", "older") {
		t.Error("what is over is still told")
	}
}

func TestNewClusterIsValidatedWhileItKeepsChanging(t *testing.T) {
	w := newValidation(controllertest.NewWorld(t, env, "restless", "rest-a", "rest-b", "rest-c"))
	w.Settle()
	for _, version := range []string{"1", "2", "3"} {
		if c, _ := w.look(); c.Status.Validation != nil {
			t.Fatalf("it is validated before change %s", version)
		}
		w.Step(10 * time.Second)
		report(t, w.World, "rest-a", func(a *v1alpha1.AgentStatus) { a.Version = version })
	}
	if c, again := w.look(); c.Status.Validation == nil {
		t.Errorf("it is not validated after 30 s, but in %s", again)
	}
}

// TestValidateNow: an annotation has a cluster validated at once, each token once.
func TestValidateNow(t *testing.T) {
	w := newValidation(controllertest.NewWorld(t, env, "validate-now", "now-a", "now-b", "now-c"))
	w.rest()
	for _, tc := range []struct {
		value, token string
		ran          bool
	}{{"yes", "", true}, {"yes/one", "one", true}, {"yes/one", "one", false}, {"please", "one", false}, {"yes/two", "two", true}, {"yes", "two", true}} {
		w.Step(time.Second)
		c := w.Cluster()
		before := c.Status.Validation.Time
		w.Update(c, func() { c.Annotations = map[string]string{v1alpha1.ValidateAnnotation: tc.value} })
		c = w.rest()
		if ran := !c.Status.Validation.Time.Equal(&before); ran != tc.ran || c.Status.Validation.Token != tc.token || len(c.Annotations) != 0 {
			t.Errorf("%s: validated %t, token %q, annotations %v", tc.value, ran, c.Status.Validation.Token, c.Annotations)
		}
	}
	for {
		select {
		case e := <-w.Events.Events:
			if strings.Contains(e, `ValidateRefused annotation quorate.io/validate: "please" is not yes or yes/TOKEN`) {
				return
			}
			continue
		default:
			t.Fatal("nobody is told that the annotation was wrong")
		}
	}
}

// TestRequireValidation: a new host that does not see a group's disk is not let in until it does, and says why. Members stay, although they fail
// the same check.
func TestRequireValidation(t *testing.T) {
	w := controllertest.NewWorld(t, env, "gate", "gate-a", "gate-b")
	w.Group("shop", 1, "gate-a")
	w.Settle()
	c := w.Cluster()
	w.Update(c, func() { c.Spec.RequireValidation = true })
	disk := func(visible bool) func(*v1alpha1.AgentStatus) {
		return func(a *v1alpha1.AgentStatus) {
			a.BootID, a.Host = "boot", &v1alpha1.AgentHost{Surveyed: true}
			a.Disks = []v1alpha1.AgentDisk{{Device: "/array/disk-1.img", Visible: visible}}
		}
	}
	report(t, w, "gate-b", disk(false))
	w.Join("gate-c", 3)
	w.Settle()
	refused := func(why string) {
		t.Helper()
		ready := meta.FindStatusCondition(w.Node("gate-c").Status.Conditions, v1alpha1.ConditionReady)
		if id := w.Node("gate-c").Status.ID; id != 0 || ready == nil || ready.Reason != v1alpha1.NodeReasonNotValidated || !strings.Contains(ready.Message, why) {
			t.Errorf("the new node has id %d, and condition %+v, want it refused: %s", id, ready, why)
		}
	}
	refused("its agent has not reported yet")
	report(t, w, "gate-c", disk(false))
	w.Settle()
	refused("gate-c does not see /array/disk-1.img")
	for _, name := range []string{"gate-a", "gate-b"} {
		if n := w.Node(name); n.Status.ID == 0 || n.Status.State != v1alpha1.NodeUp {
			t.Errorf("member %s has id %d and is %s", name, n.Status.ID, n.Status.State)
		}
	}
	report(t, w, "gate-c", disk(true))
	w.Settle()
	if id := w.Node("gate-c").Status.ID; id != 3 {
		t.Errorf("the node has id %d when nothing fails any more, want 3", id)
	}
}
