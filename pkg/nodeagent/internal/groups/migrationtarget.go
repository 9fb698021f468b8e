package groups

import (
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// lateReleaseTimeout is how long a target with a complete image waits for the release after policy has recorded the
// move.
const lateReleaseTimeout = 5 * time.Second

func keyOf(r *monitor.GroupReport) kube.Key {
	return kube.Key{Namespace: r.Group.Namespace, Name: r.Group.Name}
}

// unreleased reports whether this host has an image that still waits for its release.
func unreleased(m monitor.Migration) bool {
	return m.Phase == monitor.MigrationReceiving || m.Phase == monitor.MigrationReceived
}

// asTarget is asSuccessor with the target's part of a live migration.
func (rec *Reconciler) asTarget(
	w *apicache.Reader, g *v1alpha1.ResourceGroup, h *openHandOver, withdrawal *v1alpha1.Assignment,
	s *state.Snapshot, released bool,
) *v1alpha1.Assignment {
	if h.heard.Step == stepReleased {
		h.image = h.heard.Image
		return rec.asSuccessor(h, withdrawal, s, true)
	}
	next := rec.asSuccessor(h, withdrawal, s, released)
	report := rec.reportOf(h.key(), h.UID)
	if released || report.Running != 0 || rec.cfg.Migrations == nil {
		return next
	}
	m := report.Migration
	switch {
	case unreleased(m) && rec.cfg.Evacuation.Closed.Load():
		rec.cfg.Migrations.Discard(h.UID, "the node is shutting down")
	case unreleased(m) && h.heard.says(stepFailed, m.Image):
		rec.cfg.Migrations.Discard(h.UID, h.heard.Reason)
	case unreleased(m) && h.heard.Step == stepOffered && h.heard.Image.Attempt > m.Image.Attempt:
		rec.cfg.Migrations.Discard(h.UID, "the source has begun again")
	case h.heard.Step == stepOffered && h.heard.Image != m.Image && h.ready:
		rec.receive(w, g, withdrawal, h.heard.Image)
	}
	rec.tellSource(h, rec.reportOf(h.key(), h.UID))
	if unreleased(m) {
		return nil
	}
	return next
}

// receive has the monitor take the image for the assignment that the hand-over reserves.
func (rec *Reconciler) receive(
	w *apicache.Reader, g *v1alpha1.ResourceGroup, withdrawal *v1alpha1.Assignment, id monitor.ImageID,
) {
	around, err := rec.contextOf(w, g)
	if err != nil || around == nil || around.unaccepted(g) != "" {
		return // the source gives up after readyTimeout
	}
	next := withdrawal.Unproven[1]
	if d, err := desiredOf(g, assignmentTo(next, next.Epoch, withdrawal), around); err == nil {
		rec.cfg.Lease.SetActive(true) // the guardian watches the image's process (O72)
		rec.cfg.Migrations.Receive(d, id)
	}
}

// tellSource reports how far the image has come. The target confirms an image only while it could start the group.
func (rec *Reconciler) tellSource(h *openHandOver, report *monitor.GroupReport) {
	m := report.Migration
	switch {
	case !h.covers(m.Image):
	case m.Phase == monitor.MigrationReceiving:
		rec.tell(h.From.ID, report, m.Image, stepReceiving, "")
	case m.Phase == monitor.MigrationReceived && h.ready:
		rec.tell(h.From.ID, report, m.Image, stepReceived, "")
	case m.Phase == monitor.MigrationDiscarding || m.Phase == monitor.MigrationDiscarded:
		rec.tell(h.From.ID, report, m.Image, stepFailed, m.Failure)
	}
}

// lateHandOver returns the hand-over of a complete image if a is the assignment that it has reserved, or else the zero
// value.
func lateHandOver(report *monitor.GroupReport, a *v1alpha1.Assignment) handOver {
	id := report.Migration.Image
	if a == nil || a.Node == "" || report.Migration.Phase != monitor.MigrationReceived {
		return handOver{}
	}
	owner := model.Member{ID: model.NodeID(a.NodeID), Generation: model.Generation(a.Generation)}
	if owner != id.To || model.Epoch(a.Epoch) != id.Epoch+1 && enforced(ruleOwnRelease) {
		return handOver{}
	}
	return messageAbout(report, id).handOver()
}

// awaitLateRelease delays the reserved assignment until the source has released the image. The assignment alone does
// not show whether the guest has run on the source since the copy, so without an answer the guest boots (O70).
func (rec *Reconciler) awaitLateRelease(
	h *openHandOver, report *monitor.GroupReport, a *v1alpha1.Assignment,
) *v1alpha1.Assignment {
	id := report.Migration.Image
	now := rec.cfg.Clock.Now()
	if h.recordedAt == 0 {
		h.recordedAt = now
	}
	switch {
	case h.heard.says(stepReleased, id) || !enforced(ruleOwnRelease):
		h.image = id
		return a
	case now >= h.recordedAt+lateReleaseTimeout || !enforced(ruleLateRelease):
		return a
	}
	rec.tell(h.From.ID, report, id, stepReceived, "")
	h.due = now + readyInterval/4
	return nil
}

// releasedImage returns the image that the current pass hands over with an assignment, or the zero value.
func (rec *Reconciler) releasedImage(key kube.Key) monitor.ImageID {
	if h := rec.loop.handOvers[key]; h != nil {
		return h.image
	}
	return monitor.ImageID{}
}

// endOtherMigration ends a migration that does not belong to the current hand-over, which may be none.
func (rec *Reconciler) endOtherMigration(report *monitor.GroupReport, h handOver) {
	if h.covers(report.Migration.Image) {
		return
	}
	const why = "the hand-over has ended"
	rec.abortMigration(report, why)
	if unreleased(report.Migration) {
		rec.cfg.Migrations.Discard(report.Group.UID, why)
	}
}
