package enrol

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Membership is the part of the membership loop that enrolment controls.
type Membership interface {
	Snapshot() *state.Snapshot
	Begin(ctx context.Context, s *state.Settings, seed membership.Persistent) error
	Reconfigure(ctx context.Context, s *state.Settings) error
	Form(ctx context.Context, members []model.NodeID) error
	Reset(ctx context.Context, seed membership.Persistent) error
	Leave(ctx context.Context) error
}

// Workloads is the group reconciler. Its methods are called from within Sync, on the reconciler's own goroutine.
type Workloads interface {
	// Invalidate queues all groups again after a failed read.
	Invalidate(cause error)
	// Fence stops all groups, and reports whether nothing is left.
	Fence(ctx context.Context, selfFence time.Duration) bool
	// Idle reports whether nothing runs on this node, and nothing may start.
	Idle() bool
	// Reset forgets the current generation.
	Reset()
}

// Files is the state directory. See state.Files.
type Files interface {
	LoadPersistent() (*membership.Persistent, error)
	SaveSettings(s *state.Settings) error
	StatePath(name string) string
}

// Config configures an Enroller.
type Config struct {
	Log logr.Logger
	// Now returns the time since boot.
	Now               func() time.Duration
	NodeName, Cluster string
	Files             Files
	// Stored are the settings from the state directory, or nil.
	Stored     *state.Settings
	Problems   *state.Problems
	Membership Membership
	Workloads  Workloads
	// HasBalancers reports whether the API has any load balancer. nil means none.
	HasBalancers func() bool
}

// Enroller keeps the settings in step with the API, and brings the node into its cluster.
type Enroller struct {
	cfg Config

	mu sync.Mutex
	// settings are those in use, or nil.
	settings *state.Settings

	// The rest belongs to the goroutine that calls Sync.
	// orphaned are stored settings whose membership state is missing, until the node has enrolled again; nil otherwise.
	orphaned *state.Settings
	// keys are the heartbeat keys in use.
	keys   [][]byte
	ring   keyring
	keyRef v1alpha1.SecretReference
	// keysAt is when they were last read, keysTried when that was last attempted.
	keysAt, keysTried time.Duration
	witnessSecret     witnessSecret
	// left says that the node has begun to leave because its Node is being deleted. It then applies no assignment.
	left bool
	// said is the last reason logged by logWaiting.
	said string
	// again is the delay that the current Sync will return.
	again time.Duration
}

// New returns an enroller that starts from the stored settings. If the membership state is missing, it withholds them: the node
// would count its generations and views from zero again, so it must first learn from the API which numbers it has used (R16).
func New(cfg Config) *Enroller {
	e := &Enroller{cfg: cfg, settings: cfg.Stored}
	if cfg.Stored == nil {
		return e
	}
	if p, err := cfg.Files.LoadPersistent(); p == nil && err == nil { // membership reports an error itself
		e.settings, e.orphaned = nil, cfg.Stored
		why := cfg.Files.StatePath(state.MembershipFile) + " is missing, so the node rejoins only when it reaches the API server; " +
			"do not restore the file from a backup"
		cfg.Problems.SetOne(state.ProblemSettings, "", why)
		e.logWaiting(why)
	}
	return e
}

// Sync applies changes of the API objects to the settings. usable is false if the node must ignore the API's assignments, because
// the API describes another cluster or does not know this node. again is when to call Sync at the latest, or 0 for no limit.
func (e *Enroller) Sync(ctx context.Context, w *apicache.Reader) (usable bool, again time.Duration) {
	e.again = 0
	usable = e.sync(ctx, w)
	return usable, e.again
}

func (e *Enroller) syncAgainIn(d time.Duration) {
	if e.again == 0 || d < e.again {
		e.again = d
	}
}

// Settings returns the settings in use, or nil before the node has enrolled. Any goroutine may call it.
func (e *Enroller) Settings() *state.Settings {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.settings
}

func (e *Enroller) set(s *state.Settings) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.settings = s
}

// logWaiting logs why the node is not enrolled, once for each reason.
func (e *Enroller) logWaiting(text string) {
	if text != e.said && text != "" {
		e.cfg.Log.Info("Not in the cluster: " + text)
	}
	e.said = text
}

func (e *Enroller) sync(ctx context.Context, w *apicache.Reader) bool {
	node, cluster, why, err := e.objects(w)
	if err != nil {
		e.cfg.Workloads.Invalidate(err)
		return false
	}
	if why != "" {
		e.logWaiting(why)
		e.leaveIfEvicted(ctx, w)
		e.syncAgainIn(time.Second)
		return false
	}
	before := e.Settings()
	known := cmp.Or(before, e.orphaned)
	if foreign := e.foreign(known, cluster); foreign != "" {
		e.cfg.Problems.SetOne(v1alpha1.ProblemWrongCluster, "", foreign)
		e.logWaiting(foreign)
		return false
	}
	e.cfg.Problems.SetOne(v1alpha1.ProblemWrongCluster, "", "")
	if !w.Describes(known) {
		e.logWaiting(fmt.Sprintf(manual.Commands("Cluster %s does not have this cluster's id %s; groups keep running (see kubectl quorate recover)"), cluster.Name, known.ClusterID))
		e.syncAgainIn(time.Second)
		return false
	}
	e.refreshKeys(ctx, w, cluster)
	if e.mustEnrolAgain(node) {
		if e.cfg.Membership.Snapshot().Keeping {
			// A Node that was deleted and made again is renumbered once the host has left; an API server that was restored without
			// its statuses must not stop a cluster that works (S8).
			e.cfg.Problems.SetOne(state.ProblemNodeID, "", fmt.Sprintf("the API assigns this node id %d; it keeps id %d while it has quorum", node.Status.ID, before.Self))
			e.syncAgainIn(time.Second)
			return !e.left
		}
		return e.renumber(ctx, node)
	}
	quorum, err := w.QuorumConfig(cluster.Name)
	if err != nil {
		e.cfg.Workloads.Invalidate(err)
		return false
	}
	nodes, err := w.Nodes()
	if err != nil {
		e.cfg.Workloads.Invalidate(err)
		return false
	}
	s := state.SettingsFrom(node, cluster, quorum, nodes, e.credentials(ctx, w, quorum, known))
	if known != nil {
		s.FunctionalLevel = max(s.FunctionalLevel, known.FunctionalLevel) // a restored backup can show a lower level
	}
	s.Balancers = e.cfg.HasBalancers != nil && e.cfg.HasBalancers()
	e.carryOver(s, before, known, nodes)
	if err := e.adopt(ctx, before, s, func() membership.Persistent { return e.seed(node, nodes, cluster) }); err != nil {
		e.cfg.Problems.SetOne(state.ProblemSettings, "", err.Error())
		e.logWaiting(err.Error())
		e.syncAgainIn(time.Second)
		return before != nil
	}
	e.cfg.Problems.SetOne(state.ProblemSettings, "", "")
	e.form(ctx, w, cluster)
	e.leaveIfDeleted(ctx, w, node)
	return e.Settings() != nil && !e.left
}

// carryOver keeps the earlier settings that an edit cannot safely change yet.
func (e *Enroller) carryOver(s, before, known *state.Settings, nodes []*v1alpha1.Node) {
	state.KeepVoters(s, before, e.cfg.Membership.Snapshot())
	state.KeepFencing(s, known, e.cfg.Membership.Snapshot())
	state.AgreeSelfFence(s, known, nodes)
	state.KeepWitnesses(s, before, e.cfg.Membership.Snapshot())
}

// objects returns the node and its cluster, or why there are none.
func (e *Enroller) objects(w *apicache.Reader) (*v1alpha1.Node, *v1alpha1.Cluster, string, error) {
	node, err := w.Node(e.cfg.NodeName)
	if err != nil {
		return nil, nil, "", err
	}
	cluster, err := w.Cluster(e.cfg.Cluster)
	if err != nil {
		return nil, nil, "", err
	}
	switch {
	case node == nil:
		return nil, nil, fmt.Sprintf("there is no Node %q", e.cfg.NodeName), nil
	case node.Spec.ClusterName != e.cfg.Cluster:
		why := fmt.Sprintf("Node %s belongs to Cluster %q, but this agent was started for %q", node.Name, node.Spec.ClusterName, e.cfg.Cluster)
		e.cfg.Problems.SetOne(v1alpha1.ProblemWrongCluster, "", why)
		return nil, nil, why, nil
	case cluster == nil:
		why := fmt.Sprintf("there is no Cluster %q", e.cfg.Cluster)
		e.cfg.Problems.SetOne(state.ProblemNoCluster, e.cfg.Cluster, why)
		return nil, nil, why, nil
	}
	e.cfg.Problems.SetOne(state.ProblemNoCluster, "", "")
	return node, cluster, "", nil
}

// foreign says why the API's cluster is not the one that this host belongs to; "" when it is.
func (e *Enroller) foreign(before *state.Settings, cluster *v1alpha1.Cluster) string {
	id := cluster.Status.ClusterID
	if before == nil || before.ClusterID == "" || id == "" || before.ClusterID == id {
		return ""
	}
	return fmt.Sprintf("this host belongs to the cluster with id %s, but Cluster %s has id %s; to make it join the other one, "+
		"stop the agent and remove its state directory", before.ClusterID, cluster.Name, id)
}

// refreshKeys reads the heartbeat keys again from time to time. Without an answer those that are known stay in force.
func (e *Enroller) refreshKeys(ctx context.Context, w *apicache.Reader, cluster *v1alpha1.Cluster) {
	ref := cluster.Spec.Heartbeat.KeySecretRef
	refresh := keyRefresh
	if rotating(e.cfg.Membership.Snapshot(), e.cfg.Now()) {
		refresh = keyHurry
		e.syncAgainIn(keyHurry)
	}
	if before := e.Settings(); e.ring.secret == nil && before != nil {
		e.ring.secret = before.Keys // what an agent before this one had in force
	}
	if e.keys != nil && ref == e.keyRef && e.cfg.Now() < max(e.keysAt+refresh, e.keysTried+keyRetry) {
		e.keys = e.ring.inForce(e.cfg.Now())
		return
	}
	e.syncAgainIn(refresh)
	e.keysTried = e.cfg.Now()
	keys, err := readKeys(ctx, w, ref)
	if err != nil {
		e.cfg.Log.Error(err, "Failed to read the heartbeat key")
		e.syncAgainIn(keyRetry)
		if before := e.Settings(); e.keys == nil && before != nil {
			e.keys = before.Keys
		}
		if e.keys == nil || !apicache.IsOutage(err) {
			p := apicache.SecretProblem(v1alpha1.ProblemNoKey, ref.Namespace+"/"+ref.Name, err)
			e.cfg.Problems.Set(p.Reason, []v1alpha1.AgentProblem{p})
		}
		return
	}
	e.cfg.Problems.SetOne(v1alpha1.ProblemNoKey, "", "")
	e.ring.take(keys, e.cfg.Now())
	e.keys, e.keyRef, e.keysAt = e.ring.inForce(e.cfg.Now()), ref, e.cfg.Now()
}

// adopt puts new settings into force: on disk first.
func (e *Enroller) adopt(ctx context.Context, before, s *state.Settings, seed func() membership.Persistent) error {
	if state.SettingsEqual(s, before) {
		return nil
	}
	if err := state.Validate(s); err != nil {
		if before == nil {
			e.logWaiting(err.Error()) // the ordinary course of a first formation
			return nil
		}
		return fmt.Errorf("the cluster's new settings are invalid, so the agent keeps the previous ones: %w", err)
	}
	if err := e.cfg.Files.SaveSettings(s); err != nil {
		return err
	}
	var err error
	if before == nil {
		err = e.cfg.Membership.Begin(ctx, s, seed())
	} else {
		err = e.cfg.Membership.Reconfigure(ctx, s)
	}
	if err != nil {
		return err
	}
	e.set(s)
	e.orphaned = nil
	e.logWaiting("")
	return nil
}

// seed is Seed, with what else is known of a node that has lost its membership state.
func (e *Enroller) seed(node *v1alpha1.Node, nodes []*v1alpha1.Node, cluster *v1alpha1.Cluster) membership.Persistent {
	seed := Seed(node, nodes)
	if e.orphaned == nil && seed.Generation == 0 {
		return seed // a new node
	}
	// This agent may already have replaced the node's last report, and with it the incarnation and the view. The manager's
	// records remain. Every new incarnation also began a generation.
	seed.Generation = max(seed.Generation, membership.LostDiskMargin)
	seed.Incarnation = max(seed.Incarnation, uint64(seed.Generation))
	if m := cluster.Status.Membership; m != nil {
		seed.HighestView = max(seed.HighestView, uint64(max(0, m.ViewID.Number))+membership.LostDiskMargin)
	}
	if e.orphaned != nil {
		seed.LongestHold = state.SilenceTimeout(e.orphaned) // its last grants were made under these settings (R2)
	}
	return seed
}

// Seed returns the counters with which a host that lost its disk restarts. They exceed what the API remembers of the node,
// and the views of all other nodes: one of those may just have lost its disk too, and raised the view number further than
// this node could report.
func Seed(node *v1alpha1.Node, others []*v1alpha1.Node) membership.Persistent {
	seed := membership.Persistent{Generation: model.Generation(max(0, node.Status.Generation))}
	if agent := node.Status.Agent; agent != nil {
		seed.Generation = max(seed.Generation, model.Generation(max(0, agent.Generation)))
		seed.Incarnation = uint64(max(0, agent.Incarnation))
	}
	for _, n := range append([]*v1alpha1.Node{node}, others...) {
		if agent := n.Status.Agent; agent != nil && agent.View != nil && n.Spec.ClusterName == node.Spec.ClusterName {
			seed.HighestView = max(seed.HighestView, uint64(max(0, agent.View.ID.Number)))
		}
	}
	if seed.Generation > 0 || seed.Incarnation > 0 {
		// The API may have missed the last of them.
		seed.Generation += membership.LostDiskMargin
		seed.Incarnation += membership.LostDiskMargin
		seed.HighestView += membership.LostDiskMargin
	}
	return seed
}

// form takes part in the first formation of the cluster, if this node is in it (rule R11).
func (e *Enroller) form(ctx context.Context, w *apicache.Reader, cluster *v1alpha1.Cluster) {
	s := e.cfg.Membership.Snapshot()
	if s.Settings == nil || s.Committed != nil || s.Tentative != nil || !forms(cluster, s) {
		return
	}
	// The cache may be late: the formation may be over, and then this node must not start another one.
	fresh, err := w.FreshCluster(ctx, cluster.Name)
	if err != nil {
		e.cfg.Workloads.Invalidate(err)
		return
	}
	if fresh == nil || !forms(fresh, s) {
		return
	}
	var members []model.NodeID
	for _, id := range fresh.Status.Formation.Members {
		members = append(members, model.NodeID(id))
	}
	err = e.cfg.Membership.Form(ctx, members)
	if errors.Is(err, membership.ErrHasRecord) {
		return // by a peer that was faster
	}
	if err != nil {
		e.cfg.Log.Error(err, "Failed to form the cluster on this node")
		return
	}
	e.cfg.Log.Info("Forming the cluster", "clusterID", fresh.Status.ClusterID, "members", members)
}

func forms(c *v1alpha1.Cluster, s *state.Snapshot) bool {
	f := c.Status.Formation
	return f != nil && !f.Completed && c.Status.ClusterID == s.Settings.ClusterID && slices.Contains(f.Members, int32(s.Self.ID))
}

// renumber begins again as another node, after the Node was deleted and made again: nothing that ran under the old id may go on.
func (e *Enroller) renumber(ctx context.Context, node *v1alpha1.Node) bool {
	before := e.Settings()
	e.cfg.Log.Info("The Node has a new id; stopping all groups and leaving the cluster under the old id", "old", before.Self, "new", node.Status.ID)
	if !e.cfg.Workloads.Fence(ctx, before.SelfFence) {
		e.syncAgainIn(time.Second)
		return false
	}
	seed := Seed(node, nil)
	now := e.cfg.Membership.Snapshot()
	seed.Generation, seed.Incarnation = max(seed.Generation, now.Self.Generation), max(seed.Incarnation, now.Incarnation)
	if err := e.cfg.Membership.Reset(ctx, seed); err != nil {
		e.cfg.Problems.SetOne(state.ProblemNodeID, "", err.Error())
		e.syncAgainIn(time.Second)
		return false
	}
	e.cfg.Workloads.Reset()
	e.set(nil)
	e.left = false
	e.syncAgainIn(time.Millisecond)
	return false
}
