package assignment

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Source says where the node takes its assignments from: the API server, the journal, or neither. It is immutable.
type Source struct {
	// View is the view in which the journal chose this source.
	View *membership.View
	// Autonomy is Config.Decides of package autonomy: the Cluster allows decisions without the API server.
	Autonomy bool
	// Closed blocks all assignments until the next source is set.
	Closed bool
	// UseAPI allows the API server's assignments in View (J2).
	UseAPI bool
	// Pending is true while the node uses its journal instead. Journal reads its objects, and is nil if it has none yet.
	Pending bool
	Journal *apicache.Reader
	// AllReported is true once all members of View have announced whether they use a journal.
	AllReported bool
	// Status is status.agent.journal; nil for nothing.
	Status *v1alpha1.AgentJournal
	// Session describes the journal's state for operators; it may be empty.
	Session string
	// Decided is what the API server does not have yet.
	Decided []LocalDecision
}

// reader returns the reader whose assignments the node may apply, or nil if it may apply none. api is the API cache, nil if
// unusable.
func (o *Source) reader(s *state.Snapshot, api *apicache.Reader) *apicache.Reader {
	switch {
	case o.Closed:
		return nil
	case o.Pending:
		return o.Journal
	case s.MembersPending() && enforced(ruleMembers):
		return nil
	case o.autonomous(s) && (!o.UseAPI || !o.View.Equal(s.View)):
		return nil // who is in this view, and what they have said, is not known yet
	}
	return api
}

// MayPublish reports whether the view may be published: at once without autonomy, otherwise when every member has reported
// whether it uses a journal.
func (o *Source) MayPublish(s *state.Snapshot) bool {
	return !o.autonomous(s) && !o.Pending || o.AllReported && o.View.Equal(s.View)
}

// autonomous reports whether the Cluster allows sessions. A source from before the journal's first step lacks the setting.
func (o *Source) autonomous(s *state.Snapshot) bool {
	return o.Autonomy || s.Settings != nil && s.Settings.Autonomy
}
