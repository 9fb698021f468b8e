package output

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Sections returns what Fetch must fill in for the resources: their output on the given node or, if that is empty, on their current
// nodes.
func Sections(resources []*v1alpha1.Resource, node string) []Section {
	var sections []Section
	for _, r := range resources {
		nodes := []string{node}
		if node == "" {
			nodes = CurrentNodes(r)
		}
		for _, n := range nodes {
			sections = append(sections, Section{Resource: r, Node: n})
		}
	}
	return sections
}

// CurrentNodes returns the node that runs or last ran a resource, and those of its members and instances, sorted.
func CurrentNodes(r *v1alpha1.Resource) []string {
	nodes := appendNew(nil, r.Status.Node)
	for i := range r.Status.Members {
		nodes = appendNew(nodes, r.Status.Members[i].Node)
	}
	for i := range r.Status.Instances {
		nodes = appendNew(nodes, r.Status.Instances[i].Node)
	}
	slices.Sort(nodes)
	return nodes
}

// OtherNodes returns the nodes that have run the group, and are in none of the sections.
func OtherNodes(g *v1alpha1.ResourceGroup, sections []Section) []string {
	nodes := appendNew(nil, g.Status.Owner)
	for i := range g.Status.History {
		nodes = appendNew(nodes, g.Status.History[i].From)
	}
	for i := range g.Status.Failures {
		nodes = appendNew(nodes, g.Status.Failures[i].Node)
	}
	slices.Sort(nodes)
	return slices.DeleteFunc(nodes, func(node string) bool {
		return slices.ContainsFunc(sections, func(s Section) bool { return s.Node == node })
	})
}

// WithOutput drops the sections of resources that have no processes. If some resources have output, it also drops the silent ones.
func WithOutput(sections []Section) []Section {
	written := map[*v1alpha1.Resource]bool{}
	for i := range sections {
		if s := &sections[i]; s.Text != "" {
			written[s.Resource] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(sections), func(s Section) bool {
		silent := s.Err == nil && !written[s.Resource]
		return s.Result == v1alpha1.LogNotApplicable || silent && len(written) > 0
	})
}

func appendNew(nodes []string, node string) []string {
	if node == "" || slices.Contains(nodes, node) {
		return nodes
	}
	return append(nodes, node)
}
