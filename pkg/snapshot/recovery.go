package snapshot

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/model"
)

// addRecoveryFacts adds what policy needs to decide about a failed group. Healthy groups skip the hashing.
func addRecoveryFacts(group *model.Group, g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) {
	group.ReportOnlyDisks = reportOnlyDisks(resources)
	if value, set := g.Annotations[v1alpha1.RetryAnnotation]; set {
		if e, err := strconv.ParseInt(value, 10, 64); err == nil {
			group.RetryEpoch = epoch(e)
		}
	}
	if !slices.ContainsFunc(group.Reports, func(r model.OwnerReport) bool { return r.FailoverWanted != "" }) &&
		!slices.ContainsFunc(group.Failures, func(f model.Failure) bool { return f.SpecHash != "" }) {
		return
	}
	group.SpecHash = SpecHash(resources)
	group.ApplicationOnline = slices.ContainsFunc(resources, func(r *v1alpha1.Resource) bool {
		return r.Status.State == v1alpha1.ResourceOnline && Disk(r) == "" && r.Spec.IPAddress == nil && r.Spec.NetworkName == nil
	})
}

// failedOrAll returns the resources whose retry settings apply to the group: those that ask for a failover, or all if none does.
func failedOrAll(resources []*v1alpha1.Resource, reports []model.OwnerReport) []*v1alpha1.Resource {
	var failed []*v1alpha1.Resource
	for i := range reports {
		for _, r := range resources {
			if r.Name == reports[i].FailoverWanted {
				failed = append(failed, r)
			}
		}
	}
	if len(failed) == 0 {
		return resources
	}
	return failed
}

// SpecHash covers the parameters and dependencies of the resources, in any order.
func SpecHash(resources []*v1alpha1.Resource) string {
	specs := make(map[string]v1alpha1.ResourceSpec, len(resources))
	for _, r := range resources {
		specs[r.Name] = v1alpha1.ResourceSpec{ResourceParameters: r.Spec.ResourceParameters, DependsOn: r.Spec.DependsOn}
	}
	text, err := json.Marshal(specs)
	if err != nil {
		return "" // a failure without a hash always counts
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

func isolatedNetworks(agent *v1alpha1.AgentStatus) []string {
	var networks []string
	for _, i := range agent.Interfaces {
		if i.Reach == v1alpha1.NetworkIsolated {
			networks = append(networks, i.Network)
		}
	}
	return networks
}

func disksWith(agent *v1alpha1.AgentStatus, problem string) []string {
	var disks []string
	for _, p := range agent.Problems {
		if p.Reason == problem {
			disks = append(disks, p.Object)
		}
	}
	return disks
}

func reportOnlyDisks(resources []*v1alpha1.Resource) []string {
	var disks []string
	for _, r := range resources {
		if d := typespec.DiskOf(&r.Spec); d.MountHolders == v1alpha1.MountHoldersReport && r.Spec.DesiredState != v1alpha1.DesiredOffline {
			disks = append(disks, d.Device)
		}
	}
	return disks
}
