package promotion

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion/roles"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/quorum"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// node is a host with a Service and a fake database. bed.mu guards the fields that change.
type node struct {
	bed     *bed
	id      model.NodeID
	name    string
	dir     string
	service *Service
	stop    context.CancelFunc

	role            v1alpha1.InstanceRole
	hasData, holds  bool
	goal            resourcetype.Goal
	served          int
	promoteHangsFor time.Duration
	// objects is the agent's API cache, or nil.
	objects *apicache.Reader
	// stall is called on the worker's goroutine before each call of the type; it may be nil.
	stall func()
	// other replaces the node as the resource type; it may be nil.
	other resourcetype.Promotable
	// secretsHang makes the Secrets uncached, and the API server silent.
	secretsHang bool
}

// bed is a cluster of two nodes and a witness.
type bed struct {
	t     *testing.T
	mu    sync.Mutex
	nodes []*node
	view  *membership.View
	// drop is how many of the next messages are lost.
	drop int
}

var (
	database = resourcetype.Identity{UID: "uid-db", Namespace: "demo", Name: "db"}
	group    = resourcetype.Identity{UID: "uid-group", Namespace: "demo", Name: "db"}
)

func inBed(t *testing.T, test func(b *bed, first, second *node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &bed{t: t}
		for i, name := range []string{"a", "b"} {
			b.nodes = append(b.nodes, &node{bed: b, id: model.NodeID(i + 1), name: name, dir: t.TempDir(), role: v1alpha1.RoleStopped})
		}
		b.form(b.nodes...)
		for _, n := range b.nodes {
			n.start()
			n.configure(database, true)
		}
		defer func() {
			for _, n := range b.nodes {
				n.stop()
			}
			time.Sleep(time.Minute)
		}()
		time.Sleep(time.Second)
		test(b, b.nodes[0], b.nodes[1])
	})
}

func (b *bed) locked(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
}

func (b *bed) form(nodes ...*node) {
	view := &membership.View{ID: model.ViewID{Number: 2, Coordinator: nodes[0].id}}
	for _, n := range nodes {
		view.Members = append(view.Members, model.Member{ID: n.id, Generation: 1})
	}
	b.locked(func() {
		if b.view != nil {
			view.ID.Number = b.view.ID.Number + 1
		}
		b.view = view
	})
	for _, n := range nodes {
		if n.service != nil {
			n.service.MembershipChanged()
		}
	}
}

func (n *node) snapshot() *state.Snapshot {
	s := &state.Snapshot{Settings: &state.Settings{
		Networks: []state.NetworkSettings{{Name: "lan"}, {Name: "private", Heartbeats: true}},
		Nodes: []state.NodeSettings{
			{Name: "a", ID: 1, Addresses: map[string]string{"lan": "192.0.2.1", "private": "198.51.100.1"}},
			{Name: "b", ID: 2, Addresses: map[string]string{"lan": "192.0.2.2", "private": "198.51.100.2"}},
		},
	}}
	s.Self, s.Acting, s.Committed = model.Member{ID: n.id, Generation: 1}, true, &quorum.Record{Number: 1, Voters: []model.NodeID{1, 2}, Witness: 1}
	n.bed.locked(func() { s.View = n.bed.view })
	return s
}

// start starts the node's agent.
func (n *node) start() {
	boot, b := time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC), n.bed
	service := New(Config{
		Log: logr.Discard(), NodeName: n.name, Cluster: "prod", StateDir: filepath.Join(n.dir, "state"), RunDir: filepath.Join(n.dir, "run"),
		Now: func() time.Duration { return time.Since(boot) }, Snapshot: n.snapshot, OnChange: func() {},
		Objects: n.reader, Type: n.kind, Variables: n.variables,
		Holds: func(groupUID, _ string) (holds bool) {
			b.locked(func() { holds = n.holds && groupUID == group.UID })
			return holds
		},
		Send: func(to model.NodeID, key string, data []byte) {
			b.locked(func() {
				if b.drop--; b.drop < 0 && b.nodes[to-1].service != nil {
					go b.nodes[to-1].service.Receive(n.id, key, data)
				}
			})
		},
	})
	ctx, stop := context.WithCancel(context.Background())
	b.locked(func() { n.service, n.stop = service, stop })
	go service.Run(ctx)
}

func (n *node) reader() (objects *apicache.Reader, current bool) {
	n.bed.locked(func() { objects = n.objects })
	return objects, objects != nil
}

func (n *node) kind(string, json.RawMessage) resourcetype.Promotable {
	var stall func()
	var other resourcetype.Promotable
	n.bed.locked(func() { stall, other = n.stall, n.other })
	if stall != nil {
		stall()
	}
	if other != nil {
		return other
	}
	return n
}

func (n *node) variables(ctx context.Context, _ string, _ json.RawMessage) (map[string]string, error) {
	var hang bool
	n.bed.locked(func() { hang = n.secretsHang })
	if !hang {
		return map[string]string{}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	<-ctx.Done()
	return nil, ctx.Err()
}

func (n *node) configure(id resourcetype.Identity, exists bool) {
	d := &desired{Resource: id, Group: group, Spec: json.RawMessage("{}"), Config: roles.Config{Peers: []string{"a", "b"}, Run: true}}
	n.service.post(id.UID, func(w *worker) {
		if w.configure(d); !exists {
			w.withdraw(true, false)
		}
	})
}

func (n *node) instance() *resourcetype.Instance {
	return &resourcetype.Instance{Resource: database, Group: group, Spec: json.RawMessage("{}"), Epoch: 1, PendingTimeout: time.Minute}
}

func (n *node) promote(ctx context.Context) error {
	n.bed.locked(func() { n.holds = true })
	err := n.service.Promote(ctx, n.instance())
	time.Sleep(3 * time.Second)
	return err
}

func (n *node) want(role v1alpha1.InstanceRole, inSync bool) {
	n.bed.t.Helper()
	if report := n.service.Report(); len(report) != 1 || report[0].Role != role || report[0].InSync != inSync {
		n.bed.t.Fatalf("%s reports %+v; want %s and inSync=%v", n.name, report, role, inSync)
	}
}

func (n *node) Promotes(json.RawMessage) bool { return true }

func (n *node) Reconcile(_ context.Context, _ *resourcetype.Instance, goal resourcetype.Goal) (resourcetype.InstanceState, error) {
	n.bed.mu.Lock()
	defer n.bed.mu.Unlock()
	n.goal, n.hasData = goal, n.hasData || goal.Primary != "" && goal.Primary != n.name
	if !goal.Promoted && n.hasData {
		n.role = v1alpha1.RoleReplica
	}
	found := resourcetype.InstanceState{
		Role: n.role, Ready: n.hasData, Empty: !n.hasData, Guarantee: resourcetype.GuaranteeSynchronous, Replicas: map[string]resourcetype.ReplicaState{},
	}
	for _, peer := range goal.Peers {
		if found.Replicas[peer.Name] = resourcetype.ReplicaNear; peer.Required {
			found.Replicas[peer.Name] = resourcetype.ReplicaInSync
		}
	}
	return found, nil
}

func (n *node) become(role v1alpha1.InstanceRole) error {
	n.bed.locked(func() { n.role, n.hasData = role, true })
	return nil
}

func (n *node) Promote(context.Context, *resourcetype.Instance, resourcetype.Goal) error {
	time.Sleep(n.promoteHangsFor)
	return n.become(v1alpha1.RolePrimary)
}

func (n *node) Demote(context.Context, *resourcetype.Instance, resourcetype.Goal) error {
	return n.become(v1alpha1.RoleReplica)
}

func (n *node) StopInstance(context.Context, *resourcetype.Instance, resourcetype.Goal) error {
	return n.become(v1alpha1.RoleStopped)
}

func (n *node) Serve(_ context.Context, _ *resourcetype.Instance, _ resourcetype.Goal, from string, request []byte) ([]byte, error) {
	n.bed.locked(func() { n.served++ })
	if time.Sleep(5 * time.Second); len(request) == 0 {
		return nil, errors.New("empty request")
	}
	return []byte(from + " said " + string(request)), nil
}
