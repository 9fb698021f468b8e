package sharedwriters

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

const (
	keyOfNode2 reservation.Key = 0x0000010020000005
	// Other releases read and write these messages.
	question = `{"id":%q,"key":"0x0000010020000005"}`
	reply    = `{"id":%q,"key":"0x0000010020000005","answer":"InUse"}`
)

func twoNodes() map[model.NodeID]string { return map[model.NodeID]string{1: "a", 2: "b"} }

func TestPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var earlier string
		p := &Peers{View: twoNodes}
		ask := func(from model.NodeID, replay bool) Answer {
			p.Send = func(to model.NodeID, id string, data []byte) {
				if to != 2 || string(data) != fmt.Sprintf(question, id) {
					t.Errorf("sent %s to node %d", data, to)
				}
				if !replay {
					earlier = id
				}
				for range 3 {
					p.Receive(from, "", fmt.Appendf(nil, reply, earlier))
				}
			}
			return p.Ask(t.Context(), []reservation.Key{keyOfNode2})[keyOfNode2]
		}
		if got := ask(2, false); got != InUse {
			t.Errorf("got %q", got)
		}
		if ask(2, true) != "" {
			t.Error("the reply to an earlier question counted")
		}
		if ask(3, false) != "" {
			t.Error("another node's reply counted")
		}
		if len(p.waiting) > 0 {
			t.Errorf("questions are left: %v", p.waiting)
		}
	})
}

func FuzzReceive(f *testing.F) {
	f.Add(fmt.Appendf(nil, question, "x"))
	f.Add(fmt.Appendf(nil, reply, "x"))
	f.Fuzz(func(t *testing.T, data []byte) {
		synctest.Test(t, func(t *testing.T) {
			sent := 0
			p := &Peers{View: twoNodes, Local: func(reservation.Key) Answer { return InUse }}
			p.Send = func(_ model.NodeID, _ string, data []byte) {
				if sent++; sent == 1 {
					p.Receive(2, "", data)
				}
			}
			p.Receive(2, "", data)
			synctest.Wait()
			if sent > 1 {
				t.Error("a reply was answered")
			}
		})
	})
}
