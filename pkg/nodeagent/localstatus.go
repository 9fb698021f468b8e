package nodeagent

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/runstate"
)

// LocalStatus is what `quorate-agent status` shows: how the node stands as its agent last wrote it into the run directory, and the
// lease as it is now.
type LocalStatus struct {
	Node      string    `json:"node"`
	Cluster   string    `json:"cluster"`
	ClusterID string    `json:"clusterID,omitempty"`
	Version   string    `json:"version"`
	PID       int       `json:"pid"`
	Written   time.Time `json:"written"`
	// NodeID is 0 while the node is not enrolled.
	NodeID      model.NodeID     `json:"nodeID"`
	Generation  model.Generation `json:"generation"`
	Incarnation uint64           `json:"incarnation"`
	Ready       bool             `json:"ready"`
	View        string           `json:"view,omitempty"`
	Members     []string         `json:"members,omitempty"`
	// Acting allows to start things, Keeping to go on with them (rule R7).
	Acting     bool   `json:"acting"`
	Keeping    bool   `json:"keeping"`
	ReachesAPI bool   `json:"reachesAPI"`
	Reporter   string `json:"reporter,omitempty"`
	// APIError says why the agent cannot use the API server, and APIErrorReason classifies it. Both are empty while it can.
	APIErrorReason string `json:"apiErrorReason,omitempty"`
	APIError       string `json:"apiError,omitempty"`
	// Journal tells of what is decided without the API server; empty while this node goes by the API server.
	Journal string `json:"journal,omitempty"`
	// Decided is the end of that journal: what the API server does not have yet.
	Decided []LocalDecision `json:"decided,omitempty"`
	Record  string          `json:"record"`
	// LeaseLeft is how long the lease still runs; filled by the reader.
	LeaseLeft string               `json:"leaseLeft,omitempty"`
	Guards    v1alpha1.AgentGuards `json:"guards"`
	// Keys are the ids of the heartbeat keys that are accepted, newest first; two during a rotation.
	Keys      []string                  `json:"heartbeatKeys,omitempty"`
	Peers     []LocalPeer               `json:"peers,omitempty"`
	Links     []LocalLink               `json:"links,omitempty"`
	Groups    []LocalGroup              `json:"groups,omitempty"`
	Problems  []v1alpha1.AgentProblem   `json:"problems,omitempty"`
	Heartbeat map[string]uint64         `json:"heartbeat,omitempty"`
	Disks     []v1alpha1.AgentDisk      `json:"disks,omitempty"`
	Networks  []v1alpha1.AgentInterface `json:"interfaces,omitempty"`
}

// LocalGroup is one group on this host.
type LocalGroup struct {
	Group     string            `json:"group"`
	Epoch     model.Epoch       `json:"epoch"`
	State     model.GroupState  `json:"state"`
	Resources map[string]string `json:"resources"`
}

// ErrNoStatus says that no agent has run since boot.
var ErrNoStatus = errors.New("no agent has run on this host since boot")

// ReadLocalStatus reads what the agent of the run directory last wrote.
func ReadLocalStatus(runDir string) (*LocalStatus, error) {
	s, err := state.ReadJSON[LocalStatus](filepath.Join(runDir, state.StatusFile))
	if err != nil {
		return nil, err
	}
	if s == nil {
		return nil, ErrNoStatus
	}
	lease, err := runstate.ReadLease(runDir)
	if err != nil && !errors.Is(err, runstate.ErrNoLease) {
		return nil, err
	}
	if left := lease.KeepingUntil - runstate.BootTime(); left > 0 {
		s.LeaseLeft = left.Round(time.Millisecond).String()
	} else {
		s.Acting, s.Keeping = false, false
	}
	return s, nil
}

// localStatus turns an observation into what is written.
func localStatus(o *publish.Observation, node, cluster string, pid int) *LocalStatus {
	s := o.Snapshot
	out := &LocalStatus{
		Node: node, Cluster: cluster, Version: o.Version, PID: pid, Written: time.Now().Truncate(time.Millisecond),
		NodeID: s.Self.ID, Generation: s.Self.Generation, Incarnation: s.Incarnation, Ready: s.Ready, Acting: s.Acting,
		Keeping: s.Keeping, ReachesAPI: s.ReachesAPI, Record: s.Committed.String(), Guards: o.Guards, Problems: o.Problems,
		APIErrorReason: o.APIError.Reason, APIError: o.APIError.Message,
		Keys: state.KeyIDs(s), Peers: localPeers(s), Links: localLinks(s), Disks: publish.Disks(o), Networks: o.Interfaces,
		Heartbeat: map[string]uint64{
			"sent": s.Heartbeat.Sent, "received": s.Heartbeat.Received, "sendErrors": s.Heartbeat.SendErrors,
			"sentBytes": s.Heartbeat.SentBytes, "receivedBytes": s.Heartbeat.ReceivedBytes,
		},
	}
	for _, d := range s.Heartbeat.Drops {
		out.Heartbeat["dropped"+d.Reason] = d.Count
	}
	if o.Assignments != nil {
		out.Journal = o.Assignments.Session
		for _, d := range o.Assignments.Decided {
			out.Decided = append(out.Decided, LocalDecision(d))
		}
	}
	if s.Settings != nil {
		out.ClusterID, out.Reporter = s.Settings.ClusterID, state.NodeName(s.Settings, s.Reporter)
	}
	if s.View != nil {
		out.View = s.View.ID.String()
		for _, m := range s.View.Members {
			out.Members = append(out.Members, fmt.Sprintf("%s (%s)", state.NodeName(s.Settings, m.ID), m))
		}
	}
	for _, r := range o.Reports {
		g := LocalGroup{Group: r.Group.String(), Epoch: r.Running, State: r.State, Resources: map[string]string{}}
		for _, resource := range r.Resources {
			text := string(resource.State)
			if resource.Message != "" {
				text += ": " + resource.Message
			}
			g.Resources[resource.Name] = text
		}
		out.Groups = append(out.Groups, g)
	}
	return out
}

// figuresInterval is how old the figures of links in the local status may be.
const figuresInterval = 2 * time.Second

// queueLocalStatus wakes writeLocalStatus. It never blocks.
func (a *agent) queueLocalStatus() {
	select {
	case a.changed <- struct{}{}:
	default:
	}
}

// writeLocalStatus writes the local status when something has changed, at most a few times a second, and now and then for the figures.
func (a *agent) writeLocalStatus(ctx context.Context) {
	path := filepath.Join(a.files.RunDir, state.StatusFile)
	for status := new(LocalStatus); ; {
		if a.opts.BootProblem != nil {
			a.problems.SetOne(problem.NoBootAgent, "boot", a.opts.BootProblem())
		}
		before, o := status, a.core.Observe()
		if a.opts.OnStanding != nil {
			a.opts.OnStanding(a.standing(o))
		}
		status = localStatus(o, a.opts.Node, a.opts.Cluster, a.pid)
		a.logProblems(before, status)
		if err := state.WriteVolatile(path, status); err != nil {
			a.log.Error(err, "Failed to write the local status")
		}
		earliest := time.Now().Add(200 * time.Millisecond)
		select {
		case <-ctx.Done():
			return
		case <-a.changed:
		case <-time.After(tick.Until(figuresInterval)):
		}
		if tick.Sleep(ctx, time.Until(earliest)) != nil {
			return
		}
	}
}
