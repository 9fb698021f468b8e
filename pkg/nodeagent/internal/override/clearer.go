package override

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// clearLimit is how long one act may take.
	clearLimit = 30 * time.Second
	// clearPoll is how often requests are looked for beside the news of the API server.
	clearPoll = 10 * time.Second
	// maxClearings are reported.
	maxClearings = 64
)

// ClearForeign is an operator's confirmation that the owner of foreign keys on a disk is gone.
type ClearForeign struct {
	// Resource is NAMESPACE/NAME of a disk.
	Resource string `json:"resource"`
	// Keys are all foreign keys on the disk, with commas between them.
	Keys string `json:"keys"`
	// Reason says how that is known. It is needed.
	Reason string `json:"reason"`
}

// API is the agent's connection to the API server.
type API interface {
	// Reader returns the cache, or nil before it was first filled.
	Reader() *apicache.Reader
	Reachable() bool
}

// ClearerConfig configures a Clearer.
type ClearerConfig struct {
	Log               logr.Logger
	NodeName, Cluster string
	Now               func() time.Time
	Snapshot          func() *state.Snapshot
	API               API
	Types             *resourcetype.Registry
	// OnChange is called when Report has changed.
	OnChange func()
}

// Clearer removes foreign reservation keys from disks when an operator requests it, through the API or on this host.
type Clearer struct {
	cfg  ClearerConfig
	wake chan struct{}
	// act is held while a request is carried out.
	act sync.Mutex

	mu sync.Mutex
	// done are the latest outcomes, by the resource's UID, until the API has recorded them.
	done map[string]v1alpha1.AgentClearing
}

// NewClearer returns a clearer.
func NewClearer(cfg ClearerConfig) *Clearer {
	return &Clearer{cfg: cfg, wake: make(chan struct{}, 1), done: map[string]v1alpha1.AgentClearing{}}
}

// ObjectChanged takes each changed object of the API cache. nil stands for all objects.
func (c *Clearer) ObjectChanged(obj kube.Object) {
	if r, ok := obj.(*v1alpha1.Resource); obj != nil && (!ok || r.Status.ForeignReservation == nil) {
		return
	}
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// Run carries out the requests that the API addresses to this node, until ctx ends.
func (c *Clearer) Run(ctx context.Context) {
	ticker := tick.NewTicker(clearPoll)
	defer ticker.Stop()
	for {
		if err := c.pass(ctx); err != nil && ctx.Err() == nil {
			c.cfg.Log.Info("Failed to check for requests to clear foreign reservations; retrying", "reason", err.Error())
		}
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
		case <-ticker.C:
		}
	}
}

func (c *Clearer) pass(ctx context.Context) error {
	w := c.cfg.API.Reader()
	if w == nil {
		return nil
	}
	resources, err := w.AllResources()
	if err != nil {
		return err
	}
	c.forget(resources)
	for _, r := range resources {
		f := r.Status.ForeignReservation
		if f == nil || f.Node != c.cfg.NodeName || f.State != v1alpha1.ClearingRequested || c.has(r, f.Number) {
			continue
		}
		keys, err := reservation.ParseKeys(strings.Join(f.Keys, ","), snapshot.MaxForeignKeys)
		done := v1alpha1.AgentClearing{Number: f.Number, Keys: f.Keys, By: f.By, Reason: f.Reason}
		if err != nil {
			c.record(r, done, "", err)
			continue
		}
		c.carryOut(ctx, w, r, keys, done)
	}
	return nil
}

func (c *Clearer) has(r *v1alpha1.Resource, number int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, found := c.done[r.Identity()]
	return found && d.Number == number
}

// forget drops what the API has recorded, and what is about resources that are gone.
func (c *Clearer) forget(resources []*v1alpha1.Resource) {
	c.mu.Lock()
	defer c.mu.Unlock()
	waits := map[string]bool{}
	for _, r := range resources {
		d, found := c.done[r.Identity()]
		f := r.Status.ForeignReservation
		waits[r.Identity()] = found && (f == nil || f.State == v1alpha1.ClearingRequested || f.Number < d.Number || f.Time == nil || f.Time.Time.Before(d.Time.Time))
	}
	maps.DeleteFunc(c.done, func(uid string, _ v1alpha1.AgentClearing) bool { return !waits[uid] })
}

// Clear carries out a request from the agent's local socket.
func (c *Clearer) Clear(ctx context.Context, caller localapi.Caller, request *ClearForeign) (*v1alpha1.AgentClearing, error) {
	namespace, name, ok := strings.Cut(request.Resource, "/")
	keys, err := reservation.ParseKeys(request.Keys, snapshot.MaxForeignKeys)
	reason := strings.TrimSpace(request.Reason)
	switch {
	case !ok || namespace == "" || name == "":
		return nil, localapi.Invalid("resource: %q is not NAMESPACE/NAME of a disk's Resource", request.Resource)
	case err != nil:
		return nil, localapi.Invalid("keys: %v", err)
	case reason == "" || len(reason) > state.MaxProblemText:
		return nil, localapi.Invalid("reason: state how you know that the owner of the keys is gone, in 1 to %d bytes", state.MaxProblemText)
	}
	w := c.cfg.API.Reader()
	if w == nil || !c.cfg.API.Reachable() {
		return nil, localapi.Refused("the API server is unreachable, so this host cannot check whether the disk is online elsewhere")
	}
	r, err := w.Resource(kube.Key{Namespace: namespace, Name: name})
	switch {
	case err != nil:
		return nil, err
	case r == nil:
		return nil, localapi.Invalid("resource: there is no Resource %s", request.Resource)
	}
	done := c.carryOut(ctx, w, r, keys, v1alpha1.AgentClearing{
		Keys: strings.Split(reservation.FormatKeys(keys), ","), By: state.Truncate(caller.User+" on "+c.cfg.NodeName, state.MaxProblemObject), Reason: reason,
	})
	if done.State != v1alpha1.ClearingCleared {
		return nil, localapi.Refused("%s", done.Message)
	}
	return &done, nil
}

// carryOut does one act and keeps how it ended.
func (c *Clearer) carryOut(ctx context.Context, w *apicache.Reader, r *v1alpha1.Resource, keys []reservation.Key, act v1alpha1.AgentClearing) v1alpha1.AgentClearing {
	c.act.Lock()
	defer c.act.Unlock()
	ctx, cancel := context.WithTimeout(ctx, clearLimit)
	defer cancel()
	c.cfg.Log.Info("Removing foreign keys from a disk", "resource", nameOf(r), "keys", act.Keys, "by", act.By, "reason", act.Reason)
	removed, err := c.clear(ctx, w, r, keys)
	message := "none of the keys was on the disk"
	if len(removed) > 0 {
		message = "removed " + reservation.FormatKeys(removed)
	}
	return c.record(r, act, message, err)
}

func nameOf(r *v1alpha1.Resource) string { return r.Namespace + "/" + r.Name }

func (c *Clearer) record(r *v1alpha1.Resource, act v1alpha1.AgentClearing, message string, err error) v1alpha1.AgentClearing {
	now := metav1.NewMicroTime(c.cfg.Now().Truncate(time.Microsecond))
	act.UID, act.Namespace, act.Name, act.Time = r.Identity(), r.Namespace, r.Name, &now
	act.State, act.Message = v1alpha1.ClearingCleared, message
	if err != nil {
		act.State, act.Message = v1alpha1.ClearingFailed, state.Truncate(err.Error(), state.MaxProblemText)
	}
	c.cfg.Log.Info("Finished clearing a foreign reservation: "+string(act.State), "resource", nameOf(r), "message", act.Message)
	c.mu.Lock()
	c.done[act.UID] = act
	if len(c.done) > maxClearings {
		oldest := slices.MinFunc(slices.Collect(maps.Values(c.done)), func(a, b v1alpha1.AgentClearing) int { return a.Time.Compare(b.Time.Time) })
		delete(c.done, oldest.UID)
	}
	c.mu.Unlock()
	c.cfg.OnChange()
	return act
}

// clear looks once more whether it may be done, as things are known here, and does it.
func (c *Clearer) clear(ctx context.Context, w *apicache.Reader, r *v1alpha1.Resource, keys []reservation.Key) ([]reservation.Key, error) {
	s := c.cfg.Snapshot()
	if err := mayClear(s); err != nil {
		return nil, err
	}
	objects, err := c.objects(w)
	if err != nil {
		return nil, err
	}
	if _, refusal := snapshot.ForeignClearer(objects, r, c.cfg.NodeName); refusal != "" {
		return nil, errors.New(refusal)
	}
	t, err := c.cfg.Types.Get(string(r.Spec.Type))
	if err != nil {
		return nil, err
	}
	disk, ok := t.(resourcetype.ForeignClearer)
	if !ok {
		return nil, fmt.Errorf("a resource of type %s has no reservation", r.Spec.Type)
	}
	spec, err := json.Marshal(r.Spec)
	if err != nil {
		return nil, fmt.Errorf("encoding the spec of %s: %w", nameOf(r), err)
	}
	inst := &resourcetype.Instance{
		Type: string(r.Spec.Type), Resource: resourcetype.Identity{UID: r.Identity(), Namespace: r.Namespace, Name: r.Name},
		Cluster: c.cfg.Cluster, ClusterID: s.Settings.ClusterID, NodeName: c.cfg.NodeName, Node: s.Self.ID, Generation: s.Self.Generation,
		Spec: spec, Log: c.cfg.Log, MayAct: func() error { return mayClear(c.cfg.Snapshot()) },
	}
	return disk.ClearForeign(ctx, inst, keys)
}

func mayClear(s *state.Snapshot) error {
	if s.Settings == nil || !s.Acting {
		return errors.New("this host has no quorum (see quorate-agent quorum status)")
	}
	return nil
}

// objects is the cluster as this agent knows it.
func (c *Clearer) objects(w *apicache.Reader) (*snapshot.Objects, error) {
	nodes, err := w.Nodes()
	if err != nil {
		return nil, err
	}
	o := &snapshot.Objects{Name: c.cfg.Cluster, Fresh: true}
	o.Nodes = slices.DeleteFunc(nodes, func(n *v1alpha1.Node) bool { return n.Spec.ClusterName != c.cfg.Cluster })
	if o.Cluster, err = w.Cluster(c.cfg.Cluster); err != nil {
		return nil, err
	}
	if o.Groups, err = w.Groups(c.cfg.Cluster); err != nil {
		return nil, err
	}
	o.Resources, err = w.AllResources()
	return o, err
}

// Report returns the clearer's part of status.agent.
func (c *Clearer) Report() []v1alpha1.AgentClearing {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := slices.Collect(maps.Values(c.done))
	sort.Slice(list, func(i, j int) bool { return list[i].UID < list[j].UID })
	return list
}
