package state

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestAgreeSelfFence(t *testing.T) {
	const low, high = time.Second, time.Minute
	for name, tc := range map[string]struct {
		before, configured, announced time.Duration
		peer                          v1alpha1.NodeState
		wait, own                     time.Duration
	}{
		"lowered, but the peer has not applied it": {before: high, configured: low, announced: high, wait: high, own: low},
		"lowered on both":                          {before: high, configured: low, announced: low, wait: low, own: low},
		"lowered, and the peer announces nothing":  {before: high, configured: low, wait: high, own: low},
		"raised, but the peer has not applied it":  {before: low, configured: high, announced: low, wait: high, own: low},
		"raised on both":                           {before: low, configured: high, announced: high, wait: high, own: high},
		"raised while the peer is down":            {before: low, configured: high, announced: low, peer: v1alpha1.NodeDown, wait: high, own: high},
		"raised on the peer first":                 {before: low, configured: low, announced: high, wait: high, own: low},
	} {
		settings := func(timeout time.Duration) *Settings {
			return &Settings{Self: 1, SelfFence: timeout, Nodes: []NodeSettings{{Name: "a", ID: 1}, {Name: "b", ID: 2}}}
		}
		peer := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "b"}, Status: v1alpha1.NodeStatus{State: tc.peer}}
		if tc.announced > 0 {
			peer.Status.Agent = &v1alpha1.AgentStatus{Guards: &v1alpha1.AgentGuards{SelfFenceTimeout: &metav1.Duration{Duration: tc.announced}}}
		}
		s := settings(tc.configured)
		AgreeSelfFence(s, settings(tc.before), []*v1alpha1.Node{peer})
		if s.Nodes[1].SelfFence != tc.wait || s.SelfFence != tc.own || OwnSelfFence(s) != tc.configured {
			t.Errorf("%s: waits %s, stops within %s and announces %s; want %s, %s and %s",
				name, s.Nodes[1].SelfFence, s.SelfFence, OwnSelfFence(s), tc.wait, tc.own, tc.configured)
		}
	}
}
