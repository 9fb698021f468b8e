package migration

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	sampleInterval = 50 * time.Millisecond
	// longestBlindSpot is the longest time without a sample that the test accepts.
	longestBlindSpot = 5 * time.Second
	waitLimit        = 2 * time.Minute
)

// watcher samples the hosts and sends requests to each group until the test ends.
type watcher struct {
	lab *lab.Lab

	mu       sync.Mutex
	evidence map[group]evidence
	samples  int
	sampled  time.Time
	// blindSpot is the longest time between two samples, and problem the last reason why a sample failed.
	blindSpot time.Duration
	problem   error
}

func watch(t *testing.T, l *lab.Lab) *watcher {
	t.Helper()
	w := &watcher{lab: l, evidence: map[group]evidence{}, sampled: time.Now()}
	var running sync.WaitGroup
	repeat := func(action func()) {
		running.Go(func() {
			for t.Context().Err() == nil {
				action()
				time.Sleep(sampleInterval)
			}
		})
	}
	repeat(w.sample)
	client := &http.Client{Timeout: time.Second, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			return l.Dial(ctx, lab.Client, network, address)
		},
	}}
	for _, g := range groups {
		repeat(func() { w.request(t.Context(), client, g) })
	}
	t.Cleanup(func() {
		running.Wait()
		t.Logf("%d samples of all hosts, at most %v apart", w.samples, w.blindSpot.Round(time.Millisecond))
		if max(w.blindSpot, time.Since(w.sampled)) > longestBlindSpot {
			t.Errorf("the hosts were not sampled for more than %v (last error: %v)", longestBlindSpot, w.problem)
		}
	})
	return w
}

// sample records what two consecutive passes over the hosts both find. One pass alone could find a moving group twice.
func (w *watcher) sample() {
	first, err := sample(w.lab)
	second := first
	if err == nil && slices.ContainsFunc(groups, func(g group) bool { return !slices.Equal(first[g], w.of(g).current()) }) {
		second, err = sample(w.lab)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil { // for example, a host lost power during the pass
		w.problem = err
		return
	}
	for _, g := range groups {
		state := slices.DeleteFunc(slices.Clone(first[g]), func(p part) bool { return !slices.Contains(second[g], p) })
		if e := w.evidence[g]; !slices.Equal(state, e.current()) {
			e.states = append(e.states, state)
			w.evidence[g] = e
		}
	}
	w.samples, w.blindSpot, w.sampled = w.samples+1, max(w.blindSpot, time.Since(w.sampled)), time.Now()
}

// request records an answer. A failed request acknowledges nothing, so it leaves no evidence.
func (w *watcher) request(ctx context.Context, client *http.Client, g group) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+g.address+"/", nil)
	if err != nil {
		return
	}
	response, err := client.Do(request)
	if err != nil {
		return
	}
	defer response.Body.Close()
	var a answer
	if response.StatusCode != http.StatusOK || json.NewDecoder(response.Body).Decode(&a) != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	e := w.evidence[g]
	e.answers = append(e.answers, a)
	w.evidence[g] = e
}

func (w *watcher) of(g group) evidence {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.evidence[g]
}

// forget discards the history, but keeps the current state and the last answer.
func (w *watcher) forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for g, e := range maps.Clone(w.evidence) {
		w.evidence[g] = evidence{states: [][]part{e.current()}, answers: e.answers[max(0, len(e.answers)-1):]}
	}
}

func (w *watcher) awaitEvidence(t *testing.T, g group, what string, ok func(evidence) bool) {
	t.Helper()
	beside.Must(t, observe.Wait(t.Context(), waitLimit, g.name+" "+what, func(context.Context) (bool, string, error) {
		e := w.of(g)
		return ok(e), fmt.Sprint(e.current(), e.answers[max(0, len(e.answers)-1):]), nil
	}))
}

// served waits until a product runs the whole group on one host, other than the given ones, and a client gets new answers from
// it. It returns that host.
func (w *watcher) served(t *testing.T, g group, by product, notOn ...string) string {
	t.Helper()
	var host string
	before := len(w.of(g).answers)
	w.awaitEvidence(t, g, "is served by "+string(by), func(e evidence) bool {
		if len(e.answers) < before+2 {
			return false
		}
		host = e.answers[len(e.answers)-1].Host
		return len(e.current()) == g.parts && !slices.Contains(notOn, host) &&
			!slices.ContainsFunc(e.current(), func(p part) bool { return p.host != host || p.product != by })
	})
	return host
}

// undisturbed requires that no part of a running group stops, restarts or appears during an action.
func (w *watcher) undisturbed(t *testing.T, g group, action func()) {
	t.Helper()
	before := w.of(g)
	action()
	w.served(t, g, before.current()[0].product)
	if states := w.of(g).states; len(states) != len(before.states) {
		t.Fatalf("%s was disturbed: %v", g.name, states[len(before.states)-1:])
	}
}

// judge requires that a group has had the given owners, and no violation.
func (w *watcher) judge(t *testing.T, g group, owners ...product) {
	t.Helper()
	e := w.of(g)
	t.Logf("%s: %d states, %d answers, owners %v", g.name, len(e.states), len(e.answers), e.owners())
	if found := e.violations(); len(found) > 0 || !slices.Equal(e.owners(), owners) {
		t.Fatalf("%s: violations %v; owners %v, want %v; states %v", g.name, found, e.owners(), owners, e.states)
	}
}
