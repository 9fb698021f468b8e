package probe

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

// TestRun probes a server that fails for a while.
func TestRun(t *testing.T) {
	var broken atomic.Bool
	var count atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if broken.Load() {
			http.Error(w, "broken", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintf(w, `{"count":%d,"host":"node-a"}`, count.Add(1))
	}))
	defer server.Close()
	breakDown := func() {
		broken.Store(true)
		time.AfterFunc(300*time.Millisecond, func() { broken.Store(false) })
	}
	var events []Event
	err := Run(t.Context(), Options{URL: server.URL, For: 5 * time.Second, UntilOutage: true}, func(e Event) {
		events = append(events, e)
		if e.FirstAnswer {
			time.AfterFunc(200*time.Millisecond, breakDown)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(events) != 3 || !events[0].FirstAnswer || events[1].Outage == nil || events[2].Report == nil {
		t.Fatalf("events: %+v, want the first answer, one outage and the report", events)
	}
	o, r := events[1].Outage, events[2].Report
	if o.Length < 200*time.Millisecond || o.Length > 2*time.Second || !o.Ended || o.HostAfter != "node-a" || o.CountAfter <= o.CountBefore {
		t.Errorf("outage %+v: want about 300 ms, ended", o)
	}
	if r.Sent != r.Good+r.Failed || r.Failed != o.Failed || len(r.Outages) != 1 || r.LastCount != count.Load() {
		t.Errorf("report %+v does not add up with the outage %+v", r, o)
	}
}

// A single answer in the middle of an outage does not end it. The prober reports the whole outage once, however often it looks meanwhile.
func TestOutageKeepsItsBeginning(t *testing.T) {
	for _, every := range []int{5, 50, 350, 5000} {
		p := &prober{}

		var told []Outage
		for ms := 0; ms <= 5000; ms += 5 {
			if ms <= 1000 || ms == 3000 || ms >= 3500 {
				p.answers = append(p.answers, answer{at: at(ms)})
			} else {
				p.failures = append(p.failures, failure{begun: at(ms), err: "connection refused"})
			}

			if ms%every == 0 {
				told = append(told, p.fresh(at(ms))...)
			}
		}

		if len(told) != 1 || told[0].Length != 2500*time.Millisecond || told[0].Failed != 498 {
			t.Errorf("looking every %d ms: outages %+v, want one of 2.5 s with 498 failed requests", every, told)
		}
	}
}

func TestRunRefusesWhatIsNoURL(t *testing.T) {
	if err := Run(t.Context(), Options{URL: "10.0.0.1"}, func(Event) {}); err == nil {
		t.Error("no error")
	}
}

func TestHandoverWithoutFailedRequest(t *testing.T) {
	var count atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		n := count.Add(1)
		fmt.Fprintf(w, `{"count":%d,"host":"node-%c"}`, n, "aab"[min(n-1, 2)])
	}))
	defer server.Close()
	p := &prober{options: Options{URL: server.URL}, client: server.Client()}
	for id := range 4 {
		p.ask(id)
	}
	got := p.handoversFrom(0)
	if len(got) != 1 || got[0].Last.Host != "node-a" || got[0].Last.Count != 2 || got[0].First.Host != "node-b" || got[0].First.Count != 3 {
		t.Errorf("handovers %+v, want one from visit 2 on node-a to visit 3 on node-b", got)
	}
}
