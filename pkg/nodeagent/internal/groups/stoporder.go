package groups

import "github.com/quorate/quorate/pkg/model"

// blockedStops returns the groups that must keep running for now. providers maps each group that has yet to stop to the groups that it
// depends on. Dependencies within a cycle are ignored, since its groups would wait for each other forever.
func blockedStops(providers map[model.GroupKey][]model.GroupKey) map[model.GroupKey]bool {
	blocked := map[model.GroupKey]bool{}
	for dependent, list := range providers {
		for _, provider := range list {
			if !blocked[provider] && !reaches(providers, provider, dependent, map[model.GroupKey]bool{}) {
				blocked[provider] = true
			}
		}
	}
	return blocked
}

func reaches(edges map[model.GroupKey][]model.GroupKey, from, to model.GroupKey, seen map[model.GroupKey]bool) bool {
	if from == to {
		return true
	}
	seen[from] = true
	for _, next := range edges[from] {
		if !seen[next] && reaches(edges, next, to, seen) {
			return true
		}
	}
	return false
}
