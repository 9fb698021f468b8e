package netwatch

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/heartbeat"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/version"
)

const (
	// gatewayGrace is how long the gateways may be silent before that is a problem.
	gatewayGrace = timing.GatewayGrace
	// heardSlack is how old the word of the heartbeats may be.
	heardSlack = 2 * state.SnapshotInterval
)

// ReachConfig configures a ReachWatcher.
type ReachConfig struct {
	Log logr.Logger
	// Now returns the time since Boot, the wall-clock time at boot.
	Now      func() time.Duration
	Boot     time.Time
	Snapshot func() *state.Snapshot
	Settings func() *state.Settings
	State    *clusterstate.Store
	Problems *state.Problems
	// Instances returns the state of this host's replicas. It may be nil.
	Instances func() []v1alpha1.AgentInstance
	// Send queues a message on ReachChannel.
	Send func(to model.NodeID, network string, data []byte)
	// OnChange is called when a network's reachability has changed.
	OnChange func()
}

// ReachWatcher finds out whether clients can reach this host on each client network. It probes the gateways, and the
// other nodes if no gateway answers. A host that misses answers compares its results with those of its peers.
type ReachWatcher struct {
	cfg ReachConfig

	mu       sync.Mutex
	networks map[string]*reach
	outages  map[string]*outage
	// probes belong to Run.
	probes     map[string]*probe
	hasGateway atomic.Bool
}

// NewReachWatcher returns a watcher that knows no network yet.
func NewReachWatcher(cfg ReachConfig) *ReachWatcher {
	return &ReachWatcher{cfg: cfg, probes: map[string]*probe{}, outages: map[string]*outage{}}
}

// Run checks the networks every second, and at once when a link changes, until ctx ends.
func (w *ReachWatcher) Run(ctx context.Context) {
	host := newHostNetwork(ctx, w.cfg.Log)
	ticker := tick.NewTicker(reachInterval)
	defer ticker.Stop()
	defer w.keepProbes(nil)
	w.lookAtAll(host)
	for host.wait(ctx, ticker.C) {
		w.lookAtAll(host)
	}
}

func (w *ReachWatcher) lookAtAll(host *hostNetwork) {
	if err := host.look(time.Now()); err != nil {
		w.cfg.Log.V(1).Info("Failed to list the host's interfaces", "reason", err.Error())
		return
	}
	w.Check(host)
}

// Check probes each client network once. Run calls it; a simulation calls it instead of Run.
func (w *ReachWatcher) Check(host Network) {
	s := w.cfg.Settings()
	if s == nil {
		return
	}
	present := map[string]bool{}
	var problems []v1alpha1.AgentProblem
	for i := range s.Networks {
		n := &s.Networks[i]
		own, peers := addressesOn(s, n.Name)
		if !n.Clients || !own.IsValid() {
			continue
		}
		present[n.Name] = true
		r := w.take(n.Name, w.look(n, own, peers, host))
		if r.report.Question {
			w.askPeers(s, n.Name, r.report)
		}
		if r.looked-r.gatewayHeard >= gatewayGrace {
			problems = append(problems, v1alpha1.AgentProblem{
				Reason: problem.GatewayUnreachable, Object: n.Name,
				Message: fmt.Sprintf("no gateway of network %s answers this host: %v", n.Name, w.probes[n.Name].gateways),
			})
		}
	}
	w.cfg.Problems.Set(problem.GatewayUnreachable, problems)
	w.keepProbes(present)
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.networks, func(name string, _ *reach) bool { return !present[name] })
}

// keepProbes closes the probes of all other networks.
func (w *ReachWatcher) keepProbes(networks map[string]bool) {
	hasGateway := false
	for name, p := range w.probes {
		if !networks[name] {
			p.close()
			delete(w.probes, name)
		}
		hasGateway = hasGateway || len(p.gateways) > 0
	}
	w.hasGateway.Store(hasGateway)
}

// addressesOn are the address of this node on a network, and those of the others.
func addressesOn(s *state.Settings, network string) (own netip.Addr, peers []netip.Addr) {
	for _, n := range s.Nodes {
		address, err := netip.ParseAddr(n.Addresses[network])
		switch {
		case err != nil:
		case n.ID == s.Self:
			own = address
		default:
			peers = append(peers, address)
		}
	}
	return own, peers
}

func (w *ReachWatcher) look(n *state.NetworkSettings, own netip.Addr, peers []netip.Addr, host Network) probeResult {
	i, found := host.Interface(own)
	l := probeResult{noAddress: !found, carrier: found && i.Flags&net.FlagUp != 0 && i.Flags&net.FlagRunning != 0}
	if !l.carrier {
		return l
	}
	gateways := gatewaysOn(n, own, func() []netip.Addr { return host.Gateways(i.Index) })
	// A gateway may be this host, or one of its virtual IPs. It gets no answer from itself, and is no worse off for that.
	local := func(g netip.Addr) bool {
		_, isLocal := host.Interface(g)
		return isLocal
	}
	if slices.ContainsFunc(gateways, local) {
		gateways = nil
	}
	around := &neighbours{ifi: i, own: own, gateways: gateways, peers: peers}
	targets := around.next(nil)
	for _, t := range targets {
		l.asked = append(l.asked, t.String())
	}
	if l.unrouted = len(targets) > 0 && host.Unrouted(own, i.Index, targets); l.unrouted {
		return l // packets still arrive, but the host cannot answer them
	}
	if w.probes[n.Name] == nil {
		w.probes[n.Name] = &probe{}
	}
	p := w.probes[n.Name]
	answers, err := p.check(host, around, w.cfg.Now())
	if err != nil {
		w.cfg.Log.V(1).Info("Failed to probe the neighbours on a network", "network", n.Name, "reason", err.Error())
	}
	l.answers, l.heard = answers, len(answers) > 0 || w.heartbeats(n)
	if p.prober != nil {
		l.missed = around.missed(answers, func(ip netip.Addr) bool { return host.OnLink(i.Index, ip) })
		l.noGateway = overlap(gateways, l.missed)
	}
	return l
}

// heartbeats says whether any came on the network lately.
func (w *ReachWatcher) heartbeats(n *state.NetworkSettings) bool {
	s := w.cfg.Snapshot()
	if !n.Heartbeats || s.Settings == nil {
		return false
	}
	return slices.ContainsFunc(s.Links, func(l heartbeat.Link) bool {
		return l.Network == n.Name && l.LastHeard != 0 && w.cfg.Now()-l.LastHeard <= state.SilenceTimeout(s.Settings)+heardSlack
	})
}

// gatewaysOn are the routers of the network: those that the Cluster names, else those of this host's routes over its interface there.
func gatewaysOn(n *state.NetworkSettings, own netip.Addr, routed func() []netip.Addr) []netip.Addr {
	var all []netip.Addr
	add := func(ip netip.Addr) {
		if ip.IsValid() && ip != own && !slices.Contains(all, ip) {
			all = append(all, ip)
		}
	}
	for _, g := range n.Gateways {
		if ip, err := netip.ParseAddr(g); err == nil {
			add(ip)
		}
	}
	if len(n.Gateways) > 0 {
		return all
	}
	for _, g := range routed() {
		if slices.ContainsFunc(n.CIDRs, func(c string) bool { p, err := netip.ParsePrefix(c); return err == nil && p.Contains(g) }) {
			add(g)
		}
	}
	return all
}

func (w *ReachWatcher) take(network string, l probeResult) reach {
	w.mu.Lock()
	if w.networks == nil {
		w.networks = map[string]*reach{}
	}
	r := w.networks[network]
	if r == nil {
		r = &reach{reports: clusterstate.Received[reachMessage]{}}
		w.networks[network] = r
	}
	changed := r.look(w.cfg.Now(), l) || r.noAddress != l.noAddress
	r.noAddress = l.noAddress
	result := *r
	w.mu.Unlock()
	if changed {
		w.cfg.Log.Info("The reachability of a network changed", "network", network, "reach", result.state, "asked", l.asked)
		w.cfg.OnChange()
	}
	return result
}

// Annotate returns a copy of the interfaces with their reachability filled in.
func (w *ReachWatcher) Annotate(interfaces []v1alpha1.AgentInterface) []v1alpha1.AgentInterface {
	out := slices.Clone(interfaces)
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range out {
		if r := w.networks[out[i].Network]; r != nil {
			out[i].Reach, out[i].ReachSince = r.state, &metav1.Time{Time: w.cfg.Boot.Add(r.since).Truncate(time.Second)}
			// The list may be seconds old. With a stale interface, the host would look no worse than a peer that only hears nobody.
			if r.noAddress {
				out[i].Name, out[i].MTU = "", 0
			}
		}
	}
	return out
}

// Isolated implements monitor.Options.Isolated. It learns what other nodes reach from the mesh, or else from the API
// server. That knowledge outlasts the API server, which the first group to leave may take along.
//
// It fails only a group that policy would move. Any other keeps serving the clients in its own subnet.
func (w *ReachWatcher) Isolated(network string, group resourcetype.Identity) error {
	key := model.GroupKey{Namespace: group.Namespace, Name: group.Name}
	w.mu.Lock()
	w.noteAffected(network, w.networks[network], key)
	var r *reach
	if known := w.networks[network]; known != nil && known.state == v1alpha1.NetworkIsolated {
		r = new(*known)
		r.reports = maps.Clone(r.reports)
	}
	w.mu.Unlock()
	if r == nil {
		return nil
	}
	others, err := w.others(network, r)
	if err == nil && isolatedFrom(network, r, w.cfg.Now(), others) != nil {
		others, err = w.successor(network, r, key, others)
	}
	if err != nil {
		w.cfg.Log.V(1).Info("Failed to find out whether another node could serve the group", "network", network, "reason", err.Error())
		return nil
	}
	lost := isolatedFrom(network, r, w.cfg.Now(), others)
	w.mu.Lock()
	defer w.mu.Unlock()
	if known := w.networks[network]; lost != nil && known != nil && known.since == r.since {
		known.alone = true
	}
	return lost
}

// others returns what is known about the other nodes on the network.
func (w *ReachWatcher) others(network string, r *reach) ([]otherReach, error) {
	s, objects := w.cfg.Snapshot(), w.cfg.State.Objects()
	if objects == nil || s.View == nil || s.Settings == nil {
		return nil, nil
	}
	nodes, err := objects.Nodes()
	if err != nil {
		return nil, err
	}
	var list []otherReach
	for _, n := range nodes {
		if n.Spec.ClusterName != s.Settings.Cluster || n.Status.ID == int32(s.Self.ID) {
			continue
		}
		o := otherReach{node: n.Name, mayTake: state.IsLiveMember(s, model.NodeID(n.Status.ID))}
		o.state = w.reachOf(model.NodeID(n.Status.ID), network, r)
		list = append(list, o)
	}
	return list, nil
}

// reachOf returns what a node has replied over the mesh, or else what its status shows if that can be trusted.
func (w *ReachWatcher) reachOf(peer model.NodeID, network string, own *reach) v1alpha1.NetworkReach {
	if reply, recent := own.reportOf(peer, w.cfg.Now()); recent {
		return reply.Reach
	}

	// If all hosts are isolated, statuses from before the fault would make each stop its groups in favour of the others.
	report := w.cfg.State.Peer(peer, 0)
	current := report.Doubt == clusterstate.NoDoubt
	if s := w.cfg.Snapshot().Settings; s == nil || s.FunctionalLevel < version.Level4 {
		// An older agent does not reply over the mesh. If the API server runs on this host, only its last status is known.
		current = w.cfg.State.Watched(peer)
	}
	if trusted := own.alone || current; !trusted || report.Published == nil {
		return ""
	}
	for _, i := range report.Published.Interfaces {
		if i.Network == network {
			return i.Reach
		}
	}
	return ""
}
