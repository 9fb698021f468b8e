package validation

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

const checkpointSuspended = "; until then, the resource's files are neither saved nor restored"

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
			f.Message += checkpointSuspended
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
	for _, other := range o.Resources {
		s.refused[nameOf(other)] = snapshot.LastAccepted(other) == nil && s.forbidden(other)
	}
	for _, c := range s.compareClaims() {
		if c.unsafe != "" && nameOf(c.by) == nameOf(r) {
			return c.unsafe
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
	return "", ""
}
