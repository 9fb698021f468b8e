package assessment

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// ifEditable returns the advice, unless one of the resources belongs to the control plane, which refuses edits.
func (s *scene) ifEditable(advice string, refs ...string) string {
	protected := func(r *v1alpha1.Resource) bool {
		return snapshot.IsControlPlane(r) && slices.Contains(refs, resourceRef(r))
	}
	if slices.ContainsFunc(s.Resources, protected) {
		return ""
	}
	return advice
}

// adviceWithPinnedAPI corrects the advice for groups that no node can run, if a pinned control plane is among them.
func (s *scene) adviceWithPinnedAPI(advice string, groups []string) string {
	host := s.ControlPlaneHost()
	unpin := problem.Step{Template: problem.Group.Find("ControlPlanePinned").Advice, Node: host}.Text()
	switch {
	case host == "" || !slices.Contains(groups, v1alpha1.SystemNamespace+"/"+snapshot.ControlPlaneGroup):
		return advice
	case len(groups) == 1:
		return unpin
	}
	return unpin + "; for the other groups, " + advice
}
