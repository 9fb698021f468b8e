package shutdown

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/hostshutdown"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// requestPoll is how often the agent checks for a shutdown request, shutdownPoll how often it checks a shutdown's progress.
	requestPoll  = 500 * time.Millisecond
	shutdownPoll = 20 * time.Millisecond
	// announceDelay separates refusing new groups from giving up the own ones. Hosts that begin to shut down within this time of each
	// other never start each other's groups.
	announceDelay = time.Second
	// withdrawTimeout is how long groups keep serving while they wait to be withdrawn. It covers a change of the leading manager.
	// reconnectTimeout replaces it while neither a manager nor a coordinator can withdraw them.
	withdrawTimeout  = 20 * time.Second
	reconnectTimeout = 3 * time.Second
	// reassignTimeout bounds the wait for the stopped groups' next assignments. The API server or the manager may run on this host.
	reassignTimeout = 3 * time.Second
	// leaveTimeout bounds the wait until the other members no longer need this node's vote. blindLeaveTimeout replaces it when the
	// API server cannot tell whether they are shutting down too; it is longer than the default stop timeout of a resource.
	leaveTimeout      = 10 * time.Second
	blindLeaveTimeout = 4 * time.Minute
)

// Coordinator waits for a shutdown request and carries it out.
type Coordinator struct {
	cfg        Config
	departures departures
}

// New returns a coordinator.
func New(cfg Config) *Coordinator { return &Coordinator{cfg: cfg} }

// AwaitExit returns when ctx ends, or when a requested shutdown is complete.
func (c *Coordinator) AwaitExit(ctx context.Context) {
	c.departures.load(c.cfg.StateDir, c.cfg.Log)
	requested := poll.Until(ctx, requestPoll, func(time.Duration) bool {
		c.departures.notePeers(c.cfg.Membership.Snapshot())
		return hostshutdown.Requested(c.cfg.RunDir)
	})
	if !requested || !c.evacuate(ctx) {
		c.cfg.Log.Info("The agent is exiting; resources keep running")
		return
	}
	poll.Until(ctx, shutdownPoll, func(waited time.Duration) bool {
		return waited > reassignTimeout || !c.canBeDrained() || !c.awaitsReassignment()
	})
	c.leave(ctx)
	c.cfg.Log.Info("Shutdown complete")
}

// evacuate moves or stops all groups. It returns false if ctx ends first.
func (c *Coordinator) evacuate(ctx context.Context) bool {
	c.cfg.Log.Info("Shutdown requested: moving all groups away")
	e := c.cfg.Evacuation
	e.Closed.Store(true)
	c.cfg.Groups.WakeUp()
	poll.Until(ctx, shutdownPoll, func(waited time.Duration) bool { return e.Empty.Load() || waited > announceDelay })
	e.Announced.Store(true)
	c.cfg.OnChange()
	return poll.Until(ctx, shutdownPoll, func(waited time.Duration) bool {
		overdue := waited > withdrawTimeout || waited > reconnectTimeout && !c.canBeDrained()
		if overdue && !e.Local.Swap(true) {
			c.cfg.Log.Info("Stopping any group that has not been withdrawn", "waited", waited.String())
		}
		return e.Empty.Load()
	})
}

// canBeDrained reports whether a manager or, with autonomy, the coordinator can withdraw this node's groups.
func (c *Coordinator) canBeDrained() bool {
	s := c.cfg.Membership.Snapshot()
	return s.Keeping && (c.cfg.State.Reachable() || s.Settings.Autonomy && !s.AnyReachesAPI())
}

// awaitsReassignment reports whether a group was withdrawn from this node and its release has not been recorded yet.
func (c *Coordinator) awaitsReassignment() bool {
	w := c.cfg.State.Objects()
	if w == nil {
		return false
	}
	groups, err := w.Groups(c.cfg.Cluster)
	return err == nil && slices.ContainsFunc(groups, func(g *v1alpha1.ResourceGroup) bool {
		assigned := snapshot.AssignmentFor(g, c.cfg.NodeName)
		if assigned == nil {
			return false
		}
		if assigned.Node == c.cfg.NodeName {
			return !c.cfg.Evacuation.Local.Load() // assigned just before the announcement; its withdrawal follows
		}
		return slices.ContainsFunc(assigned.Unproven, func(o v1alpha1.UnprovenOwner) bool { return o.Node == c.cfg.NodeName })
	})
}

// leave hands over the node's vote and leaves the view. Nothing runs here any more.
func (c *Coordinator) leave(ctx context.Context) {
	self := c.cfg.Membership.Snapshot().Self
	if !c.cfg.Groups.HasBegun(self.Generation) {
		return // not enrolled, or resources of an older generation may be left: peers must not take this host for clean
	}
	c.cfg.Lease.SetActive(false)
	defer saveDeparture(c.cfg.StateDir, self, c.cfg.Log) // afterwards, so that a slow disk does not delay the leave
	if c.cfg.Membership.Leave(ctx) != nil {
		return
	}
	deadline := leaveTimeout
	poll.Until(ctx, shutdownPoll, func(waited time.Duration) bool {
		s := c.cfg.Membership.Snapshot()
		// During an outage and just after it, the statuses cannot show that the peers are shutting down too.
		blind := !c.cfg.State.Reachable() || c.cfg.State.CatchingUp()
		if len(c.cfg.State.PeersShuttingDown()) > 0 || blind && waited < blindLeaveTimeout {
			deadline = waited + leaveTimeout
		}
		return s.Left || waited > deadline
	})
	s := c.cfg.Membership.Snapshot()
	if !s.Left {
		c.cfg.Log.Info("Exiting although the other nodes still need this node's vote; they may lose quorum")
		return
	}
	// Two more heartbeats repeat the news, in case a datagram was lost.
	poll.Until(ctx, shutdownPoll, func(waited time.Duration) bool { return waited > 2*s.Settings.Interval })
}

// Status returns status.agent.shutdown.
func (c *Coordinator) Status(s *state.Snapshot) *v1alpha1.AgentShutdown {
	c.departures.notePeers(s)
	status := &v1alpha1.AgentShutdown{InProgress: c.cfg.Evacuation.Announced.Load(), Departures: c.departures.list(s)}
	if !status.InProgress && len(status.Departures) == 0 {
		return nil
	}
	return status
}
