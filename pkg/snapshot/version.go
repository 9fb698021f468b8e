package snapshot

import (
	"cmp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

// firstLevel is the functional level of agents that are older than levels.
const firstLevel = 1

// BuildOf is what an agent says of its own program.
func BuildOf(a *v1alpha1.AgentStatus) version.Build {
	return version.Build{
		Version: a.Version, Lowest: cmp.Or(a.LowestFunctionalLevel, firstLevel), Highest: cmp.Or(a.FunctionalLevel, firstLevel),
	}
}

// Incompatible says that a node's agent cannot work at the functional level of its Cluster. An agent that tells no version is one that somebody has
// made up: it can.
func Incompatible(c *v1alpha1.Cluster, n *v1alpha1.Node) bool {
	a := n.Status.Agent
	return c != nil && a != nil && a.Version != "" && !BuildOf(a).Works(c.Status.FunctionalLevel)
}

// FunctionalLevel returns the functional level of the cluster. A new cluster has none until its first view is reported. Until
// then the result is the level that it is about to get: the highest that this build and all agents support.
func (o *Objects) FunctionalLevel() int32 {
	if o.Cluster != nil && o.Cluster.Status.FunctionalLevel != 0 {
		return o.Cluster.Status.FunctionalLevel
	}
	level := int32(version.Level)
	for _, n := range o.Nodes {
		if a := n.Status.Agent; a != nil && a.Version != "" {
			level = min(level, BuildOf(a).Highest)
		}
	}
	return level
}
