package publish

import (
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// With throttleGroups or more that wait for their next owner, statuses of resources give way, for no longer than throttleLimit after the view
	// that brought it about: more than a thousand groups take on the smallest of machines.
	throttleGroups = 20
	throttleLimit  = time.Minute
	// throttleInterval is how often it is looked who waits, throttlePause how long the status of a resource waits until it asks again.
	throttleInterval = 500 * time.Millisecond
	throttlePause    = 500 * time.Millisecond
	// throttleRest is the pause between two writes of the Node's status meanwhile. With a thousand groups it is the largest object of all.
	throttleRest = 3 * time.Second
	// sessionLimit replaces throttleLimit for the Node when the agents have decided themselves. It only gives the groups time to
	// start, because the manager replays a large journal from the Nodes' statuses.
	sessionLimit = 3 * time.Second
)

// Throttle defers informational status writes while the groups of a lost host are being reassigned, so that the API server
// handles the assignments first.
type Throttle struct {
	snapshot func() *state.Snapshot
	cluster  string

	mu     sync.Mutex
	looked time.Time
	gives  bool
	// awaited are the groups that others depend on: those are started when these are seen to be online.
	awaited map[model.GroupKey]bool
}

// NewThrottle returns a throttle for the groups of a cluster.
func NewThrottle(cluster string, current func() *state.Snapshot) *Throttle {
	return &Throttle{cluster: cluster, snapshot: current}
}

// defers is asked before the status of a resource of the group is written, or that of the Node, with no group; nil never gives way.
func (t *Throttle) defers(w *apicache.Reader, group model.GroupKey, now time.Time) bool {
	if t == nil {
		return false
	}
	s := t.snapshot()
	if s.View == nil || now.Sub(s.Installed) > throttleLimit {
		return false
	}
	if group == (model.GroupKey{}) && now.Sub(s.Installed) > sessionLimit && (s.Pending || s.MembersPending()) {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.Sub(t.looked) >= throttleInterval {
		groups, err := w.Groups(t.cluster)
		ownerless := snapshot.GivenTo(groups, func(m model.Member) bool { return !slices.Contains(s.View.Members, m) })
		t.looked, t.gives, t.awaited = now, err == nil && ownerless >= throttleGroups, snapshot.GroupProviders(groups)
	}
	return t.gives && !t.awaited[group]
}
