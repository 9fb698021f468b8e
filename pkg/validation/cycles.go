package validation

import (
	"slices"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// groupGraph finds cycles among groups. It computes the strongly connected components once, with Tarjan's algorithm, so that
// a search from each group does not walk the same long chain again.
type groupGraph struct {
	next     func(model.GroupKey) []model.GroupKey
	vertices map[model.GroupKey]*vertex
	stack    []*vertex
}

// vertex is a group with at least one edge.
type vertex struct {
	index, low int
	// root identifies the component, and is nil while the vertex is on the stack. size is set in the root.
	root *vertex
	size int
}

func (s *scope) graphOf(next func(model.GroupKey) []model.GroupKey) *groupGraph {
	g := &groupGraph{next: next, vertices: map[model.GroupKey]*vertex{}}
	for _, group := range s.Groups {
		g.visit(snapshot.Key(group))
	}
	return g
}

// visit returns nil for a group without edges.
func (g *groupGraph) visit(key model.GroupKey) *vertex {
	if v := g.vertices[key]; v != nil {
		return v
	}
	edges := g.next(key)
	if len(edges) == 0 {
		return nil
	}
	v, bottom := &vertex{index: len(g.vertices), low: len(g.vertices)}, len(g.stack)
	g.vertices[key], g.stack = v, append(g.stack, v)
	for _, to := range edges {
		if w := g.visit(to); w != nil && w.root == nil {
			v.low = min(v.low, w.low)
		}
	}
	if v.low == v.index {
		for _, member := range g.stack[bottom:] {
			member.root = v
		}
		v.size, g.stack = len(g.stack)-bottom, g.stack[:bottom]
	}
	return v
}

// componentSize returns the number of groups in the group's component, or 0 for a group without edges.
func (g *groupGraph) componentSize(key model.GroupKey) int {
	if v := g.vertices[key]; v != nil {
		return v.root.size
	}
	return 0
}

// nextOnCycle returns the successors from which a path leads back to the group.
func (g *groupGraph) nextOnCycle(key model.GroupKey) []model.GroupKey {
	return slices.DeleteFunc(g.next(key), func(to model.GroupKey) bool {
		w := g.vertices[to]
		return w == nil || w.root != g.vertices[key].root
	})
}

// cycle returns the shortest cycle through a group, with the group at both ends, or nil.
func (g *groupGraph) cycle(key model.GroupKey) []model.GroupKey {
	return findCycle(key, g.nextOnCycle)
}
