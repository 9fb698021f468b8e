package inventory

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

// withoutIgnoredFiles drops the reports of hidden files for the mount paths in any failoverChecks.ignore. A package
// fills its data directory on every standby, and again at each upgrade.
func withoutIgnoredFiles(problems []v1alpha1.AgentProblem, resources []*v1alpha1.Resource) []v1alpha1.AgentProblem {
	var ignored []string
	for _, r := range resources {
		if checks := r.Spec.FailoverChecks; checks != nil {
			ignored = append(ignored, checks.Ignore...)
		}
	}
	return slices.DeleteFunc(problems, func(p v1alpha1.AgentProblem) bool {
		isIgnoredDisk := func(r *v1alpha1.Resource) bool {
			disk := typespec.DiskOf(&r.Spec)
			return disk.Device == p.Object && slices.Contains(ignored, disk.MountPath)
		}
		return p.Reason == typespec.ProblemMountPointNotEmpty && slices.ContainsFunc(resources, isIgnoredDisk)
	})
}
