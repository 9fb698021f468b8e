package journal

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// A group cannot start while another host stops a deleted group of the same name (O11). Its owner is not to blame.
func TestOwnerIsNotBlamedForANamesakeElsewhere(t *testing.T) {
	const owner, other = 1, 2

	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "web", UID: "new"}}
	g.Status.Assignment = &v1alpha1.Assignment{Node: "a", NodeID: owner, Generation: 1, Epoch: 1}
	node := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}}
	node.Status.ID = owner
	objects := &snapshot.Objects{Cluster: &v1alpha1.Cluster{}, Nodes: []*v1alpha1.Node{node}}
	view := &membership.View{Members: []model.Member{{ID: owner, Generation: 1}, {ID: other, Generation: 1}}}

	for name, tc := range map[string]struct {
		host       model.NodeID
		group      string
		epoch      int64
		wantBlamed bool
	}{
		"another host runs the namesake":     {other, "web", 5, false},
		"another host has stopped it":        {other, "web", 0, true},
		"another host runs another group":    {other, "db", 5, true},
		"the owner itself runs the namesake": {owner, "web", 5, true},
	} {
		running := v1alpha1.AgentGroup{Namespace: "demo", Name: tc.group, UID: "old", Epoch: tc.epoch}
		reports := map[model.NodeID]*v1alpha1.AgentStatus{tc.host: {Groups: []v1alpha1.AgentGroup{running}}}
		known := &situation{objects: objects, view: view, reports: reports}

		if got := keepsDown(objects, g, &membership.PeerStatus{ID: owner, Generation: 1}, known); got != tc.wantBlamed {
			t.Errorf("%s: the owner keeps the group down: %t, want %t", name, got, tc.wantBlamed)
		}
	}
}

// A peer that has missed failovers takes groups for down, so its complaints must not exclude their owners (R17).
func TestPeerThatJoinedWithoutNewsIsNotInformed(t *testing.T) {
	self := model.Member{ID: 1, Generation: 1}
	peer := model.Member{ID: 2, Generation: 2}
	peerBeforeReboot := model.Member{ID: 2, Generation: 1}

	for name, tc := range map[string]struct {
		before                []model.Member
		reachesAPI, inSession bool
		wantInformed          bool
	}{
		"joined":                    {before: []model.Member{self}},
		"rebooted":                  {before: []model.Member{self, peerBeforeReboot}},
		"joined with API access":    {before: []model.Member{self}, reachesAPI: true, wantInformed: true},
		"joined a session":          {before: []model.Member{self}, inSession: true, wantInformed: true},
		"was informed before":       {before: []model.Member{self, peer}, wantInformed: true},
		"this node is the newcomer": {wantInformed: true},
	} {
		s := &state.Snapshot{}
		s.Self = self
		s.View = &membership.View{Members: []model.Member{self, peer}}
		s.Peers = []membership.PeerStatus{{ID: peer.ID, ReachesAPI: tc.reachesAPI}}

		informed := informedMembers(&membership.View{Members: tc.before}, s, tc.inSession)
		if got := informed.HasMember(peer); got != tc.wantInformed {
			t.Errorf("%s: the peer counts as informed: %t, want %t", name, got, tc.wantInformed)
		}
	}
}
