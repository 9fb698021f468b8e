package autonomy

import (
	"testing"
	"time"
)

// givenUp is long enough for a coordinator to give a session up, and for its members to notice.
const givenUp = 2*hasteLimit + pause

func TestSessionWithoutJournalIsGivenUp(t *testing.T) {
	cases := map[string]struct {
		during func(w *world)
		// lost says that the members cannot rule out a lost journal afterwards.
		lost bool
	}{
		"nobody can join": {during: func(w *world) { w.deaf[1] = true; w.pass(time.Second) }},
		"one cannot join": {during: func(w *world) { w.deaf[3] = true; w.pass(time.Second) }},
		"the end is not heard": {during: func(w *world) {
			w.objects.Groups = nil // so that the session records nothing
			w.reach(true)
			w.pass(100 * time.Millisecond)
			w.reach(false)
			w.pass(time.Second)
			w.deaf[1] = true
		}},
		"the coordinator restarts": {during: func(w *world) { w.deaf[3] = true; w.pass(time.Second); w.deaf[1] = true; w.start(1) }},
		"the view changes": {lost: true, during: func(w *world) {
			w.deaf[3] = true
			w.pass(time.Second)
			w.install(9, 2, 3)
			w.pass(time.Second)
		}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3, 4)
			w.reach(true)
			w.pass(time.Second)
			w.reach(false)
			c.during(w)
			if w.machines[w.view.ID.Coordinator].ObeysAPI() {
				t.Fatal("no session was opened")
			}
			w.reach(true)
			w.pass(givenUp)
			w.expectAPI()
			// The next view must not take the session for a lost journal, and need one of its own.
			w.install(10, 2, 3)
			w.pass(100 * time.Millisecond)
			w.expectAPI()
			if got := w.machines[3].Lost(); got != c.lost {
				t.Errorf("c reports a lost journal: %t", got)
			}
		})
	}
}

func TestJournalIsNotGivenUp(t *testing.T) {
	w := lose(t)
	w.deaf[1], w.deaf[2], w.deaf[3] = true, true, true
	w.start(3)
	w.install(10, 3, 1, 2) // the coordinator has no journal, and hears of none
	w.reach(true)
	for range 100 {
		w.pass(100 * time.Millisecond)
		for id, m := range w.machines {
			if m.ObeysAPI() {
				t.Fatalf("node %d follows the API server although a journal has not been replayed: %s", id, m)
			}
		}
	}
}

func TestReplayedJournalEndsWithoutTheMesh(t *testing.T) {
	w := lose(t)
	w.deaf[1] = true
	w.reach(true)
	w.written(w.machines[1].Journal())
	w.pass(givenUp)
	w.expectAPI()
}

func TestManagerDecidesBetweenFailedSessions(t *testing.T) {
	w := unmanaged(t)
	w.deaf[2] = true
	w.install(9, 1, 2)
	w.pass(lostOwnerWait + hasteLimit + 200*time.Millisecond)
	for range 20 {
		w.expectAPI()
		w.pass(minSessionRetry / 25)
	}
	w.deaf[2] = false
	w.pass(minSessionRetry)
	if a := w.assignment(2); a.Node == "c" {
		t.Errorf("the hosts did not try again: %+v", a)
	}
}

func TestNoSessionWithoutTheMesh(t *testing.T) {
	w := unmanaged(t)
	w.configure(func(c *Config) { c.Unlinked = true })
	w.reach(false)
	w.pass(2 * time.Second)
	w.expectAPI()
}
