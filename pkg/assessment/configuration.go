package assessment

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
)

var configurationChecks = []check{
	{
		category: v1alpha1.ValidationConfiguration, name: "Objects", look: objects,
		well: "all groups and resources are usable (Accepted)",
	},
	{
		category: v1alpha1.ValidationConfiguration, name: "Quorum", look: votes,
		well: "the votes cannot be split into two equal halves",
	},
	{
		category: v1alpha1.ValidationConfiguration, name: "Witness", agents: true, look: witness,
		well: "every node can use the witness, or none is configured",
	},
	{
		category: v1alpha1.ValidationConfiguration, name: "Placement", look: placement,
		well: "every group with desiredState Online can be placed when all nodes are up",
	},
	{
		category: v1alpha1.ValidationConfiguration, name: "SingleFailures", look: singleFailures,
		well: "after any single node failure, the cluster keeps quorum and every group can fail over",
	},
	{
		category: v1alpha1.ValidationConfiguration, name: "FaultDomains", look: faultDomains,
		well: "after the failure of any fault domain with several nodes, the cluster keeps quorum and every group can fail over",
	},
	{
		category: v1alpha1.ValidationConfiguration, name: "Fencing", agents: true, look: fencing,
		well: "every group's previous owner can be fenced",
	},
	{
		category: v1alpha1.ValidationConfiguration, name: "Restrictions", look: restrictions,
		well: "every entry of allowedResourceTypes has the recommended restrictions",
	},
}

func objects(s *scene) []Finding {
	var found []Finding
	for _, f := range slices.Concat(s.refused, s.checked().All()) {
		name := f.Name
		if f.Namespace != "" {
			name = f.Namespace + "/" + name
		}
		result := v1alpha1.ValidationFail
		if f.Warning {
			result = v1alpha1.ValidationWarning
		}
		found = append(found, finding(result, []string{string(f.Kind) + "/" + name}, "%s: %s", f.Field, f.Message))
	}
	return found
}

func votes(s *scene) []Finding {
	if s.Quorum == nil {
		return []Finding{fail(s.clusterRef(), "there is no QuorumConfig %q: without one the cluster does not form", s.Name)}
	}
	voters := 0
	for _, n := range s.Nodes {
		if n.Spec.Votes == nil || *n.Spec.Votes > 0 {
			voters++
		}
	}
	ref := []string{"QuorumConfig/" + s.Quorum.Name}
	switch {
	case s.Quorum.Spec.Mode == v1alpha1.QuorumDiskOnly:
		return []Finding{warning(ref, "in mode DiskOnly the disk has the only vote: if the disk fails, the cluster loses quorum; use NodeAndDiskMajority")}
	case voters == 0:
		return []Finding{fail(ref, "no node has a vote: set spec.votes to 1 on at least one Node")}
	case voters%2 == 0 && s.Quorum.Spec.Witness == nil:
		return []Finding{warning(ref, "%d nodes vote, and there is no witness: in an even network split at most one predetermined half keeps quorum, "+
			"and if that half fails, all groups stop; add a witness ("+manual.URL+"how-to/witness.md), or remove one node's vote", voters)}
	}
	return nil
}

func witness(s *scene) []Finding {
	if s.Quorum == nil || s.Quorum.Spec.Witness == nil {
		return nil
	}
	var found []Finding
	for _, n := range s.reported() {
		for _, p := range n.Status.Agent.Problems {
			if p.Reason == v1alpha1.ProblemWitness {
				found = append(found, fail([]string{nodeRef(n), "QuorumConfig/" + s.Quorum.Name}, "%s cannot use the witness %s: %s", n.Name, p.Object, p.Message))
			}
		}
	}
	return found
}

// fencing looks for groups that could go on, for a while, on a host that hangs (O14).
func fencing(s *scene) []Finding {
	found := fenceDevices(s)
	t := s.tryOut()
	if t.refused != "" {
		return append(found, unknown(s.clusterRef(), "%s", t.refused))
	}
	result := v1alpha1.ValidationWarning
	if s.Cluster != nil && s.Cluster.Spec.RequireFencing {
		result = v1alpha1.ValidationFail // such nodes do not get the group
	}
	now := t.world.Snapshot()
	for i := range now.Groups {
		g := &now.Groups[i]
		var unsafe []string
		for _, n := range s.owners[g.Key] {
			at := slices.IndexFunc(now.Nodes, func(m model.Node) bool { return m.Name == n.Name })
			if n.Status.Agent != nil && at >= 0 && policy.UnsafeFencing(g, &now.Nodes[at]) {
				unsafe = append(unsafe, n.Name)
			}
		}
		if len(unsafe) > 0 {
			found = append(found, finding(result, []string{groupRef(g.Key)}, "if a node (%s) hangs, only the self-fence deadline stops the group there: "+
				"arm a watchdog (selfFence.watchdogDevice), configure power fencing, or make every resource of the group depend on a disk with "+
				"reservations or a virtual IP", some(unsafe)))
		}
	}
	return found
}

// fenceDevices reports the devices that have given the agents no status, or a wrong one.
func fenceDevices(s *scene) []Finding {
	var found []Finding
	for _, n := range s.reported() {
		for _, p := range n.Status.Agent.Problems {
			if problem.Of(p).Check == problem.FencingCheck {
				found = append(found, fail([]string{nodeRef(n)}, "fencing of %s: %s", p.Object, p.Message))
			}
		}
	}
	return found
}
