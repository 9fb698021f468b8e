package clusterstate

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
)

// exchangeOf returns an exchange that the test steps, and the last note that it has sent.
func exchangeOf(h *host) (*Exchange, *string) {
	var last string
	return h.store.NewExchange(ExchangeConfig{
		Report: func() *autonomy.Report { return &autonomy.Report{Agent: &v1alpha1.AgentStatus{BootID: "own"}} },
		Send:   func(_ model.NodeID, _ string, data []byte) { last = string(data) },
		OnNote: func(model.NodeID, *Note[json.RawMessage]) {},
	}), &last
}

// The notes in this test are as release 0.4 writes them. The peer's clock is years ahead.
func TestExchangeWithTheLastRelease(t *testing.T) {
	h := newHost()
	h.now += CatchUp
	e, sent := exchangeOf(h)
	step := func() {
		e.attachment, e.attachedAt = Attachment{NeedsReports: true}, h.now
		e.step()
	}
	if step(); *sent != "" {
		t.Errorf("a healthy host without receivers sends %s", *sent)
	}

	h.set(access{})
	if step(); *sent != `{"standing":{"wantsReport":true}}` {
		t.Errorf("without the API server, the host sends %s", *sent)
	}
	e.read(peerID, []byte(`{"standing":{"wantsReport":true},"report":{"serial":7,"agent":{"bootID":"peer",`+
		`"interfaces":[{"network":"lan","reachSince":"2099-01-01T00:00:00Z"}]}}}`))
	if step(); !strings.Contains(*sent, `"hasReport":7`) || !strings.Contains(*sent, `"bootID":"own"`) {
		t.Errorf("the reply is %s", *sent)
	}
	if reports, unheard := e.Reports(h.members); unheard != 0 || reports[peerID].Agent.BootID != "peer" {
		t.Errorf("got the reports %v, without node %d", reports, unheard)
	}

	e.read(peerID, []byte(`{"standing":`))
	h.now += NoteLifetime + time.Second
	if _, unheard := e.Reports(h.members); unheard != peerID {
		t.Error("an old report counts as current")
	}

	h.set(access{ownAPI: true, peerAPI: true})
	if step(); !strings.Contains(*sent, "wantsReport") {
		t.Errorf("just after the outage, the host relies on the old statuses: %s", *sent)
	}
	h.now += CatchUp
	if step(); *sent != `{"standing":{}}` {
		t.Errorf("after the catch-up, the host sends %s", *sent)
	}
}

// The other hosts leave the sending to a host for as long as its notes name a receiver.
func TestHungNotifierIsNotAnnounced(t *testing.T) {
	h := newHost()
	e, sent := exchangeOf(h)
	e.attachment = Attachment{Status: SenderStatus{Digests: map[string]uint64{"mail": 1}}}
	e.attachedAt = h.now
	if e.step(); !strings.Contains(*sent, "mail") {
		t.Fatalf("the note is %s", *sent)
	}

	*sent = ""
	h.now += NoteLifetime + time.Second
	if e.step(); strings.Contains(*sent, "mail") {
		t.Errorf("the host still announces its notifier: %s", *sent)
	}
}
