package fencing

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/powerfence"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	simStep = 50 * time.Millisecond
	// powerDelay is how long the simulated device takes to cut the power.
	powerDelay = 300 * time.Millisecond
)

// victim owns the group, and is lost.
var victim = model.Member{ID: 4, Generation: 1}

// outage simulates nodes 1 to 3 without an API server, with their real fencers and session machines. It runs in a synctest
// bubble.
type outage struct {
	t     *testing.T
	began time.Time
	hosts []*outageHost
	view  *membership.View
	// absent is the heartbeat status of the victim.
	absent membership.PeerStatus
	// late reports whether a host receives no messages in this step.
	late func(model.NodeID) bool
	// cuts has an element for each time that the victim's power was cut.
	cuts chan struct{}
}

type outageHost struct {
	*Fencer
	id      model.NodeID
	machine *autonomy.Machine
	disk    *autonomy.State
	inbox   map[model.NodeID]autonomy.Message
}

func nodeName(id model.NodeID) string { return fmt.Sprintf("n%d", id) }

func outageObjects(level int32) *snapshot.Objects {
	o := &snapshot.Objects{Name: "demo", Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo", ResourceVersion: "5"}}}
	o.Cluster.Spec.AllowedResourceTypes = []v1alpha1.AllowedResourceTypes{{Name: "all", Namespaces: []string{"*"}, Types: []string{"*"}}}
	o.Cluster.Status.FunctionalLevel = level
	for id := model.NodeID(1); id <= victim.ID; id++ {
		o.Nodes = append(o.Nodes, &v1alpha1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: nodeName(id), UID: types.UID(nodeName(id))},
			Spec:       v1alpha1.NodeSpec{ClusterName: "demo", Fencing: []v1alpha1.FencingLevel{{Level: 1, Driver: "fence_test"}}},
			Status:     v1alpha1.NodeStatus{ID: int32(id), Generation: 1, Joins: 1},
		})
	}
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "app", UID: "g"}}
	g.Spec.ClusterName = "demo"
	g.Status.Assignment = &v1alpha1.Assignment{Node: "n4", NodeID: 4, Generation: 1, Epoch: 3, ViewID: v1alpha1.ViewID{Number: 7, Coordinator: 1}}
	r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "app", UID: "r"}}
	r.Spec = v1alpha1.ResourceSpec{GroupName: "app", Type: v1alpha1.TypeGenericApplication}
	r.Spec.GenericApplication = &v1alpha1.GenericApplication{Command: []string{"/bin/app"}}
	o.Groups, o.Resources = []*v1alpha1.ResourceGroup{g}, []*v1alpha1.Resource{r}
	return o
}

func simulateOutage(t *testing.T, objects *snapshot.Objects, run func(*outage)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		o := &outage{t: t, began: time.Now(), late: func(model.NodeID) bool { return false }, cuts: make(chan struct{}, 64)}
		o.absent = membership.PeerStatus{ID: victim.ID, Generation: victim.Generation, Heard: true, Silent: true}
		for id := model.NodeID(1); id < victim.ID; id++ {
			h := &outageHost{id: id, disk: &autonomy.State{Copy: replica.Of(objects)}}
			o.hosts = append(o.hosts, h)
			o.start(h, filepath.Join(t.TempDir(), FileName))
		}
		o.install(8, 1, 2, 3)
		run(o)
		for _, h := range o.hosts {
			h.running.Wait()
		}
	})
}

// start starts a host's agent with what is on its disk. It can use no fence device yet.
func (o *outage) start(h *outageHost, path string) {
	h.inbox = map[model.NodeID]autonomy.Message{}
	h.machine = autonomy.New(autonomy.Config{Self: h.id, Node: nodeName(h.id), Cluster: "demo", Decides: true, Boot: o.began}, h.disk, time.Since(o.began))
	h.Fencer = New(Config{
		Log: logr.Discard(), NodeName: nodeName(h.id), Cluster: "demo", Now: time.Now, Power: o, Path: path,
		Problems: state.NewProblems(func() {}), OnChange: func() {}, Snapshot: func() *state.Snapshot { return o.snapshot(h) },
		Objects: func() *apicache.Reader {
			if !h.machine.Pending() {
				return nil
			}
			return apicache.NewCopyReader(h.machine.Objects(), nil)
		},
	})
	if err := h.Load(); err != nil {
		o.t.Fatal(err)
	}
}

func (o *outage) Check(context.Context, *powerfence.Level) error { return nil }
func (o *outage) On(context.Context, *powerfence.Level) error    { return nil }

func (o *outage) Off(_ context.Context, levels []powerfence.Level, still func() error) (powerfence.Result, error) {
	if err := still(); err != nil {
		return powerfence.Result{}, err
	}
	o.cuts <- struct{}{}
	time.Sleep(powerDelay)
	return powerfence.Result{Level: levels[0].Number, Driver: levels[0].Driver}, nil
}

// equip lets a host use the victim's fence device.
func (o *outage) equip(id model.NodeID) {
	h := o.hosts[id-1]
	h.mu.Lock()
	defer h.mu.Unlock()
	h.usable = map[string][]powerfence.Level{nodeName(victim.ID): {{Number: 1, Driver: "fence_test"}}}
}

func (o *outage) install(number uint64, ids ...model.NodeID) {
	o.view = &membership.View{ID: model.ViewID{Number: number, Coordinator: ids[0]}}
	for _, id := range ids {
		o.view.Members = append(o.view.Members, model.Member{ID: id, Generation: 1})
	}
}

func (o *outage) snapshot(h *outageHost) *state.Snapshot {
	s := &state.Snapshot{Settings: &state.Settings{Self: h.id, Nodes: []state.NodeSettings{{Name: nodeName(victim.ID), ID: victim.ID}}}}
	s.Self, s.Peers = model.Member{ID: h.id, Generation: 1}, []membership.PeerStatus{o.absent}
	s.Pending = h.machine.Pending()
	if o.view.Has(h.id) {
		s.View, s.Acting, s.ActingUntil = o.view, true, time.Since(o.began)+time.Second
	}
	for _, other := range o.hosts {
		if other != h && o.view.Has(other.id) {
			s.Peers = append(s.Peers, membership.PeerStatus{ID: other.id, Generation: 1, View: o.view, Pending: other.machine.Pending()})
		}
	}
	return s
}

func (o *outage) pass(d time.Duration) {
	for range d / simStep {
		time.Sleep(simStep)
		for _, h := range o.hosts {
			synctest.Wait()
			if o.view.Has(h.id) {
				o.step(h)
			}
		}
	}
	synctest.Wait()
}

func (o *outage) step(h *outageHost) {
	now := time.Since(o.began)
	h.machine.Observe(now, &o.snapshot(h).Status)
	agent := &v1alpha1.AgentStatus{NodeID: int32(h.id), Generation: 1}
	agent.CanFence, agent.Fencings, agent.Confirmations = h.Report()
	h.machine.Report(&autonomy.Report{Serial: uint64(now), Agent: agent})
	for _, from := range o.hosts {
		if m, found := h.inbox[from.id]; found && !o.late(h.id) {
			delete(h.inbox, from.id)
			h.machine.Receive(now, from.id, &m)
		}
	}
	h.machine.Tick(now)
	out := h.machine.Ready()
	if out.Save != nil {
		h.disk = out.Save
	}
	for _, e := range out.Send {
		if e.To != victim.ID {
			o.hosts[e.To-1].inbox[h.id] = e.Message
		}
	}
	h.pass(o.t.Context())
}

// fencedOnce checks that the power was cut exactly once, and that every member has the proof.
func (o *outage) fencedOnce() error {
	var errs []error
	if len(o.cuts) != 1 {
		errs = append(errs, fmt.Errorf("the power was cut %d times", len(o.cuts)))
	}
	for _, m := range o.view.Members {
		if fenced, _, err := o.hosts[m.ID-1].Proofs(o.t.Context()); err != nil || !fenced[victim] {
			errs = append(errs, errors.Join(fmt.Errorf("node %d has no proof", m.ID), err))
		}
	}
	return errors.Join(errs...)
}

// journaledProofs returns the proofs that the manager will find in a host's journal, one for each Event.
func (o *outage) journaledProofs(id model.NodeID) []*v1alpha1.NodeFencing {
	var proofs []*v1alpha1.NodeFencing
	for _, e := range o.hosts[id-1].machine.Journal() {
		if e.Fencing != nil && e.Name == nodeName(victim.ID) && len(e.Events) > 0 {
			proofs = append(proofs, e.Fencing.Proof)
		}
	}
	return proofs
}

// twoFencers gives two members the device at the same moment, as after a cold start. Each believes that it alone can fence.
func twoFencers(o *outage) error {
	o.pass(time.Second)
	o.equip(2)
	o.equip(3)
	o.pass(2 * time.Second)
	return o.fencedOnce()
}

// fencerDies lets the coordinator fence and then die for good. The other agents restart, and could fence too.
func fencerDies(o *outage) error {
	o.equip(1)
	o.pass(2 * time.Second)
	o.install(9, 2, 3)
	for _, h := range o.hosts[1:] {
		o.start(h, h.cfg.Path)
		o.equip(h.id)
	}
	o.pass(2 * time.Second)
	if proofs := o.journaledProofs(3); len(proofs) != 1 || proofs[0].By != "n1" || proofs[0].Proof != v1alpha1.ProofPowerFenced {
		return fmt.Errorf("the journal has the proofs %+v", proofs)
	}
	return o.fencedOnce()
}

func TestFencingInSession(t *testing.T) {
	for name, scenario := range map[string]func(*outage) error{"two fencers": twoFencers, "the fencer dies": fencerDies} {
		t.Run(name, func(t *testing.T) {
			simulateOutage(t, outageObjects(2), func(o *outage) {
				if err := scenario(o); err != nil {
					o.t.Error(err)
				}
			})
		})
	}
}

// The members get the device at random moments, messages are late, and the view changes.
func TestFencingInSessionStorm(t *testing.T) {
	for seed := range uint64(12) {
		rng := rand.New(rand.NewPCG(seed, 1))
		simulateOutage(t, outageObjects(2), func(o *outage) {
			o.pass(time.Second)
			o.late = func(model.NodeID) bool { return rng.IntN(3) == 0 }
			for i, at := range rng.Perm(3) {
				o.equip(model.NodeID(at + 1))
				if rng.IntN(3) == 0 {
					o.install(uint64(9+i), 1, 2, 3)
				}
				o.pass(time.Duration(rng.IntN(8)) * simStep)
			}
			o.late = func(model.NodeID) bool { return false }
			o.pass(2 * time.Second)
			if err := o.fencedOnce(); err != nil {
				o.t.Errorf("seed %d: %v", seed, err)
			}
		})
	}
}

func TestClaimEndsWhenTheNodeReturns(t *testing.T) {
	simulateOutage(t, outageObjects(2), func(o *outage) {
		o.pass(time.Second)
		o.late = func(id model.NodeID) bool { return id == 3 }
		o.equip(2)
		o.pass(time.Second)
		if _, fencings, _ := o.hosts[1].Report(); len(fencings) != 1 {
			o.t.Errorf("want one claim, got %+v", fencings)
		}
		o.absent.Generation, o.absent.Silent = 2, false
		o.late = func(model.NodeID) bool { return false }
		o.pass(time.Second)
		if _, fencings, _ := o.hosts[1].Report(); len(o.cuts)+len(fencings) > 0 {
			o.t.Errorf("the power was cut %d times; records: %+v", len(o.cuts), fencings)
		}
	})
}

func TestConfirmationInSession(t *testing.T) {
	simulateOutage(t, outageObjects(2), func(o *outage) {
		o.pass(time.Second)
		if _, err := o.hosts[2].Confirm(o.t.Context(), localapi.Caller{User: "root"}, &ConfirmOff{Node: "n4", Reason: "unplugged"}); err != nil {
			o.t.Fatal(err)
		}
		o.pass(time.Second)
		o.install(9, 1, 2)
		o.equip(1)
		o.pass(time.Second)
		if _, confirmed, err := o.hosts[0].Proofs(o.t.Context()); err != nil || !confirmed[victim] || len(o.cuts) > 0 {
			o.t.Errorf("confirmed %v, %v; the power was cut %d times", confirmed, err, len(o.cuts))
		}
		if proofs := o.journaledProofs(1); len(proofs) != 1 || proofs[0].By != "root on n3" {
			o.t.Errorf("the journal has the proofs %+v", proofs)
		}
	})
}

// A released agent refuses a journal with entries about fencing.
func TestNoFencingEntriesAtLevel1(t *testing.T) {
	simulateOutage(t, outageObjects(1), func(o *outage) {
		o.equip(1)
		o.pass(2 * time.Second)
		journal := o.hosts[0].machine.Journal()
		if len(journal) == 0 || len(o.cuts) > 0 || slices.ContainsFunc(journal, func(e replica.Entry) bool { return e.Fencing != nil }) {
			o.t.Errorf("the power was cut %d times; journal: %+v", len(o.cuts), journal)
		}
	})
}

// Nobody fences a node that left cleanly, so no group may wait for that.
func TestDepartedNodeIsNoUnprovenOwner(t *testing.T) {
	for left, want := range map[bool]int{false: 1, true: 0} {
		objects := outageObjects(2)
		objects.Groups[0].Status.Assignment = nil
		simulateOutage(t, objects, func(o *outage) {
			o.absent.Left = left
			o.pass(time.Second)
			if a := o.hosts[0].machine.Objects().Groups[0].Status.Assignment; a == nil || len(a.Unproven) != want {
				o.t.Errorf("left %t: the assignment is %+v", left, a)
			}
		})
	}
}
