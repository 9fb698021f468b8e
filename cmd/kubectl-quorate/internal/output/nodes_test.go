package output

import (
	"errors"
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func nodesOf(sections []Section) []string {
	var nodes []string
	for i := range sections {
		nodes = append(nodes, sections[i].Node)
	}
	return nodes
}

func TestSectionsCoverStandbysAndMembers(t *testing.T) {
	promotable, balanced := &v1alpha1.Resource{}, &v1alpha1.Resource{}
	promotable.Status.Node, promotable.Status.Instances = "b", []v1alpha1.ResourceInstance{{Node: "a"}, {Node: "b"}}
	balanced.Status.Members = []v1alpha1.ResourceMember{{Node: "d"}, {Node: "c"}}
	resources := []*v1alpha1.Resource{promotable, balanced, {}}
	if got := nodesOf(Sections(resources, "")); !slices.Equal(got, []string{"a", "b", "c", "d"}) {
		t.Errorf("the current nodes are %v", got)
	}
	if got := nodesOf(Sections(resources, "e")); !slices.Equal(got, []string{"e", "e", "e"}) {
		t.Errorf("with a chosen node, the nodes are %v", got)
	}
}

func TestWithOutput(t *testing.T) {
	app, disk := &v1alpha1.Resource{}, &v1alpha1.Resource{}
	sections := []Section{
		{Resource: &v1alpha1.Resource{}, Node: "no processes", Result: v1alpha1.LogNotApplicable},
		{Resource: disk, Node: "silent resource", Result: v1alpha1.LogReturned},
		{Resource: disk, Node: "failed", Err: errors.New("no answer")},
		{Resource: app, Node: "silent member", Result: v1alpha1.LogReturned},
		{Resource: app, Node: "output", Result: v1alpha1.LogReturned, Text: "hello\n"},
	}
	if got := nodesOf(WithOutput(sections)); !slices.Equal(got, []string{"failed", "silent member", "output"}) {
		t.Errorf("got %q", got)
	}
	if got := nodesOf(WithOutput(sections[:2])); !slices.Equal(got, []string{"silent resource"}) {
		t.Errorf("without any output, got %q", got)
	}
}
