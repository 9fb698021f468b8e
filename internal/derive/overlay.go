package derive

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
)

// Live is what a host knows at first hand, and what its objects may not show yet.
type Live struct {
	// Node is the host's name.
	Node string
	// View is the quorate view that the host is in.
	View *v1alpha1.AgentView
	// Reports are the members' current reports. A member without one keeps the status that the objects have.
	Reports map[model.NodeID]*autonomy.Report
	// Instances replace the replicas in the statuses of the nodes that have an entry.
	Instances map[model.NodeID][]v1alpha1.AgentInstance
}

// Overlay returns the objects as if the host had published its view, and each member its report.
func Overlay(o *snapshot.Objects, live Live) *snapshot.Objects {
	out := *o
	out.Fresh = true
	out.Reporter = live.Node

	out.Nodes = make([]*v1alpha1.Node, len(o.Nodes))
	for i, n := range o.Nodes {
		out.Nodes[i] = live.node(n)
	}

	out.Resources = autonomy.ReportedResources(o, slices.Collect(maps.Values(live.Reports)))
	for i, reported := range out.Resources {
		if stored := o.Resources[i]; reported != stored {
			// Reports lack this field, and have a checkpoint only while a start waits for it.
			reported.Status.Provisioned = stored.Status.Provisioned
			if c := stored.Status.Checkpoint; reported.Status.Checkpoint == nil && c != nil && c.State != v1alpha1.CheckpointWaiting {
				reported.Status.Checkpoint = c
			}
		}
	}
	return &out
}

// node returns a copy of the Node with its agent's current report. Only the host's own Node has a view, because one
// that another node has published may have a higher number and still be outdated.
func (live Live) node(stored *v1alpha1.Node) *v1alpha1.Node {
	n := *stored
	if report := live.Reports[model.NodeID(n.Status.ID)]; report != nil {
		n.Status.Agent = report.Agent
	}
	if n.Status.Agent == nil && n.Name != live.Node {
		return &n
	}

	var agent v1alpha1.AgentStatus
	if n.Status.Agent != nil {
		agent = *n.Status.Agent
	}
	if instances, known := live.Instances[model.NodeID(n.Status.ID)]; known {
		agent.Instances = instances
	}
	agent.View = nil
	if n.Name == live.Node {
		agent.View = live.View
	}
	n.Status.Agent = &agent
	return &n
}

// Model translates the objects, with the specs that are in effect, for a question to package policy.
func Model(o *snapshot.Objects) *model.Snapshot {
	resolution := validation.Resolve(o)
	inEffect := resolution.Objects(o)
	return snapshot.Build(inEffect, snapshot.Options{Invalid: resolution.Findings.InvalidGroups(inEffect)})
}
