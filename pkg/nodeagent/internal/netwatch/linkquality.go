package netwatch

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/heartbeat"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// poorLoss is the part of heartbeats whose loss is told: with four in a row a node counts as dead, so one in twenty is once in a few hours.
	poorLoss = 0.05
	// A round trip of one slowPart-th of the interval or more is told, too: votes and views need several.
	slowPart = 2
	// A link is told of when it has been poor for poorAfter, and no more when it has been well for wellAfter: each change is a write to the API.
	poorAfter, wellAfter = 30 * time.Second, 5 * time.Minute
)

// linkQuality finds links that are up but lossy or slow. The zero value is ready for use by one goroutine.
type linkQuality struct{ links map[linkEnd]linkVerdict }

type linkEnd struct {
	peer    model.NodeID
	network string
}

type linkVerdict struct {
	// told is what is told of the link, and since when it is otherwise; 0 while it is as told.
	told  string
	since time.Duration
	// looked is when the link was last examined.
	looked time.Duration
}

// look returns the problems to tell at now.
func (q *linkQuality) look(links []heartbeat.Link, s *state.Settings, now time.Duration) []v1alpha1.AgentProblem {
	var list []v1alpha1.AgentProblem
	present := make(map[linkEnd]linkVerdict, len(links))
	for i := range links {
		l := &links[i]
		at := linkEnd{l.Peer, l.Network}
		st := q.links[at]
		if l.Up { // what is down is told as such
			st.take(poorness(l, s.Interval), now)
		} else if st.since != 0 {
			st.since += now - st.looked // an outage does not count as time with a poor link
		}
		st.looked = now
		present[at] = st
		if st.told != "" {
			peer := state.NodeName(s, l.Peer)
			list = append(list, v1alpha1.AgentProblem{
				Reason: v1alpha1.ProblemPoorLink, Object: l.Network + "/" + peer, Message: "heartbeats from " + peer + " on network " + l.Network + " " + st.told,
			})
		}
	}
	q.links = present
	slices.SortFunc(list, func(a, b v1alpha1.AgentProblem) int { return strings.Compare(a.Object, b.Object) })
	return list
}

// take notes how the link is now.
func (l *linkVerdict) take(is string, now time.Duration) {
	if is == l.told {
		l.since = 0
		return
	}
	if l.since == 0 {
		l.since = now
	}
	wait := poorAfter
	if is == "" {
		wait = wellAfter
	}
	if now-l.since >= wait {
		l.told, l.since = is, 0
	}
}

// poorness says what is wrong with a link, without figures, which change all the time.
func poorness(l *heartbeat.Link, interval time.Duration) string {
	switch {
	case l.RecentLoss >= poorLoss:
		return "have a loss of 5% or more: check the cables, the switches and the network load"
	case interval > 0 && l.RoundTrip >= interval/slowPart:
		return "have a round trip of half of heartbeat.interval or more: check the network load, or increase the interval"
	}
	return ""
}
