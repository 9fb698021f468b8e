package publish

import (
	"sync/atomic"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// rollCall answers the leading manager's roll call (O24). The zero value is ready for use.
type rollCall struct {
	// seen is the last token that the cache has delivered.
	seen atomic.Pointer[string]
	// token and answer belong to the worker that writes the Node's status.
	token, answer string
}

// isNew reports whether a changed Cluster brings a token that was not seen before.
func (r *rollCall) isNew(c *v1alpha1.Cluster) bool {
	last := r.seen.Swap(new(c.Status.RollCall))
	return last == nil || *last != c.Status.RollCall
}

// update returns the value for status.agent.rollCall. The manager takes an answer as proof of two things. The report is complete,
// so begun must have been true before the groups' reports were collected. And no view has excluded this node, so it must be acting.
func (r *rollCall) update(w *apicache.Reader, s *state.Snapshot, begun bool) (string, error) {
	if !begun || !s.Acting || s.View == nil || s.Settings == nil {
		return r.answer, nil
	}
	cluster, err := w.Cluster(s.Settings.Cluster)
	if err != nil {
		return "", err
	}
	if cluster != nil && cluster.Status.RollCall != "" && cluster.Status.RollCall != r.token {
		r.token, r.answer = cluster.Status.RollCall, snapshot.AnswerRollCall(cluster.Status.RollCall, s.View.ID.Number)
	}
	return r.answer, nil
}
