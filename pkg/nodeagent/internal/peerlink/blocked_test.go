package peerlink

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/mesh"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

func TestBlockedLinksAreReported(t *testing.T) {
	s := &state.Snapshot{Settings: &state.Settings{Self: 1, Autonomy: true, Port: 3343, Nodes: []state.NodeSettings{{ID: 2, Name: "b"}, {ID: 3, Name: "c"}}}}
	s.View = &membership.View{Members: []model.Member{{ID: 1}, {ID: 2}}}
	s.Peers = []membership.PeerStatus{{ID: 2}, {ID: 3}}
	blocked := []mesh.Link{{Peer: 2, Connected: true}, {Peer: 3}} // c is not a member
	now, down := time.Now(), downSince{}
	after := func(d time.Duration, links []mesh.Link) int {
		now = now.Add(d)
		return len(down.problems(now, s, links))
	}
	if after(0, blocked)+after(blockedAfter-time.Second, blocked) != 0 {
		t.Error("a short interruption is reported")
	}
	list := down.problems(now.Add(time.Second), s, blocked)
	if len(list) != 1 || list[0].Object != "b" || !strings.Contains(list[0].Message, "from this peer") || !strings.Contains(list[0].Message, "3343") {
		t.Errorf("problems %+v", list)
	}
	if after(time.Second, []mesh.Link{{Peer: 2, Connected: true, Heard: true}})+after(time.Second, blocked) != 0 {
		t.Error("a connection does not reset the timer")
	}
	s.Settings.Autonomy = false
	if after(time.Minute, blocked) != 0 {
		t.Error("a problem is reported without autonomy")
	}
}
