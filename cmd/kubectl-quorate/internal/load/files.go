package load

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/pkg/manifest"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// ReadSaved returns the clusters in manifests that were saved from an API server, with their statuses.
// It rejects only unreadable input, because a misconfiguration may be what the user is looking for.
func (in *Source) ReadSaved(c *cobra.Command) ([]*snapshot.Objects, error) {
	set, found, err := ReadManifests(c, in.files, manifest.Options{Namespace: in.Namespace})
	if err != nil {
		return nil, err
	}
	if len(found) > 0 {
		return nil, problemsOf(found)
	}
	in.searchManifests(set)
	names := set.Clusters()
	if in.Cluster != "" || len(names) == 0 {
		name, err := in.selectCluster(names)
		if err != nil {
			return nil, err
		}
		names = []string{name}
	}
	var clusters []*snapshot.Objects
	for _, name := range names {
		o := set.Objects(name, false)
		if in.Namespace != "" {
			o.Groups = slices.DeleteFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool { return g.Namespace != in.Namespace })
			o.Resources = slices.DeleteFunc(o.Resources, func(r *v1alpha1.Resource) bool { return r.Namespace != in.Namespace })
		}
		clusters = append(clusters, o)
	}
	return clusters, nil
}

// SavedOrphans returns the findings about orphans among the objects that ReadSaved has read.
func (in *Source) SavedOrphans() []overview.Finding {
	return in.search(cli.Ref{Namespace: in.Namespace}).Orphans()
}

// ReadManifests reads the manifests at the paths. It prints what they leave out, and where kubectl would read them differently.
func ReadManifests(c *cobra.Command, paths []string, opts manifest.Options) (*manifest.Set, []manifest.Problem, error) {
	files, err := ReadPaths(paths, c.InOrStdin())
	if err != nil {
		return nil, nil, err
	}
	for _, note := range files.Notes {
		c.PrintErrln("note:", note)
	}
	set, found := manifest.Read(files.Sources, opts)
	for _, w := range set.Warnings() {
		c.PrintErrln("warning:", w)
	}
	return set, found, nil
}
