package groups

import (
	"slices"

	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/monitor"
)

// waitsForNamesake defers a group's start while a deleted group of the same name still runs here. Resources name their group by its
// name, so both groups have the same resources, and each would start or stop them in its own order (S6).
func (rec *Reconciler) waitsForNamesake(key kube.Key, uid string) bool {
	if rec.loop.running[uid] != 0 || !rec.namesakeRuns(key, uid) {
		return false
	}
	rec.loop.deferred[key] = uid
	return true
}

func (rec *Reconciler) namesakeRuns(key kube.Key, uid string) bool {
	return slices.ContainsFunc(rec.cfg.Monitor.Named(key.Namespace, key.Name), func(r monitor.GroupReport) bool {
		return r.Group.UID != uid && r.Running != 0
	})
}

// resumeDeferred adds the groups whose namesakes have stopped to dirty.
func (rec *Reconciler) resumeDeferred(dirty map[kube.Key]bool) {
	for key, uid := range rec.loop.deferred {
		if !rec.namesakeRuns(key, uid) {
			dirty[key] = true
			delete(rec.loop.deferred, key)
		}
	}
}
