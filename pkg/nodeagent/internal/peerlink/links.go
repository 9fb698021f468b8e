package peerlink

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/mesh"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// checkInterval is how soon after a change the links check whether they are needed.
	// A broken link is checked as often.
	checkInterval = 500 * time.Millisecond
	// idleInterval is for what changes without an event: the state of a connection, and the needs of some channels.
	idleInterval = 2 * time.Second
)

// Config configures Links.
type Config struct {
	Log      logr.Logger
	Snapshot func() *state.Snapshot
	// Source returns the node's current assignment source.
	Source func() *assignment.Source
	// Problems receives the connections that stay down.
	Problems *state.Problems
	// OnJournalMessage and OnBalancerMessage receive the messages of other nodes.
	OnJournalMessage  func(from model.NodeID, m *autonomy.Message)
	OnBalancerMessage func(from model.NodeID, balancer string, w *balance.Word)
}

// Links are this node's connections to the other agents.
type Links struct {
	cfg      Config
	current  atomic.Pointer[mesh.Mesh]
	channels map[string]ChannelConfig
	wake     chan struct{}
	pacer    *poll.Pacer

	listeners listeners
}

// New returns links that drop all messages until Run has connected them.
func New(cfg Config) *Links {
	return &Links{
		cfg: cfg, channels: map[string]ChannelConfig{}, wake: make(chan struct{}, 1), pacer: poll.NewPacer(checkInterval),
	}
}

// Inputs returns the changes that the mesh depends on.
func (l *Links) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{
		Membership: l.WakeUp, Host: l.pacer.Request, Object: func(kube.Object) { l.pacer.Request() },
	}
}

// WakeUp has Run check at once whether connections have become necessary. Call it also when the snapshot has changed. It never blocks.
func (l *Links) WakeUp() {
	if current := l.current.Load(); current != nil {
		current.WakeUp()
	}
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// meshKey identifies the node and cluster of a mesh. The zero value means that no mesh is needed.
type meshKey struct {
	self    model.NodeID
	cluster string
}

// Send sends a journal message without blocking. It drops what it cannot send; the journal repeats it.
func (l *Links) Send(to model.NodeID, m *autonomy.Message) {
	if current := l.current.Load(); current != nil {
		current.Send(to, m)
	}
}

// SendBalancerMessage is Send for a message about a load balancer.
func (l *Links) SendBalancerMessage(to model.NodeID, balancer string, w *balance.Word) {
	if current := l.current.Load(); current != nil {
		current.SendWord(to, balancer, w)
	}
}

// needed says for which node connections are needed now. A journal that there is has to be told of and written also where nothing more may
// be decided.
func (l *Links) needed() meshKey {
	s, o := l.cfg.Snapshot(), l.cfg.Source()
	if s.Settings == nil || s.Settings.Self == 0 {
		return meshKey{}
	}
	if len(s.Listening) > 0 && !slices.Contains(slices.Collect(maps.Values(s.Listening)), true) {
		return meshKey{} // a host without any of the node's addresses may be a clone, and would displace the real node's connections
	}
	forJournal := s.Settings.Autonomy || o.Pending || s.MembersPending() || relaysReports(s)
	if !forJournal && !s.Settings.Balancers && !l.channelNeeded() {
		return meshKey{}
	}
	return meshKey{self: s.Settings.Self, cluster: s.Settings.ClusterID}
}

// relaysReports reports whether some member lacks API access, and so sends its report to the reporter (R17).
func relaysReports(s *state.Snapshot) bool {
	cutOff := func(p membership.PeerStatus) bool { return s.View.Has(p.ID) && !p.ReachesAPI }
	return s.Reporter != 0 && (!s.ReachesAPI || slices.ContainsFunc(s.Peers, cutOff))
}

// Run maintains the connections until ctx ends.
func (l *Links) Run(ctx context.Context) {
	ticker := tick.NewTicker(idleInterval)
	defer ticker.Stop()
	for {
		if key := l.needed(); key != (meshKey{}) {
			l.keep(ctx, key)
			l.pacer.Request() // a mesh with another key may be needed
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-l.pacer.Ticks():
		case <-l.wake:
		}
	}
}

// keep runs a mesh until something else is needed.
func (l *Links) keep(ctx context.Context, key meshKey) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m := mesh.New(mesh.Config{
		Self: key.self, Cluster: key.cluster, Receive: l.cfg.OnJournalMessage, ReceiveWord: l.cfg.OnBalancerMessage, Log: l.cfg.Log,
		ReceiveData: l.receiveData, ReceiveStream: l.receiveStream,
		Listen: func() []netip.AddrPort { return meshAddresses(l.cfg.Snapshot().Settings, key.self) },
		Peers:  func() []mesh.Peer { return meshPeers(l.cfg.Snapshot().Settings) },
		Heard:  func(id model.NodeID, address netip.Addr) bool { return heard(l.cfg.Snapshot(), id, address) },
		Keys: func() [][]byte {
			if s := l.cfg.Snapshot().Settings; s != nil {
				return s.Keys
			}
			return nil
		},
	})
	go func() {
		defer cancel()
		ticker := tick.NewTicker(idleInterval)
		defer ticker.Stop()
		defer l.cfg.Problems.Set(v1alpha1.ProblemMeshBlocked, nil)
		down := downSince{}
		for l.needed() == key {
			l.cfg.Problems.Set(v1alpha1.ProblemMeshBlocked, down.problems(time.Now(), l.cfg.Snapshot(), m.Links()))
			if len(down) > 0 {
				l.pacer.Request()
			}
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			case <-l.pacer.Ticks():
			}
		}
	}()
	l.current.Store(m)
	defer l.current.Store(nil)
	if err := m.Run(ctx); err != nil {
		l.cfg.Log.Error(err, "Failed to connect to the other agents; decisions without the API server and the redistribution of "+
			"load-balanced addresses are unavailable")
	}
}

// heard reports whether heartbeats arrive on the network on which a peer has the address.
func heard(s *state.Snapshot, id model.NodeID, address netip.Addr) bool {
	if s.Settings == nil {
		return false
	}
	for _, n := range s.Settings.Nodes {
		if n.ID != id {
			continue
		}
		for i := range s.Links {
			if link := &s.Links[i]; link.Peer == id && link.Up && n.Addresses[link.Network] == address.String() {
				return true
			}
		}
	}
	return false
}

// meshPeers are the other nodes of the settings with where they listen.
func meshPeers(s *state.Settings) []mesh.Peer {
	if s == nil {
		return nil
	}
	var peers []mesh.Peer
	for _, n := range s.Nodes {
		if n.ID != s.Self {
			peers = append(peers, mesh.Peer{ID: n.ID, Addresses: meshAddresses(s, n.ID)})
		}
	}
	return peers
}

// meshAddresses are where a node listens: on each internal network, in the order of the Cluster.
func meshAddresses(s *state.Settings, id model.NodeID) []netip.AddrPort {
	if s == nil {
		return nil
	}
	var list []netip.AddrPort
	for _, n := range s.Nodes {
		if n.ID != id {
			continue
		}
		for _, network := range s.Networks {
			if address, err := netip.ParseAddr(n.Addresses[network.Name]); err == nil && network.Heartbeats {
				list = append(list, netip.AddrPortFrom(address, s.Port))
			}
		}
	}
	return list
}

// Linked reports for each peer whether messages pass in both directions. It returns nil while no connections are needed.
func (l *Links) Linked() map[model.NodeID]bool {
	current := l.current.Load()
	if current == nil {
		return nil
	}
	linked := map[model.NodeID]bool{}
	for _, link := range current.Links() {
		linked[link.Peer] = link.Connected && link.Heard
	}
	return linked
}
