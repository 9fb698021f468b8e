package overview

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/forcing"
	"github.com/quorate/quorate/pkg/snapshot"
)

// The findings in this file are outages that end when missing hosts return, or when an operator declares them gone (O69).

// downNodes returns the names of the nodes that are outside the view.
func downNodes(o *snapshot.Objects) []string {
	var names []string
	for _, n := range o.Nodes {
		if n.Status.State == v1alpha1.NodeDown {
			names = append(names, n.Name)
		}
	}
	return names
}

// hostInDoubt is the only finding of a host whose agent cannot vouch for the statuses.
func hostInDoubt(o *snapshot.Objects, s Silence) Finding {
	f := aboutCluster(o).has(problem.Cluster.Find(ReasonAPIUnreachable),
		"the API is down, and the state of nodes and groups is unknown: "+s.HostDoubt)
	if s.HostMisses != "" {
		f.Step.Node, f.Step.Detail = s.Host, s.HostMisses
		f.advise(problem.Cluster.Variant(v1alpha1.ClusterReasonNoQuorum, problem.HostsMissing).AdviceFor(o.Standalone()))
	}
	return f
}

// apiDown says that the statuses come from a host, and names the host that the API waits for.
func apiDown(o *snapshot.Objects, host string) Finding {
	message := "the API is down, so this is the state that " + host + " knows; groups still fail over"
	pinned := o.ControlPlaneHost()
	if !slices.Contains(downNodes(o), pinned) {
		return aboutCluster(o).has(problem.Cluster.Find(problem.APIDown), message)
	}
	return aboutCluster(o).on("", host).with(pinned).has(problem.Cluster.Variant(problem.APIDown, problem.HostsMissing),
		message+"; "+pinned+" has the API's data")
}

// nameMissingHosts completes a finding about lost quorum if a survivor's report shows which hosts are missing, and reports whether it does.
func (f *Finding) nameMissingHosts(o *snapshot.Objects) bool {
	lostQuorum := f.Reason == v1alpha1.ClusterReasonReporterSilent || f.Reason == v1alpha1.ClusterReasonNoQuorum
	survivor := forcing.Survivor(o)
	if !lostQuorum || survivor == nil {
		return false
	}

	f.Message += "; " + forcing.Situation(o, survivor)
	f.Step.Detail = problem.NodeList(forcing.SidesOf(o, survivor).Without)
	f.advise(problem.Cluster.Variant(v1alpha1.ClusterReasonReporterSilent, problem.HostsMissing).Advice)
	return true
}

// awaitedHosts returns the hosts that are down and that a blocked promotion waits for.
func awaitedHosts(resources []*v1alpha1.Resource) []string {
	var awaited, down []string
	promotable := false
	for _, r := range resources {
		set := replication.Set(r.Status.Instances)
		for _, c := range set.Choices() {
			promotable = promotable || c.Kind == replication.Promote
			if c.Kind == replication.Wait && set.On(c.Node).Reason == v1alpha1.NodeReasonDown {
				awaited = append(awaited, c.Node)
			}
		}
		for at := range set {
			if set[at].Reason == v1alpha1.NodeReasonDown {
				down = append(down, set[at].Node)
			}
		}
	}

	if !promotable && !slices.ContainsFunc(resources, func(r *v1alpha1.Resource) bool { return snapshot.IsControlPlane(r) }) {
		return nil // giving the hosts up would start nothing
	}
	if awaited == nil { // after a forced quorum, any absent instance may have taken over since its last report
		awaited = down
	}
	slices.Sort(awaited)
	return slices.Compact(awaited)
}
