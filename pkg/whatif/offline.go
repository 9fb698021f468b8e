package whatif

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// StayOffline has a sentence for each group, by namespace/name, that names the resources which stay offline while the group runs.
func (w *World) StayOffline() map[string]string {
	if !slices.ContainsFunc(w.objects.Resources, desiredOffline) {
		return nil
	}
	notes := map[string]string{}
	for key, resources := range w.objects.ResourcesByGroup() {
		if slices.ContainsFunc(resources, desiredOffline) {
			notes[key.String()] = offlineNote(resources)
		}
	}
	return notes
}

func desiredOffline(r *v1alpha1.Resource) bool { return r.Spec.DesiredState == v1alpha1.DesiredOffline }

// offlineNote names the resources of one group that have desiredState Offline, and those that cannot start without them.
func offlineNote(resources []*v1alpha1.Resource) string {
	offline := map[string]bool{}
	unmet := func(d v1alpha1.Dependency) bool {
		return offline[d.Name] || len(d.AnyOf) > 0 && !slices.ContainsFunc(d.AnyOf, func(name string) bool { return !offline[name] })
	}
	var names []string
	for before := -1; before < len(names); {
		before = len(names)
		for _, r := range resources {
			switch {
			case offline[r.Name]:
			case desiredOffline(r):
				offline[r.Name], names = true, append(names, r.Name+" (desiredState Offline)")
			case slices.ContainsFunc(r.Spec.DependsOn, unmet):
				offline[r.Name], names = true, append(names, r.Name+" (needs an offline resource)")
			}
		}
	}
	return "resources that stay offline: " + strings.Join(names, ", ")
}

// noteOffline adds the resources that stay offline to the first action that starts each group on another node.
func (w *World) noteOffline(actions []Action) {
	notes := w.StayOffline()
	for i := range actions {
		if a := &actions[i]; a.To != "" && a.To != a.From && notes[a.Group] != "" {
			a.Message = strings.TrimPrefix(a.Message+"; "+notes[a.Group], "; ")
			delete(notes, a.Group)
		}
	}
}
