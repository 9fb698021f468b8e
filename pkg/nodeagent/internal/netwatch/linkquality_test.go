package netwatch

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/heartbeat"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// TestLinkQuality: what is poor for a moment is not told, what stays poor is, and stays told until it has been well for long. A link that is down is
// another matter.
func TestLinkQuality(t *testing.T) {
	s := &state.Settings{Interval: 250 * time.Millisecond, Nodes: []state.NodeSettings{{Name: "node-b", ID: 2}}}
	q, now := &linkQuality{}, time.Hour
	link := func(up bool, loss float64, trip time.Duration) []heartbeat.Link {
		return []heartbeat.Link{{Peer: 2, Network: "hb", Up: up, Figures: heartbeat.Figures{RecentLoss: loss, RoundTrip: trip}}}
	}
	for i, step := range []struct {
		after time.Duration
		links []heartbeat.Link
		want  string
	}{
		{0, link(true, 0.01, time.Millisecond), ""},
		{time.Second, link(true, 0.1, time.Millisecond), ""},
		{poorAfter - time.Second, link(true, 0.1, time.Millisecond), ""},
		{time.Second / 2, link(true, 0, time.Millisecond), ""}, // it begins anew
		{time.Second, link(true, 0.1, time.Millisecond), ""},
		{poorAfter, link(true, 0.3, time.Millisecond), "a loss of 5%"},
		{time.Second, link(true, 0, time.Millisecond), "a loss of 5%"},
		{wellAfter - time.Second, link(true, 0, time.Millisecond), "a loss of 5%"},
		{time.Second, link(true, 0, time.Millisecond), ""},
		{time.Second, link(true, 0, 130*time.Millisecond), ""},
		{poorAfter, link(true, 0, 130*time.Millisecond), "a round trip of half"},
		{time.Second, link(false, 1, 0), "a round trip of half"},
		{time.Second, nil, ""},
		{time.Second, link(true, 0, 130*time.Millisecond), ""},
		{time.Second, link(true, 0, 0), ""},
		// The recent loss is high for a while after each outage. The time of an outage does not add to that.
		{time.Second, link(true, 0.5, 0), ""},
		{poorAfter, link(false, 0.5, 0), ""},
		{time.Second, link(true, 0.9, 0), ""},
		{poorAfter, link(true, 0.9, 0), "a loss of 5%"},
	} {
		now += step.after
		found := q.look(step.links, s, now)
		said := ""
		if len(found) == 1 {
			said = found[0].Object + ": " + found[0].Message
		}
		if len(found) > 1 || (step.want == "") != (said == "") || !strings.Contains(said, step.want) {
			t.Errorf("step %d: %+v, want %q", i, found, step.want)
		}
		if said != "" && !strings.HasPrefix(said, "hb/node-b: ") {
			t.Errorf("step %d is about %q", i, said)
		}
	}
}
