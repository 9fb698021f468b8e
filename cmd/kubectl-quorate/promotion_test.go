package main

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/controllertest"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// replicated is a cluster with the promotable resource orders-db. The test writes the agents' reports about its instances.
type replicated struct {
	*controllertest.World
	t *testing.T
}

func (w *replicated) report(node string, st v1alpha1.InstanceStatus) {
	w.t.Helper()
	w.agent(node, func(a *v1alpha1.AgentStatus) {
		a.Instances = []v1alpha1.AgentInstance{{UID: w.R("orders-db").Identity(), InstanceStatus: st}}
	})
}

func (w *replicated) agent(node string, change func(*v1alpha1.AgentStatus)) {
	w.t.Helper()
	n := w.Node(node)
	before := n.DeepCopy()
	change(n.Status.Agent)
	if err := w.Env.Admin.Status().Patch(w.t.Context(), n, client.MergeFrom(before)); err != nil {
		w.t.Fatal(err)
	}
}

func inSync(role v1alpha1.InstanceRole, record, primary string) v1alpha1.InstanceStatus {
	return v1alpha1.InstanceStatus{Role: role, Fit: true, InSync: true, RecordVersion: record, Primary: primary}
}

// expect lets the controllers settle, and checks the condition FailoverPossible and the Events since the last call.
func (w *replicated) expect(reason, message string, events ...string) {
	w.t.Helper()
	w.Settle()
	c := meta.FindStatusCondition(w.G("orders").Status.Conditions, v1alpha1.GroupConditionFailoverPossible)
	if c == nil || c.Reason != reason || !strings.Contains(c.Message, message) {
		w.t.Errorf("FailoverPossible is %+v, want %s with %q", c, reason, message)
	}
	var recorded strings.Builder
	for len(w.Events.Events) > 0 {
		recorded.WriteString(<-w.Events.Events + "\n")
	}
	for _, e := range events {
		if n := strings.Count(recorded.String(), e); n != 1 {
			w.t.Errorf("got the Event %q %d times, want it once:\n%s", e, n, &recorded)
		}
	}
}

// run runs a command that must succeed. Once the resource has the annotation, it calls agent with its value.
func (w *replicated) run(line, annotation string, agent func(value string), want ...string) {
	w.t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		look(w.t, 0, line+" --timeout 30s", want...)
	}()
	for {
		select {
		case <-done:
			if left := w.R("orders-db").Annotations; len(left) > 0 {
				w.t.Errorf("%s left the annotations %v", line, left)
			}
			return
		case <-time.After(10 * time.Millisecond):
			if value := w.R("orders-db").Annotations[annotation]; value != "" {
				agent(value)
				w.Settle()
			}
		}
	}
}

// operatesReplicas follows the hard case: replication is cut, the primary goes on and dies, and an operator promotes a stale replica.
func operatesReplicas(t *testing.T, env *controllertest.Environment) {
	w := &replicated{controllertest.NewWorld(t, env, "repl", "repl-a", "repl-b", "repl-c"), t}
	const in = " --cluster repl -n repl"
	for name := range w.Hosts {
		w.agent(name, func(a *v1alpha1.AgentStatus) {
			a.FunctionalLevel, a.LowestFunctionalLevel = version.Level, version.Level
		})
	}
	w.Settle()
	view, _ := w.Objects().Published()
	for name := range w.Hosts {
		w.agent(name, func(a *v1alpha1.AgentStatus) {
			a.RollCall = snapshot.AnswerRollCall(w.Cluster().Status.RollCall, uint64(view.ID.Number))
		})
	}
	w.Create(&v1alpha1.ResourceGroup{
		ObjectMeta: metav1.ObjectMeta{Namespace: "repl", Name: "orders"},
		Spec:       v1alpha1.ResourceGroupSpec{ClusterName: "repl", PreferredOwners: []string{"repl-a"}},
	}, &v1alpha1.Resource{
		ObjectMeta: metav1.ObjectMeta{Namespace: "repl", Name: "orders-db"},
		Spec: v1alpha1.ResourceSpec{
			GroupName: "orders", Type: v1alpha1.TypeOCF, PossibleOwners: []string{"repl-a", "repl-b"},
			ResourceParameters: v1alpha1.ResourceParameters{OCF: &v1alpha1.OCF{
				Provider: "heartbeat", Agent: "redis", Promotable: &v1alpha1.OCFPromotable{Failover: v1alpha1.OCFFailoverTrustScores},
			}},
		},
	})
	w.expect(v1alpha1.GroupReasonWaitingForInstances, "repl-a (InstanceNotReady)")
	w.report("repl-a", inSync(v1alpha1.RolePrimary, "1.2", "repl-a"))
	w.report("repl-b", inSync(v1alpha1.RoleReplica, "1.2", "repl-a"))
	w.expect(v1alpha1.GroupReasonReplicaFit, "repl-b", "Normal ReplicaInSync repl-b")
	look(t, 1, "promote orders --node repl-b"+in, "kubectl quorate move orders repl-b")

	stale := v1alpha1.InstanceStatus{
		Role: v1alpha1.RoleReplica, Reason: v1alpha1.InstanceReasonOutOfSync, RecordVersion: "1.3", Primary: "repl-a", Position: "0/3000060",
		OutOfSyncSince: &metav1.Time{Time: time.Date(2026, time.March, 1, 11, 0, 0, 0, time.UTC)},
	}
	w.report("repl-a", inSync(v1alpha1.RolePrimary, "1.3", "repl-a"))
	w.report("repl-b", stale)
	w.expect(v1alpha1.GroupReasonNoFitReplica, "repl-b (OutOfSync)", "Warning ReplicaOutOfSync repl-b")
	look(t, 1, "promote orders-db --node repl-b --accept-data-loss"+in, "the primary of repl/orders-db runs on repl-a")

	w.Kill("repl-a")
	w.Step(time.Minute)
	w.View("repl-b", "repl-c")
	const loss = "loses the writes acknowledged since 2026-03-01T11:00:00Z; its data ends at 0/3000060"
	w.expect(v1alpha1.GroupReasonPromotionBlocked, "wait for repl-a (it has every acknowledged write), or promote repl-b ("+loss, "Warning PromotionBlocked")
	if dead := replication.Set(w.R("orders-db").Status.Instances).On("repl-a"); dead.Fit || dead.Role != "" || dead.Reason != v1alpha1.NodeReasonDown {
		t.Errorf("the dead primary is shown as %+v", dead)
	}
	look(t, 1, "status"+in, "PromotionBlocked", loss, "kubectl quorate promote orders-db --node repl-b -n repl", "repl/orders-db   repl-a   Down      no    yes")
	look(t, 1, "status -o json"+in, `"kind": "Promote"`, `"position": "0/3000060"`)
	look(t, 0, "logs res/orders-db -n repl", "repl-a is Down", "repl.orders-db.log")
	look(t, 2, "logs res/orders-db -n repl --node repl-a", "repl-a is Down", "repl.orders-db.log", "did not answer within 3s: the node is down")
	look(t, 1, "promote orders --node repl-b"+in, loss, "Or instead: wait for repl-a", "add --accept-data-loss")
	look(t, 2, "promote orders --node repl-b --accept-data-loss --timeout 1ms"+in, "The request was withdrawn")
	if left := w.R("orders-db").Annotations; len(left) > 0 {
		t.Fatalf("the failed requests left the annotations %v", left)
	}
	w.forcePromotion("promote orders --node repl-b --accept-data-loss"+in, stale)
	w.discardOldPrimary("reinitialize orders --node repl-a --accept-data-loss" + in)
	w.throttlesProgress()
	w.showsBacklogs()
}

func (w *replicated) forcePromotion(line string, stale v1alpha1.InstanceStatus) {
	w.run(line, v1alpha1.ForcePromotionAnnotation, func(value string) {
		user, applies := strings.CutPrefix(value, "repl-b/1.3/")
		st := stale
		if st.Fit = applies; w.G("orders").Status.Owner == "repl-b" {
			st = inSync(v1alpha1.RolePrimary, "3.1", "repl-b")
			st.LastForced = &v1alpha1.ForcedPromotion{Node: "repl-b", User: user, Time: metav1.NewTime(w.Clock.Now())}
		}
		w.report("repl-b", st)
	}, "the instance on repl-b is Primary")
	w.expect(v1alpha1.GroupReasonNoFitReplica, "repl-a (NodeDown)", "forced the promotion of repl-b", "Warning ReplicaOutOfSync repl-a")
}

func (w *replicated) discardOldPrimary(line string) {
	w.Boot("repl-a")
	w.View("repl-b", "repl-a", "repl-c")
	w.report("repl-a", v1alpha1.InstanceStatus{
		Role: v1alpha1.RoleStopped, Reason: v1alpha1.InstanceReasonDiverged, DataID: "7f3a", RecordVersion: "3.1", Primary: "repl-b",
	})
	w.expect(v1alpha1.GroupReasonNoFitReplica, "repl-a (Diverged)")
	look(w.t, 1, "status --cluster repl", "kubectl quorate reinitialize orders-db --node repl-a -n repl", "promotion forced by operator")
	w.run(line, v1alpha1.DiscardDataAnnotation, func(value string) {
		if value == "repl-a/7f3a" {
			w.report("repl-a", v1alpha1.InstanceStatus{Role: v1alpha1.RoleSyncing, SyncPercent: 1, RecordVersion: "3.1", Primary: "repl-b"})
		}
	}, "the data is discarded")
	w.expect(v1alpha1.GroupReasonNoFitReplica, "repl-a (Syncing)", "Warning DiscardRequested an operator has allowed repl-a")
}

func (w *replicated) throttlesProgress() {
	before := w.Writes.Load()
	w.report("repl-a", v1alpha1.InstanceStatus{Role: v1alpha1.RoleSyncing, SyncPercent: 40, RecordVersion: "3.1", Primary: "repl-b"})
	if w.Settle(); w.Writes.Load() != before {
		w.t.Errorf("progress alone caused %d writes at once", w.Writes.Load()-before)
	}
	w.Step(5 * time.Second)
	w.Settle()
	if got := w.R("orders-db").Status.Instances[0].SyncPercent; got != 40 {
		w.t.Errorf("syncPercent is %d after 5 s, want 40", got)
	}
}

func (w *replicated) showsBacklogs() {
	primary, replica := inSync(v1alpha1.RolePrimary, "3.2", "repl-b"), inSync(v1alpha1.RoleReplica, "3.2", "repl-b")
	primary.Archive = &v1alpha1.ArchiveStatus{Failing: true, Message: "disk full"}
	replica.Restore = &v1alpha1.RestoreStatus{ID: "1", Phase: v1alpha1.RestorePrepared}
	report := func() {
		w.report("repl-a", replica)
		w.report("repl-b", primary)
		w.Settle()
	}
	report()
	before := w.Writes.Load()
	primary.Archive.Pending, replica.LagBytes = 8, 64<<20
	if report(); w.Writes.Load() != before {
		w.t.Errorf("backlogs alone caused %d writes at once", w.Writes.Load()-before)
	}
	w.Step(5 * time.Second)
	w.Settle()
	look(w.t, 1, "status --cluster repl", "at least 64 MiB behind; restore prepared", "orders-db on repl-b: archiving fails, at least 8 files pending: disk full")
}
