package load

import (
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// FromHost returns the objects of a host's state. A namespace restricts the groups and resources.
func FromHost(state *hostview.State, namespace string) *snapshot.Objects {
	o := *state.Objects
	if namespace != "" {
		o.Groups = slices.DeleteFunc(slices.Clone(o.Groups), func(g *v1alpha1.ResourceGroup) bool {
			return g.Namespace != namespace
		})
		o.Resources = slices.DeleteFunc(slices.Clone(o.Resources), func(r *v1alpha1.Resource) bool {
			return r.Namespace != namespace
		})
	}
	o.Sort()
	return &o
}

// HostFreshness returns the Freshness of a host's state. It reads no Leases.
func HostFreshness(state *hostview.State) *Freshness {
	silence := &overview.Silence{Host: state.Node, HostDoubt: state.Doubt, ReporterAlive: state.Doubt == ""}
	if state.Doubt != "" {
		silence.HostMisses = problem.NodeList(state.Silent)
		silence.API = time.Now()
	}
	return &Freshness{ofHost: silence}
}
