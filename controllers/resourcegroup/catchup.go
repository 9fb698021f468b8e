package resourcegroup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

const (
	// reportPatience is how long a member of the view that has not told what it runs is waited for. One that has no way to the API
	// server must not hold up the others for longer.
	reportPatience = 5 * time.Second
	awaitedAgain   = 250 * time.Millisecond
)

// awaitsReports says that a member of the view has not told yet what it runs in its present life. That may be a group of which the API server knows
// nothing, or not where it is, since a backup was restored: only its report keeps another node from starting it, too. The wait is counted from when
// this manager first sees that somebody is missing, as it may have begun to lead a moment ago.
func (r *Reconciler) awaitsReports(o *snapshot.Objects, now time.Time) bool {
	if !o.Unheard() {
		r.unheard.Delete(o.Name)
		return false
	}
	since, _ := r.unheard.LoadOrStore(o.Name, now)
	return now.Sub(since.(time.Time)) < reportPatience
}

// catchUp writes the page of the journal that the reporter has published, in its order, and acknowledges it in the Cluster. Each step is
// safe to be the last one before a crash: what is written already is found written. Nothing is started or stopped by it, since the nodes
// go by the journal until all of it is written.
func (r *Reconciler) catchUp(ctx context.Context, o *snapshot.Objects) error {
	page, token := o.JournalPage()
	if o.Cluster == nil || token == "" || o.Cluster.Status.JournalWritten == token {
		return nil
	}
	entries, err := replica.ReadPage(page)
	if err != nil {
		return fmt.Errorf("cluster %s: %w", o.Name, err)
	}
	completed := r.addOutcomes(o, entries)
	if err := r.summarize(inventory.AtOnce(ctx), o, completed); err != nil {
		return err
	}
	written := r.Precedence.Decide()
	err = r.writePage(inventory.AtOnce(ctx), o, entries)
	if written(); err != nil {
		return err
	}
	r.pageWritten(o.Name, token)
	acknowledged := o.Cluster.DeepCopy()
	acknowledged.Status.JournalWritten = token
	// Whoever else writes this status counts what has just been written: with a lock on its version, a busy cluster could never be acknowledged.
	// That a page is written stays true whatever the status says beside it.
	if err := r.Client.Status().Patch(ctx, acknowledged, client.MergeFrom(o.Cluster)); err != nil {
		return fmt.Errorf("acknowledging the journal of cluster %s: %w", o.Name, err)
	}
	return nil
}

// writePage writes the entries of each group in their order, and the groups side by side: after the death of a large host there are a thousand. What
// operators asked for may concern several objects; then all keep their order.
func (r *Reconciler) writePage(ctx context.Context, o *snapshot.Objects, entries []replica.Entry) error {
	entries, err := r.writeProofs(ctx, o, entries)
	if err != nil {
		return err
	}
	done, places := writtenAlready(o.Groups, entries), make(map[string]int, len(o.Groups))
	for i, g := range o.Groups {
		places[g.Identity()] = i
	}
	asked := slices.ContainsFunc(entries, func(e replica.Entry) bool { return e.Request != nil })
	resources := o.ResourcesByGroup()
	var lines [][]int // the entries that wait for each other
	lineOf := map[string]int{}
	for i := range entries {
		about := entries[i].UID
		if asked {
			about = ""
		}
		line, found := lineOf[about]
		if !found {
			line = len(lines)
			lineOf[about], lines = line, append(lines, nil)
		}
		lines[line] = append(lines[line], i)
	}
	return inventory.InParallel(r.ParallelWrites, len(lines), func(line int) error {
		for _, i := range lines[line] {
			e, err := &entries[i], error(nil)
			at, there := places[e.UID]
			switch {
			case e.Request != nil:
				err = r.writeRequest(ctx, o, e, entries[i+1:])
			case !there: // the group is gone, or was made again: there is nothing to change
			case i < done[e.UID]:
				err = r.finishEntry(ctx, o, at, e, e.Events) // written by an earlier attempt, though its Events may not be
			default:
				err = r.writeEntry(ctx, o, at, e, resources[snapshot.Key(o.Groups[at])])
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// writtenAlready counts, by the group's UID, the entries up to the last one that the group's status shows just as it is in the journal: an earlier
// attempt wrote them. Writing them again would show the group's past once more, and whoever follows its status would have to follow that.
func writtenAlready(groups []*v1alpha1.ResourceGroup, entries []replica.Entry) map[string]int {
	done := map[string]int{}
	for _, g := range groups {
		for i := range entries {
			if entries[i].UID == g.Identity() && entries[i].Request == nil && equality.Semantic.DeepEqual(entries[i].StatusOver(&g.Status), &g.Status) {
				done[entries[i].UID] = i + 1
			}
		}
	}
	return done
}

// writeEntry writes one entry, about the group at a place of the objects.
func (r *Reconciler) writeEntry(ctx context.Context, o *snapshot.Objects, at int, e *replica.Entry, resources []*v1alpha1.Resource) error {
	g := o.Groups[at]
	after := e.Written(&g.Status)
	if after != nil && !equality.Semantic.DeepEqual(after, &g.Status) {
		written := g.DeepCopy()
		written.Status = *after.DeepCopy()
		history.Record(g, &history.Change{Before: &g.Status, After: &written.Status, Resources: resources, Nodes: o.Nodes, Time: e.Time})
		if err := r.Client.Status().Update(ctx, written); err != nil {
			if err = r.lost(g, err); err != nil {
				return wrap("applying the journal to", g, err)
			}
			return nil
		}
		r.recent.Wrote(g.ResourceVersion, written)
		o.Groups[at] = written
		tellJournal(log.FromContext(ctx), g, written, e)
	}
	events := e.Events
	if e.Decided && e.Outdated(o.Groups[at].Status.Assignment) {
		events = append(slices.Clone(events), superseded(o.Groups[at], e))
	}
	return r.finishEntry(ctx, o, at, e, events)
}

// finishEntry does what an entry asks for beside the group's status.
func (r *Reconciler) finishEntry(ctx context.Context, o *snapshot.Objects, at int, e *replica.Entry, events []status.Event) error {
	g := o.Groups[at]
	if e.Move != "" && g.Annotations[v1alpha1.MoveToAnnotation] == e.Move {
		patched, err := r.patchMeta(ctx, g, removeMove)
		if err != nil {
			return wrap("removing the completed move request of", g, err)
		}
		g = patched
	}
	o.Groups[at] = g
	return r.recordPast(ctx, g, e, events)
}

// recordPast records the Events of an entry at its time.
func (r *Reconciler) recordPast(ctx context.Context, about client.Object, e *replica.Entry, events []status.Event) error {
	if r.Past == nil {
		return nil
	}
	err := r.Past(ctx, about, e.ID.String(), e.Time, events)
	if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsNotFound(err) {
		// No later attempt would be better, such as in a namespace that is going away: what happened is in the status all the same.
		log.FromContext(ctx).Error(err, "Failed to record an Event for a decision made without the API server", "entry", e.ID.String())
		return nil
	}
	return err
}

// superseded tells of a decision that stands no more.
func superseded(g *v1alpha1.ResourceGroup, e *replica.Entry) status.Event {
	epoch := int64(0)
	if a := e.Status.Assignment; a != nil {
		epoch = a.Epoch
	}
	return status.Event{
		Warning: true, Reason: "Superseded", Action: "CatchUp",
		Note: fmt.Sprintf("decided without the API server at epoch %d; the assignment of epoch %d takes precedence", epoch, replica.EpochOf(g)),
	}
}
