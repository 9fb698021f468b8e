package manifest

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nearest"
	"github.com/quorate/quorate/pkg/snapshot"
)

// name names an object.
type name struct{ kind, namespace, name string }

func (n name) String() string { return n.kind + " " + path.Join(n.namespace, n.name) }

// Set is the objects of some manifests.
type Set struct {
	// unparsed is true if a document could not be parsed. Any object may be in it.
	unparsed bool
	entries  map[name]*entry
	warnings []Problem
	counts   Counts
}

// Counts says how much of the input was checked.
type Counts struct {
	// Checked is the number of objects of this API, and Skipped that of other APIs.
	Checked, Skipped int
	// SkippedFiles is the number of discovered sources without any Kubernetes object.
	SkippedFiles int
}

// Counts returns how much of the input was checked.
func (s *Set) Counts() Counts { return s.counts }

// Warnings returns the places where kubectl would accept the text, but apply something else than it shows.
func (s *Set) Warnings() []Problem { return s.warnings }

// Raw returns an object as it was read, with its defaults; nil when there is none.
func (s *Set) Raw(kind, namespace, object string) map[string]any {
	if e := s.entries[name{kind, namespace, object}]; e != nil {
		return e.object
	}
	return nil
}

// Locate is where a field of an object stands.
func (s *Set) Locate(kind, namespace, object, field string) (file string, line int) {
	if e := s.entries[name{kind, namespace, object}]; e != nil {
		return e.file.Name, e.lineOf(field)
	}
	return "", 0
}

// Clusters are the names of the Clusters, in order.
func (s *Set) Clusters() []string {
	var found []string
	for n := range s.entries {
		if n.kind == "Cluster" {
			found = append(found, n.name)
		}
	}
	slices.Sort(found)
	return found
}

// All returns the objects of one API type, whichever cluster they name, ordered by namespace and name.
func All[T any](s *Set) []*T {
	var entries []*entry
	for _, e := range s.entries {
		if _, ok := e.typed.(*T); ok {
			entries = append(entries, e)
		}
	}
	slices.SortFunc(entries, func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.name.name, b.name.name))
	})
	objects := make([]*T, 0, len(entries))
	for _, e := range entries {
		objects = append(objects, e.typed.(*T))
	}
	return objects
}

// Strays are problems with objects whose Cluster is not among the known ones.
func (s *Set) Strays(known []string) []Problem {
	var strays []Problem
	for _, e := range s.entries {
		cluster := clusterOf(e.typed)
		if cluster == "" || e.kind == "Cluster" || slices.Contains(known, cluster) {
			continue
		}
		strays = append(strays, Problem{
			File: e.file.Name, Line: e.lineOf("spec.clusterName"), Object: e.name.String(), Field: "spec.clusterName",
			Message: fmt.Sprintf("there is no Cluster %q%s", cluster, nearest.Hint(cluster, known)),
		})
	}
	slices.SortFunc(strays, byPlace)
	return strays
}

func byPlace(a, b Problem) int {
	return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Object, b.Object), cmp.Compare(a.Field, b.Field))
}

func clusterOf(object any) string {
	switch o := object.(type) {
	case *v1alpha1.Cluster:
		return o.Name
	case *v1alpha1.QuorumConfig:
		return o.Name
	case *v1alpha1.Node:
		return o.Spec.ClusterName
	case *v1alpha1.ResourceGroup:
		return o.Spec.ClusterName
	}
	return ""
}

// Objects are those of one cluster, ordered by name. Resources belong to the cluster of their group; orphans takes those too whose group
// is not in the set.
func (s *Set) Objects(cluster string, orphans bool) *snapshot.Objects {
	o := &snapshot.Objects{Name: cluster}
	groups := map[model.GroupKey]string{}
	for _, e := range s.entries {
		if g, ok := e.typed.(*v1alpha1.ResourceGroup); ok {
			groups[snapshot.Key(g)] = g.Spec.ClusterName
		}
	}
	for _, e := range s.entries {
		if r, ok := e.typed.(*v1alpha1.Resource); ok {
			of, known := groups[snapshot.GroupKeyOf(r)]
			if !known { // a refused edit may name a group that does not exist
				of, known = groups[snapshot.GroupKeyOf(snapshot.InEffect(r))]
			}
			if of == cluster || !known && orphans {
				o.Resources = append(o.Resources, r)
			}
			continue
		}
		if clusterOf(e.typed) != cluster {
			continue
		}
		switch object := e.typed.(type) {
		case *v1alpha1.Cluster:
			o.Cluster = object
		case *v1alpha1.QuorumConfig:
			o.Quorum = object
		case *v1alpha1.Node:
			o.Nodes = append(o.Nodes, object)
		case *v1alpha1.ResourceGroup:
			o.Groups = append(o.Groups, object)
		}
	}
	o.Fresh = true
	o.Sort()
	return o
}
