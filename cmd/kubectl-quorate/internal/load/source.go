package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/pkg/manifest"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Source reads the objects of a cluster from manifests or from the API server.
type Source struct {
	*cli.Env
	files []string

	// set is what was read from manifests; nil for a live cluster.
	set *manifest.Set
	// Fresh is set by checkFreshness; nil for manifests.
	Fresh *Freshness
	// search looks beyond the selected clusters. It is nil until objects have been read.
	search search
}

// AddFlags adds the flags that select the manifests.
func (in *Source) AddFlags(flags *pflag.FlagSet) {
	flags.StringArrayVarP(&in.files, "filename", "f", nil, "read manifests from this file or directory instead of the cluster; - for standard input (repeatable)")
}

// Live reports whether the objects come from the API server.
func (in *Source) Live() bool { return len(in.files) == 0 }

// Problems lists everything that is wrong with the input.
type Problems []string

func (p Problems) Error() string {
	if len(p) == 1 {
		return p[0]
	}
	return fmt.Sprintf("found %d errors:\n  %s", len(p), strings.Join(p, "\n  "))
}

// Read returns the objects of the selected cluster. Invalid manifests yield Problems.
func (in *Source) Read(c *cobra.Command) (*snapshot.Objects, error) {
	if in.Live() {
		return in.ReadLive(c.Context())
	}
	set, found, err := ReadManifests(c, in.files, manifest.Options{Namespace: in.Namespace})
	if err != nil {
		return nil, Problems{err.Error()}
	}
	in.set = set
	in.searchManifests(in.set)
	clusters := in.set.Clusters()
	if len(clusters) > 0 {
		found = append(found, in.set.Strays(clusters)...)
	}
	cluster, err := in.selectCluster(clusters)
	if err != nil {
		if len(found) > 0 {
			return nil, problemsOf(found)
		}
		return nil, Problems{err.Error()}
	}
	o := in.set.Objects(cluster, len(clusters) == 1)
	errs, warnings := in.set.Check(o)
	if found = append(found, errs...); len(found) > 0 {
		return nil, problemsOf(found)
	}
	for _, w := range warnings {
		c.PrintErrln("warning:", w)
	}
	if o.Quorum == nil {
		c.PrintErrf("warning: QuorumConfig %q is missing, so NodeMajority is assumed; a real cluster cannot form without it\n", cluster)
	}
	return o, nil
}

func problemsOf(found []manifest.Problem) Problems {
	out := make(Problems, 0, len(found))
	seen := map[manifest.Problem]bool{}
	for _, p := range found {
		if !seen[p] {
			seen[p], out = true, append(out, p.String())
		}
	}
	return out
}

// selectCluster picks the cluster that is meant among those that there are.
func (in *Source) selectCluster(names []string) (string, error) {
	switch {
	case in.Cluster != "" && slices.Contains(names, in.Cluster):
		return in.Cluster, nil
	case in.Cluster != "":
		return "", fmt.Errorf("flag --cluster: there is no Cluster %q in the manifests; available: %s", in.Cluster, strings.Join(names, ", "))
	case len(names) == 1:
		return names[0], nil
	case len(names) == 0:
		return "", errors.New("the manifests contain no Cluster: pass the files of a whole cluster with -f")
	}
	return "", fmt.Errorf("the manifests contain several Clusters; select one with --cluster: %s", strings.Join(names, ", "))
}

// ReadLive reads the selected cluster from the API server, as the group controller does.
func (in *Source) ReadLive(ctx context.Context) (*snapshot.Objects, error) {
	if state := in.Outage(); state != nil {
		return FromHost(state, ""), nil
	}
	api, err := in.Client()
	if err != nil {
		return nil, err
	}
	name, err := in.ClusterName(ctx, api)
	if err != nil {
		return nil, err
	}
	in.search = searchLive(ctx, api)
	reader := &inventory.Reader{Client: api, Liveness: statusLiveness{ctx: ctx, api: api}}
	return reader.Read(ctx, name)
}

// ListLive reads all objects of the selected clusters from the API server.
func (in *Source) ListLive(ctx context.Context) ([]*snapshot.Objects, error) {
	if state := in.Outage(); state != nil {
		return []*snapshot.Objects{FromHost(state, in.Namespace)}, nil
	}
	api, err := in.Client()
	if err != nil {
		return nil, err
	}
	in.search = searchLive(ctx, api)
	return (&Lister{API: api, Cluster: in.Cluster, Namespace: in.Namespace, AllResources: true}).List(ctx)
}

// Existing returns a function that looks up the object which an applied manifest would replace.
func (in *Source) Existing(o *snapshot.Objects) func(kind, namespace, name string) map[string]any {
	if in.set != nil {
		return in.set.Raw
	}
	return func(kind, namespace, name string) map[string]any {
		object := liveObject(o, kind, namespace, name)
		if object == nil {
			return nil
		}
		raw, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
		if err != nil {
			return nil
		}
		return raw
	}
}

func liveObject(o *snapshot.Objects, kind, namespace, name string) any {
	switch kind {
	case "Cluster":
		if o.Cluster != nil && o.Cluster.Name == name {
			return o.Cluster
		}
	case "Node":
		if n := o.Node(name); n != nil {
			return n
		}
	case "ResourceGroup":
		for _, g := range o.Groups {
			if g.Namespace == namespace && g.Name == name {
				return g
			}
		}
	case "Resource":
		for _, r := range o.Resources {
			if r.Namespace == namespace && r.Name == name {
				return r
			}
		}
	}
	return nil
}
