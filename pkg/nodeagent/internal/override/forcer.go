package override

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/forcing"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// ForcingFile in the state directory has a forcingRecord.
	ForcingFile = "forcing.json"
	// forcingPoll is how often requests are looked for beside the news of the API server.
	forcingPoll = 5 * time.Second
)

// Quorum is the part of the membership loop that carries out quorum overrides.
type Quorum interface {
	Force(ctx context.Context) error
	Prevent(ctx context.Context, prevent bool) error
	AwaitDurable(ctx context.Context) error
}

// forcingRecord is the last request that this host began. It is written to disk first, so that no request is carried out
// twice.
type forcingRecord struct {
	v1alpha1.AgentForcing
	// Prevents says that the host was taken for dead by the act, and forms no quorum of its own since.
	Prevents bool `json:"prevents,omitempty"`
}

// ForcerConfig configures a Forcer.
type ForcerConfig struct {
	Log               logr.Logger
	NodeName, Cluster string
	// Path is the file that records the last request.
	Path     string
	Snapshot func() *state.Snapshot
	// Objects returns the API cache, or nil before it was first filled.
	Objects func() *apicache.Reader
	Quorum  Quorum
	// Now returns the API server's time.
	Now func() time.Time
	// OnChange is called when Report has changed.
	OnChange func()
}

// Forcer carries out the quorum overrides that an operator requests through the API server, each at most once.
type Forcer struct {
	cfg  ForcerConfig
	wake chan struct{}
	// unwritten is the request that was carried out but is not durable yet, or nil.
	unwritten *v1alpha1.QuorumForcing

	mu     sync.Mutex
	memory forcingRecord
}

// NewForcer returns a forcer.
func NewForcer(cfg ForcerConfig) *Forcer { return &Forcer{cfg: cfg, wake: make(chan struct{}, 1)} }

// ObjectChanged takes each changed object of the API cache. nil stands for all objects.
func (f *Forcer) ObjectChanged(obj kube.Object) {
	if _, ok := obj.(*v1alpha1.QuorumConfig); obj != nil && !ok {
		return
	}
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Run carries out requests until ctx ends. It returns at once if its record of earlier requests is unreadable.
func (f *Forcer) Run(ctx context.Context) {
	before, err := state.ReadJSON[forcingRecord](f.cfg.Path)
	if err != nil {
		f.cfg.Log.Error(err, "Failed to read the record of forced quorum; requests through the API server are ignored until you remove the file and restart the agent")
		return
	}
	if before != nil {
		f.mu.Lock()
		f.memory = *before
		f.mu.Unlock()
		f.cfg.OnChange()
	}
	ticker := tick.NewTicker(forcingPoll)
	defer ticker.Stop()
	for {
		if err := f.pass(ctx); err != nil && ctx.Err() == nil {
			f.cfg.Log.Info("Failed to process a request to force quorum; retrying", "reason", err.Error())
		}
		select {
		case <-ctx.Done():
			return
		case <-f.wake:
		case <-ticker.C:
		}
	}
}

func (f *Forcer) pass(ctx context.Context) error {
	if f.unwritten != nil {
		return f.finishForce(f.unwritten, f.cfg.Quorum.AwaitDurable(ctx))
	}
	w := f.cfg.Objects()
	if w == nil {
		return nil
	}
	q, err := w.QuorumConfig(f.cfg.Cluster)
	if err != nil {
		return err
	}
	nodes, err := w.Nodes()
	if err != nil {
		return err
	}
	if order, refusal := forcing.Obey(q, f.host(nodes)); order == forcing.Nothing && refusal == "" {
		return nil
	}
	// The cache may be late: the request may be over, and the cluster well again.
	if q, err = w.FreshQuorumConfig(ctx, f.cfg.Cluster); err != nil {
		return err
	}
	order, refusal := forcing.Obey(q, f.host(nodes))
	switch {
	case refusal != "":
		f.cfg.Log.Info("Refused to force quorum on this node", "reason", refusal)
		return f.remember(outcome(q.Status.Forcing.Token, errors.New(refusal)))
	case order == forcing.Prevent:
		return f.keepOut(ctx, q.Status.Forcing)
	case order == forcing.Force:
		return f.force(ctx, q.Status.Forcing)
	}
	return nil
}

// host is what forcing.Obey asks for. A node that an operator has deleted needs nobody's word any more that it is dead.
func (f *Forcer) host(nodes []*v1alpha1.Node) *forcing.Host {
	s := f.cfg.Snapshot()
	h := &forcing.Host{Name: f.cfg.NodeName, Done: f.done(), Acting: s.Acting, Heard: map[string]bool{}, Now: f.cfg.Now()}
	for _, n := range nodes {
		if n.Spec.ClusterName == f.cfg.Cluster && n.Name != f.cfg.NodeName && n.Status.ID != 0 {
			p, _ := s.Peer(model.NodeID(n.Status.ID))
			h.Heard[n.Name] = p.Heard && !p.Silent
		}
	}
	return h
}

func (f *Forcer) done() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.memory.Token
}

func (f *Forcer) force(ctx context.Context, act *v1alpha1.QuorumForcing) error {
	begun := outcome(act.Token, errors.New("the agent exited while forcing quorum: run quorate-agent quorum status on the host to see the result"))
	if err := state.WriteDurable(f.cfg.Path, begun); err != nil {
		return err // what is not on disk could be done twice
	}
	return f.finishForce(act, f.cfg.Quorum.Force(ctx))
}

// finishForce records the outcome. A pending write is no outcome: the force takes effect when the disk recovers, so the next pass
// waits again, without forcing twice.
func (f *Forcer) finishForce(act *v1alpha1.QuorumForcing, err error) error {
	if errors.Is(err, state.ErrNotDurable) {
		f.unwritten = act
		return err
	}
	f.unwritten = nil
	if err == nil {
		f.cfg.Log.Info("Quorum was forced on this node", "by", act.By, "reason", act.Reason, "without", act.Without)
	}
	return f.remember(outcome(act.Token, err))
}

// keepOut is for a host that was taken for dead, and lives.
func (f *Forcer) keepOut(ctx context.Context, act *v1alpha1.QuorumForcing) error {
	if err := f.cfg.Quorum.Prevent(ctx, true); err != nil {
		return err
	}
	f.cfg.Log.Info("Quorum was forced without this node; it forms no quorum until it has rejoined", "node", act.Node, "by", act.By, "reason", act.Reason)
	m := outcome(act.Token, nil)
	m.Prevents = true
	return f.remember(m)
}

// outcome is how an act has ended.
func outcome(token string, failure error) forcingRecord {
	m := forcingRecord{AgentForcing: v1alpha1.AgentForcing{Token: token, State: v1alpha1.ForcingForced}}
	if failure != nil {
		m.State, m.Message = v1alpha1.ForcingFailed, state.Truncate(failure.Error(), state.MaxProblemText)
	}
	return m
}

// remember has the API server told, too.
func (f *Forcer) remember(m forcingRecord) error {
	f.mu.Lock()
	f.memory = m
	f.mu.Unlock()
	f.cfg.OnChange()
	return state.WriteDurable(f.cfg.Path, m)
}

// Report returns the forcer's part of status.agent, or nil if this node was never asked to force quorum.
func (f *Forcer) Report() *v1alpha1.AgentForcing {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.memory.Token == "" || f.memory.Prevents {
		return nil
	}
	return new(f.memory.AgentForcing)
}
