package journal

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/replica"
)

// shareCopy passes the copy of the objects that is on disk to the store.
func (j *Journal) shareCopy() {
	saved := cmp.Or(j.loop.saved, &autonomy.State{})
	j.cfg.State.SetStored(saved.Copy, saved.Pending)
}

func (j *Journal) openCopyReader() {
	if j.loop.reader == nil && j.loop.saved.Copy != nil && j.loop.saved.Copy.Cluster != nil {
		j.loop.reader = apicache.NewCopyReader(j.loop.saved.Copy.Objects(j.cfg.Cluster), j.cfg.Server)
	}
}

// setSource puts into force what the machine says now: all of it is on disk.
func (j *Journal) setSource(changed bool) {
	m, s := j.loop.machine, j.loop.last
	o := &assignment.Source{View: s.View, Autonomy: j.loop.config.Decides, UseAPI: m.ObeysAPI(), Pending: m.Pending(), AllReported: m.Told(), Status: j.agentStatus()}
	if o.Pending {
		j.openCopyReader()
		o.Journal, o.Session, o.Decided = j.loop.reader, m.String(), assignment.Decisions(j.loop.saved.Journal)
	}
	if m.Informed() {
		j.informedView.Store(informedMembers(j.informedView.Load(), s, o.Pending))
	}
	before := j.cfg.Gate.Current()
	if before.Pending != o.Pending {
		j.cfg.Log.Info("The source of assignments changed", "journal", o.Pending, "state", m.String())
	}
	if !m.Lost() {
		j.cfg.Problems.Set(partJournalLost, nil)
	}
	j.tellWitness()
	missed := j.cfg.Gate.Set(o)
	same := o.UseAPI == j.loop.usedAPI && before.AllReported == o.AllReported
	if changed || missed || !same || !reflect.DeepEqual(j.loop.notified, o.Status) {
		j.loop.usedAPI, j.loop.notified = o.UseAPI, o.Status
		var groups []*v1alpha1.ResourceGroup
		if same && before.Pending == o.Pending && before.View.Equal(o.View) && before.Journal != nil {
			groups = changedGroups(before.Journal, o.Journal)
		}
		j.cfg.State.AssignmentsChanged(groups)
	}
}

// changedGroups are those that differ in two copies that a journal goes by; nil when more than groups does. A commit concerns a few of thousands.
func changedGroups(before, after *apicache.Reader) []*v1alpha1.ResourceGroup {
	if before == after {
		return []*v1alpha1.ResourceGroup{}
	}
	a, b := apicache.CopyOf(before), apicache.CopyOf(after)
	if a == nil || b == nil || a.Cluster != b.Cluster || a.Quorum != b.Quorum || !slices.Equal(a.Nodes, b.Nodes) || !slices.Equal(a.Resources, b.Resources) ||
		len(a.Groups) != len(b.Groups) {
		return nil
	}
	changed := []*v1alpha1.ResourceGroup{}
	for i, g := range b.Groups {
		if g != a.Groups[i] {
			changed = append(changed, g)
		}
	}
	return changed
}

// agentStatus is status.agent.journal. Only the reporter publishes what is to be written, a page at a time.
func (j *Journal) agentStatus() *v1alpha1.AgentJournal {
	m := j.loop.machine
	pending := m.ViewPending()
	if !pending && !m.Lost() || !enforced(ruleShown) {
		return nil
	}
	out := &v1alpha1.AgentJournal{Pending: pending, Lost: m.Lost()}
	if enforced(ruleLastView) {
		out.LastView = int64(m.LastView())
	}
	entries := m.Journal()
	if len(entries) == 0 || j.loop.last.Reporter != j.loop.last.Self.ID || j.grows(entries) {
		return out
	}
	if w := j.loop.status; w != nil && w.Token == replica.TokenOf(entries[:min(len(entries), replica.PageEntries)]) {
		out.Page, out.Token = w.Page, w.Token
		return out
	}
	page, token, _, err := replica.Page(entries)
	if err != nil {
		j.cfg.Log.Error(err, "Failed to publish the journal")
		return out
	}
	out.Page, out.Token, j.loop.status = page, token, out
	return out
}
