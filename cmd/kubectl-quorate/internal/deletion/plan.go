package deletion

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

// Plan lists what a deletion removes and what else follows from it. Its JSON form is part of the command line's interface.
type Plan struct {
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
	Target    Ref    `json:"target"`
	// Objects are the dependents in the order of their deletion, followed by the target.
	Objects []Object `json:"objects"`
	// Follows is what else happens to the groups that remain.
	Follows []whatif.Action `json:"follows"`
}

// Progress says how far the deletion of an object has come.
type Progress string

// The stages of a deletion. An object is Deleting until its resources have stopped.
const (
	Planned  Progress = "Planned"
	Deleting Progress = "Deleting"
	Deleted  Progress = "Deleted"
	// Kept means that the object stopped depending on the target after the plan was made.
	Kept Progress = "Kept"
)

// Object is a group or a resource that the plan deletes.
type Object struct {
	Ref
	UID types.UID `json:"uid"`
	// Type is the type of a resource.
	Type string `json:"type"`
	// Reason says why a dependent is in the plan. It is empty for the target.
	Reason string `json:"reason"`
	// State is the object's state when the plan was made. Nodes are the nodes on which the deletion stops it.
	State    string   `json:"state"`
	Nodes    []string `json:"nodes"`
	Progress Progress `json:"progress"`
}

// Request selects what to delete.
type Request struct {
	Namespace string
	Target    Ref
	// Cascade allows the deletion of dependents.
	Cascade bool
	// Now and Live are passed to the simulation, as in [whatif.Options].
	Now  time.Time
	Live bool
}

// DependentsError refuses to delete an object that has dependents without Request.Cascade.
type DependentsError struct {
	// Plan is what a cascading deletion would do.
	Plan *Plan
}

func (e *DependentsError) Error() string {
	var names []string
	for _, o := range e.Plan.Objects[:len(e.Plan.Objects)-1] {
		names = append(names, o.String())
	}
	return fmt.Sprintf("%s has dependents: %s", e.Plan.Target, strings.Join(names, ", "))
}

// NewPlan plans the deletion of an object of the cluster o.
func NewPlan(o *snapshot.Objects, r Request) (*Plan, error) {
	g := newGraph(o, r.Namespace)
	closure := g.closure(r.Target)
	if len(closure) == 0 {
		return nil, fmt.Errorf("cluster %s has no %s in namespace %s", o.Name, r.Target, r.Namespace)
	}
	p := &Plan{Cluster: o.Name, Namespace: r.Namespace, Target: r.Target}
	for _, v := range inDeletionOrder(closure) {
		object := describe(v)
		if err := checkDeletable(o, g.group(v.group), v, object.Nodes); err != nil {
			return nil, err
		}
		p.Objects = append(p.Objects, object)
	}
	if err := p.simulate(o, r); err != nil {
		return nil, err
	}
	if len(p.Objects) > 1 && !r.Cascade {
		return nil, &DependentsError{Plan: p}
	}
	return p, nil
}

func describe(v *vertex) Object {
	out := Object{Ref: v.Ref, UID: v.object.GetUID(), Reason: reason(v), Nodes: []string{}, Progress: Planned}
	runsOn := func(node string, state v1alpha1.ResourceState) {
		if node != "" && state != v1alpha1.ResourceOffline {
			out.Nodes = append(out.Nodes, node)
		}
	}
	switch o := v.object.(type) {
	case *v1alpha1.Resource:
		out.Type, out.State = string(o.Spec.Type), string(o.Status.State)
		for _, m := range o.Status.Members {
			runsOn(m.Node, m.State)
		}
		if len(o.Status.Members) == 0 {
			runsOn(o.Status.Node, o.Status.State)
		}
	case *v1alpha1.ResourceGroup:
		out.State = string(o.Status.State)
		if a := o.Status.Assignment; a != nil && a.Node != "" {
			out.Nodes = append(out.Nodes, a.Node)
		}
		for _, m := range snapshot.Members(o) {
			out.Nodes = append(out.Nodes, m.Node)
		}
	}
	return out
}

func reason(v *vertex) string {
	switch r, isResource := v.object.(*v1alpha1.Resource); {
	case v.via == nil:
		return ""
	case isResource && v.via.Kind == Group:
		return "belongs to " + v.via.String()
	case isResource && slices.ContainsFunc(r.Spec.DependsOn, func(d v1alpha1.Dependency) bool { return slices.Contains(d.AnyOf, v.via.Name) }):
		return "lists " + v.via.String() + " in anyOf; remove that entry to keep it"
	}
	return "depends on " + v.via.String()
}

// checkDeletable refuses deletions that the manager would undo, or that would remain pending and stop a service at some later time.
func checkDeletable(o *snapshot.Objects, group *v1alpha1.ResourceGroup, v *vertex, nodes []string) error {
	if snapshot.IsCore(v.object, o.Name) {
		return fmt.Errorf("%s is managed by Cluster %s: remove spec.access from the Cluster instead", v, o.Name)
	}
	if group != nil && group.Spec.DeletionProtection && group.DeletionTimestamp == nil {
		return fmt.Errorf("%s cannot be deleted while group %s has deletion protection: set its spec.deletionProtection to false first", v, group.Name)
	}
	if len(nodes) == 0 {
		return nil
	}
	held := ""
	for _, name := range nodes {
		if n := o.Node(name); n != nil && n.Spec.Maintenance {
			held = "node " + name
		}
	}
	if group != nil && group.Spec.Maintenance {
		held = "group " + group.Name
	}
	if o.Cluster != nil && o.Cluster.Spec.Maintenance {
		held = "cluster " + o.Name
	}
	if held != "" {
		return fmt.Errorf("%s cannot be stopped while %s is in maintenance: end the maintenance first", v, held)
	}
	return nil
}

// simulate finds the effects on the remaining groups, such as a failback to a node that has become free.
func (p *Plan) simulate(o *snapshot.Objects, r Request) error {
	var events []whatif.Event
	deleted := map[string]bool{}
	for _, object := range p.Objects {
		if object.Kind == p.Target.Kind {
			events = append(events, whatif.Event{Text: "delete", Kind: whatif.Delete, Object: string(object.Kind), Namespace: p.Namespace, Name: object.Name})
		}
		if object.Kind == Group {
			deleted[model.GroupKey{Namespace: p.Namespace, Name: object.Name}.String()] = true
		}
	}
	result, err := whatif.New(whatif.Options{Objects: o, Now: r.Now, Live: r.Live}).Run(events)
	if err != nil {
		return fmt.Errorf("simulating the deletion: %w", err)
	}
	planned := func(a whatif.Action) bool { return deleted[a.Group] || a.Reason == "ResourceDeleted" }
	p.Follows = []whatif.Action{}
	for _, step := range result.Steps[len(result.Steps)-len(events):] {
		p.Follows = append(p.Follows, slices.DeleteFunc(step.Actions, planned)...)
	}
	return nil
}
