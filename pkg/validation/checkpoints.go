package validation

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// checkpoints refuses paths that cannot follow their resource. A path that is already accepted gets only a warning, and the agents
// leave the resource's files alone: an earlier release accepted any path, and a refusal would keep a running group from failing over.
func checkpoints(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		var warning Finding
		for i, c := range r.Spec.Checkpoints {
			reason, message := s.checkpointProblem(r, c.Path)
			if reason == "" {
				continue
			}
			f := aboutResource(r, fmt.Sprintf("spec.checkpoints[%d].path", i), reason, message)
			if !checkpointAccepted(r, c.Path) {
				return f, true
			}
			f.Message += "; until then, the resource's files are neither saved nor restored"
			warning = warn(f)
		}
		return warning, warning.Warning
	})
}

// InactiveCheckpoints returns why agents must neither save nor restore the checkpoints of an accepted resource, or "". o needs the
// Cluster, the resource's group and all resources of the cluster.
func InactiveCheckpoints(o *snapshot.Objects, r *v1alpha1.Resource) string {
	if o.FunctionalLevel() < version.Level2 {
		return fmt.Sprintf("checkpoints need functional level %d: upgrade all agents (see the Cluster's condition Upgraded)", version.Level2)
	}
	s := newScope(o)
	for _, c := range r.Spec.Checkpoints {
		if _, message := s.checkpointProblem(r, c.Path); message != "" {
			return message
		}
	}
	return ""
}

func checkpointAccepted(r *v1alpha1.Resource, path string) bool {
	last := snapshot.LastAccepted(r)
	return last != nil && slices.Contains(last.Spec.Checkpoints, v1alpha1.Checkpoint{Path: path})
}

func (s *scope) checkpointAllowed(r *v1alpha1.Resource, path string) bool {
	return s.anyEntry(r, func(e v1alpha1.AllowedResourceTypes) bool {
		return slices.ContainsFunc(e.CheckpointRoots, func(root string) bool { return below(path, root) })
	})
}

func (s *scope) checkpointProblem(r *v1alpha1.Resource, path string) (reason, message string) {
	g := s.groups[snapshot.GroupKeyOf(r)]
	switch {
	case g == nil || s.Cluster == nil:
		return "", ""
	case snapshot.Balanced(g):
		return v1alpha1.ResourceReasonNotShareable,
			fmt.Sprintf("group %s has mode LoadBalanced, so its files have no single owner: remove spec.checkpoints", g.Name)
	case !s.checkpointAllowed(r, path):
		return v1alpha1.ResourceReasonNotAllowed, fmt.Sprintf("%q is not under any of the checkpointRoots that Cluster %s allows for %s in "+
			"namespace %s: add it to spec.allowedResourceTypes", path, s.Name, r.Spec.Type, r.Namespace)
	}
	overlaps := func(other string) bool { return below(path, other) || below(other, path) }
	for _, other := range s.Resources {
		if mount := snapshot.MountPath(other); overlaps(mount) && (snapshot.LastAccepted(other) != nil || !s.forbidden(other)) {
			return v1alpha1.ResourceReasonPathInUse, fmt.Sprintf("%q overlaps with the mount path of Resource %s/%s, whose files already "+
				"follow their group: name only files of the host", path, other.Namespace, other.Name)
		}
		for _, c := range other.Spec.Checkpoints {
			if nameOf(other) != nameOf(r) && overlaps(c.Path) && s.checkpointAllowed(other, c.Path) && keepsCheckpoint(other, c.Path, r, path) {
				return v1alpha1.ResourceReasonPathInUse, fmt.Sprintf("%q overlaps with the checkpoint %q of Resource %s/%s: name each path "+
					"in only one resource", path, c.Path, other.Namespace, other.Name)
			}
		}
	}
	return "", ""
}

// keepsCheckpoint reports whether a wins against b: an accepted path goes before a new one, and then age decides.
func keepsCheckpoint(a *v1alpha1.Resource, pathOfA string, b *v1alpha1.Resource, pathOfB string) bool {
	if accepted := checkpointAccepted(a, pathOfA); accepted != checkpointAccepted(b, pathOfB) {
		return accepted
	}
	return olderFirst(a, b) < 0
}
