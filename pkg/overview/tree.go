package overview

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// GroupTree is a group with its resources. What others depend on stands below them.
type GroupTree struct {
	Group
	// Message says what the group waits for; empty when it is as it is wanted.
	Message string `json:"message,omitempty"`
	// Resources are those on which no other depends.
	Resources []Branch `json:"resources"`
}

// Branch is a resource with what it depends on.
type Branch struct {
	Name  string       `json:"name"`
	Type  string       `json:"type"`
	State string       `json:"state"`
	Since *metav1.Time `json:"since,omitempty"`
	// Message says why the resource is not as it is wanted, or what there is to know of it.
	Message string `json:"message,omitempty"`
	// WaitsFor are the resources that must be online before this one can be.
	WaitsFor []string `json:"waitsFor,omitempty"`
	// Needs are what the resource depends on. One that is elsewhere in the tree already has none there again.
	Needs    []Branch `json:"needs,omitempty"`
	Repeated bool     `json:"repeated,omitempty"`
}

// Trees are the groups of a cluster with their resources, in the order of the objects.
func Trees(o *snapshot.Objects) []GroupTree {
	var inEffect snapshot.Objects
	for _, r := range o.Resources {
		inEffect.Resources = append(inEffect.Resources, snapshot.InEffect(r))
	}
	byGroup := inEffect.ResourcesByGroup()
	trees := make([]GroupTree, 0, len(o.Groups))
	for _, g := range o.Groups {
		tree := GroupTree{Group: groupOf(g)}
		if ready := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionReady); ready != nil && !tree.Ready {
			tree.Message = ready.Message
		}
		grower := &grower{resources: byGroup[snapshot.Key(g)], grown: map[string]bool{}}
		tree.Resources = grower.roots()
		trees = append(trees, tree)
	}
	return trees
}

// grower makes the tree of one group.
type grower struct {
	resources []*v1alpha1.Resource
	grown     map[string]bool
}

func (g *grower) roots() []Branch {
	needed := map[string]bool{}
	for _, r := range g.resources {
		for _, name := range dependencies(r) {
			needed[name] = true
		}
	}
	roots := []Branch{}
	for _, r := range g.resources {
		if !needed[r.Name] {
			roots = append(roots, g.grow(r))
		}
	}
	for _, r := range g.resources { // what is left depends on itself, in a circle
		if !g.grown[r.Name] {
			roots = append(roots, g.grow(r))
		}
	}
	return roots
}

func (g *grower) grow(r *v1alpha1.Resource) Branch {
	b := Branch{Name: r.Name, Type: string(r.Spec.Type), State: cmp.Or(string(r.Status.State), string(v1alpha1.ResourceOffline)), Message: messageOf(r)}
	if at := r.Status.LastTransitionTime; at != nil {
		b.Since = &metav1.Time{Time: at.Time}
	}
	if r.Status.State != v1alpha1.ResourceOnline && r.Spec.DesiredState != v1alpha1.DesiredOffline {
		b.WaitsFor = g.missing(r)
	}
	if g.grown[r.Name] {
		b.Repeated = true
		return b
	}
	g.grown[r.Name] = true
	for _, name := range dependencies(r) {
		if below := g.find(name); below != nil {
			b.Needs = append(b.Needs, g.grow(below))
		} else {
			b.Needs = append(b.Needs, Branch{Name: name, State: "Missing", Message: "the group has no such resource"})
		}
	}
	return b
}

// missing are the dependencies that do not hold.
func (g *grower) missing(r *v1alpha1.Resource) []string {
	var list []string
	online := func(name string) bool {
		found := g.find(name)
		return found != nil && found.Status.State == v1alpha1.ResourceOnline
	}
	for _, d := range r.Spec.DependsOn {
		switch {
		case d.Name != "" && !online(d.Name):
			list = append(list, d.Name)
		case len(d.AnyOf) > 0 && !slices.ContainsFunc(d.AnyOf, online):
			list = append(list, "any of "+strings.Join(d.AnyOf, ", "))
		}
	}
	return list
}

func (g *grower) find(name string) *v1alpha1.Resource {
	for _, r := range g.resources {
		if r.Name == name {
			return r
		}
	}
	return nil
}

// dependencies are the names of all that the resource depends on, each once.
func dependencies(r *v1alpha1.Resource) []string {
	var names []string
	for _, d := range r.Spec.DependsOn {
		for _, name := range append([]string{d.Name}, d.AnyOf...) {
			if name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// messageOf is what the owner says, or why the spec cannot be used.
func messageOf(r *v1alpha1.Resource) string {
	if c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted); c != nil && c.Status == metav1.ConditionFalse {
		return c.Message
	}
	if r.Spec.DesiredState == v1alpha1.DesiredOffline && r.Status.State != v1alpha1.ResourceOnline {
		return cmp.Or(r.Status.Message, "offline, as desiredState requests")
	}
	if r.Status.Migration != nil {
		return strings.TrimPrefix(r.Status.Message+"; "+DescribeMigration(r.Status.Migration), "; ")
	}
	return ownersMessage(r)
}

// WriteTrees writes the trees for people.
func WriteTrees(w io.Writer, trees []GroupTree, s Style) error {
	var b strings.Builder
	if len(trees) == 0 {
		b.WriteString(s.none("groups"))
	}
	for i := range trees {
		t := &trees[i]
		if i > 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s %s", s.Paint.word("rg/"+t.Name+" -n "+t.Namespace+":", bold), s.Paint.word(t.State, colourOf(t.State)))
		if t.Node != "" {
			b.WriteString(" on " + t.Node)
		}
		fmt.Fprintf(&b, ", for %s\n", Age(s.Now, t.Since))
		if t.Message != "" && t.Message != t.State+" on "+t.Node {
			fmt.Fprintf(&b, "  %s: %s\n", t.Reason, s.cut(t.Message))
		}
		rows := table{painted: 1}
		rows.add("RESOURCE", "STATE", "SINCE", "TYPE", "MESSAGE")
		for n := range t.Resources {
			t.Resources[n].rows(&rows, s, "", "")
		}
		if len(t.Resources) == 0 {
			b.WriteString("  the group has no resources\n")
			continue
		}
		rows.write(&b, s.Paint)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// rows adds the resource and what it needs; first and rest are what is drawn before the resource, and before what is below it.
func (b *Branch) rows(t *table, s Style, first, rest string) {
	if b.Repeated {
		t.add(first+b.Name, b.State, "", "", "see above")
		return
	}
	message := s.cut(b.Message)
	if len(b.WaitsFor) > 0 {
		message = strings.TrimPrefix(message+"; waits for "+strings.Join(b.WaitsFor, " and "), "; ")
	}
	t.add(first+b.Name, b.State, Age(s.Now, b.Since), b.Type, message)
	for i := range b.Needs {
		if i == len(b.Needs)-1 {
			b.Needs[i].rows(t, s, rest+"└─ ", rest+"   ")
		} else {
			b.Needs[i].rows(t, s, rest+"├─ ", rest+"│  ")
		}
	}
}
