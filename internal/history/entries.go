package history

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

const (
	// DrillTokenPrefix begins the token of each move that a drill requests.
	DrillTokenPrefix = "drill-"
	// ReasonDrill is the reason of such a move in the history.
	ReasonDrill = "Drill"
)

// FailedDrillToken returns the prefix of the token with which a drill returns a group after a standby has failed. The manager then
// records the failure even if it saw none, as when a resource hung while starting or was restarted in place.
func FailedDrillToken(node string) string { return DrillTokenPrefix + "failed." + node + "." }

// Entries returns a group's failovers and moves, oldest first. If the status has no history yet, they are derived from lastFailover
// and lastMove. The caller must not change the result.
func Entries(st *v1alpha1.ResourceGroupStatus) []v1alpha1.HistoryEntry {
	if len(st.History) > 0 {
		return st.History
	}
	var list []v1alpha1.HistoryEntry
	if f := st.LastFailover; f != nil && f.Time != nil {
		list = append(list, failoverEntry(st))
	}
	if isMove(st) {
		list = append(list, moveEntry(st))
	}
	for i := range list {
		if e := &list[i]; e.Outcome == v1alpha1.MovePending && e.Epoch < epochOf(st) {
			e.Outcome, e.Message = v1alpha1.MoveFailed, "the group was not seen online before its next assignment"
		}
	}
	slices.SortStableFunc(list, inOrder)
	return list
}

// inOrder prefers epochs to times, which come from the clocks of different hosts.
func inOrder(a, b v1alpha1.HistoryEntry) int {
	if a.Epoch != 0 && b.Epoch != 0 {
		return cmp.Compare(a.Epoch, b.Epoch)
	}
	return a.Time.Compare(b.Time.Time)
}

// decidedAt refines the time of a record, which has whole seconds, with that of its assignment.
func decidedAt(st *v1alpha1.ResourceGroupStatus, epoch int64, recorded *metav1.Time) metav1.MicroTime {
	if a := st.Assignment; a != nil && a.Epoch == epoch && a.Time != nil && a.Time.Unix() == recorded.Unix() {
		return *a.Time
	}
	return metav1.NewMicroTime(recorded.Time)
}

func failoverEntry(st *v1alpha1.ResourceGroupStatus) v1alpha1.HistoryEntry {
	f := st.LastFailover
	e := v1alpha1.HistoryEntry{
		Kind: v1alpha1.HistoryFailover, Time: decidedAt(st, f.Epoch, f.Time), From: f.From, To: f.To, Epoch: f.Epoch, Reason: f.Reason,
		Outcome: v1alpha1.MovePending, Downtime: f.Phases.Total, Phases: f.Phases, Proofs: f.Proofs,
	}
	if f.Phases.Online != nil {
		e.Outcome = v1alpha1.MoveCompleted
	}
	return e
}

// isMove reports whether lastMove deserves an entry. It also records requests for the current owner, new epochs for the same owner,
// and requests that a failover happened to fulfil.
func isMove(st *v1alpha1.ResourceGroupStatus) bool {
	m := st.LastMove
	switch {
	case m == nil || m.Time == nil:
		return false
	case m.Outcome == v1alpha1.MoveRefused || m.Outcome == v1alpha1.MoveFailed:
		return true
	case m.Epoch == 0:
		return m.From != "" && m.From != m.To
	}
	return m.From != m.To && (st.LastFailover == nil || st.LastFailover.Epoch != m.Epoch)
}

func moveEntry(st *v1alpha1.ResourceGroupStatus) v1alpha1.HistoryEntry {
	m := st.LastMove
	e := v1alpha1.HistoryEntry{
		Kind: v1alpha1.HistoryMove, Time: decidedAt(st, m.Epoch, m.Time), From: m.From, To: m.To, Epoch: m.Epoch,
		Outcome: m.Outcome, Message: shorten(m.Message), Token: m.Token,
	}
	switch {
	case strings.HasPrefix(m.Token, DrillTokenPrefix):
		e.Reason = ReasonDrill
	case m.Token != "" || m.Outcome == v1alpha1.MoveRefused:
		e.Reason = string(model.ReasonMove)
	case st.Assignment != nil && st.Assignment.Epoch == m.Epoch:
		e.Reason = st.Assignment.Reason
	}
	if m.Outcome == v1alpha1.MoveRefused {
		e.Epoch = 0
	}
	return e
}

// entries returns the history after the change.
func (c *Change) entries() []v1alpha1.HistoryEntry {
	list := slices.Clone(Entries(c.Before))
	var added []v1alpha1.HistoryEntry
	if f := c.After.LastFailover; f != nil && f.Time != nil && !equality.Semantic.DeepEqual(f, c.Before.LastFailover) {
		if e := failoverEntry(c.After); !updateFailover(list, &e) {
			added = append(added, e)
		}
	}
	if open := latest(list); open != nil && c.replaces(open) {
		open.Outcome, open.Message = v1alpha1.MoveFailed, "a later request replaced it"
	}
	if isMove(c.After) && !equality.Semantic.DeepEqual(c.After.LastMove, c.Before.LastMove) {
		if e := c.newMove(); !updateMove(list, &e) {
			added = append(added, e)
		}
	}
	slices.SortStableFunc(added, inOrder)
	for i := range added {
		if open := latest(list); open != nil && open.Outcome == v1alpha1.MovePending && added[i].Outcome != v1alpha1.MoveRefused {
			c.fail(open, "the group was reassigned before it came online ("+added[i].Reason+")")
		}
		list = append(list, added[i])
	}
	if e := latest(list); e != nil {
		c.follow(e)
	}
	return list
}

// replaces reports whether the change fulfils another request in place of the move that is under way.
func (c *Change) replaces(open *v1alpha1.HistoryEntry) bool {
	m := c.After.LastMove
	underWay := open.Kind == v1alpha1.HistoryMove && open.Outcome == v1alpha1.MovePending
	if !underWay || m == nil || m.Outcome != v1alpha1.MoveCompleted || m.Epoch <= open.Epoch {
		return false
	}
	return c.After.Assignment != nil && c.After.Assignment.Reason == string(model.ReasonMove) && m.To != open.To
}

func (c *Change) newMove() v1alpha1.HistoryEntry {
	e := moveEntry(c.After)
	if e.Outcome == v1alpha1.MoveCompleted && e.Epoch > epochOf(c.Before) {
		e.Outcome = v1alpha1.MovePending // until the group is online
	}
	if e.Outcome == v1alpha1.MoveRefused {
		e.From, e.Time = cmp.Or(e.From, c.Before.Owner), metav1.NewMicroTime(c.Time.Truncate(time.Microsecond))
	}
	return e
}

// latest returns the newest entry that moved the group, or nil.
func latest(list []v1alpha1.HistoryEntry) *v1alpha1.HistoryEntry {
	for i := len(list) - 1; i >= 0; i-- {
		if list[i].Outcome != v1alpha1.MoveRefused {
			return &list[i]
		}
	}
	return nil
}

// existing returns the entry of which next is a later state, or nil. The second step of a move has a new epoch and the same time.
func existing(list []v1alpha1.HistoryEntry, next *v1alpha1.HistoryEntry) *v1alpha1.HistoryEntry {
	open := latest(list)
	for i := range list {
		e := &list[i]
		secondStep := e == open && e.Outcome == v1alpha1.MovePending && (e.From == next.From || next.Kind == v1alpha1.HistoryMove && e.Token == next.Token)
		if e.Kind == next.Kind && e.Time.Unix() == next.Time.Unix() && (e.Epoch == next.Epoch || secondStep) {
			return e
		}
	}
	return nil
}

// updateFailover reports whether the list has the failover already, and updates it.
func updateFailover(list []v1alpha1.HistoryEntry, next *v1alpha1.HistoryEntry) bool {
	e := existing(list, next)
	if e == nil {
		return false
	}
	if e.Downtime == nil {
		next.Time = e.Time
		*e = *next
	}
	return true
}

// updateMove reports whether the list has the move already, and updates it. lastMove is Completed as soon as the new owner is
// assigned, but the entry stays Pending until the group is online.
func updateMove(list []v1alpha1.HistoryEntry, next *v1alpha1.HistoryEntry) bool {
	if next.Outcome == v1alpha1.MoveRefused {
		return next.Token != "" && slices.ContainsFunc(list, func(e v1alpha1.HistoryEntry) bool { return e.Token == next.Token && e.Outcome == next.Outcome })
	}
	e := existing(list, next)
	if e == nil {
		return false
	}
	if e.Outcome == v1alpha1.MovePending {
		e.To, e.Epoch, e.Token, e.Message = next.To, next.Epoch, next.Token, next.Message
	}
	return true
}

// follow updates the newest entry from the group's state.
func (c *Change) follow(e *v1alpha1.HistoryEntry) {
	a := c.After.Assignment
	// An entry that has failed can still complete, if the owner restarts the resource with success.
	restarted := e.Outcome == v1alpha1.MoveFailed && e.Downtime == nil && e.Epoch == epochOf(c.Before) && e.Epoch == epochOf(c.After) &&
		c.Before.State != v1alpha1.GroupOnline && online(c.After)
	switch {
	case a == nil || e.Outcome != v1alpha1.MovePending && !restarted:
	case a.Node == "" && a.Target == "":
		c.fail(e, "the group was left offline ("+a.Reason+")")
	case a.Node == "":
	case online(c.After) || !slices.ContainsFunc(c.Resources, wanted):
		c.complete(e)
	case c.After.State == v1alpha1.GroupFailed:
		e.To, e.Epoch = a.Node, a.Epoch
		c.fail(e, "")
	}
}

func wanted(r *v1alpha1.Resource) bool { return r.Spec.DesiredState != v1alpha1.DesiredOffline }

func (c *Change) fail(e *v1alpha1.HistoryEntry, otherwise string) {
	e.Outcome, e.Message = v1alpha1.MoveFailed, shorten(cmp.Or(c.failure(e.To), otherwise))
}

func (c *Change) complete(e *v1alpha1.HistoryEntry) {
	// A Pending move has a message only if it was diverted to a node other than the requested one.
	if e.Outcome == v1alpha1.MovePending && e.Message != "" {
		e.Outcome = v1alpha1.MoveFailed
	} else {
		e.Outcome, e.Message = v1alpha1.MoveCompleted, ""
	}
	e.To = c.After.Owner
	if e.Kind == v1alpha1.HistoryFailover {
		return
	}
	e.Epoch = epochOf(c.After)
	if down := c.Time.Sub(e.Time.Time); down > 0 && online(c.After) {
		e.Downtime = &metav1.Duration{Duration: down.Round(time.Millisecond)}
	}
}
