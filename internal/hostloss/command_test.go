package hostloss

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

type instances = map[string]v1alpha1.InstanceStatus

type outage struct {
	name  string
	world func() *world
	// requests are what the command must do, and listed what it must show before it asks.
	requests string
	listed   []string
}

var outages = []outage{{
	name: "the host that was shut down first returns alone",
	world: func() *world {
		return &world{down: []string{"a", "c"}, checkpoint: "3.7", replicas: instances{"a": primary(), "b": stale("")}, apiHost: "a"}
	},
	requests: "force without a,c; confirm a; confirm c; accept 3.7/a,c; promote db on b from 1.9; rebuild",
	listed:   []string{"Quorum is forced on b", "demo/web: the changes to /etc/web that only a, c stored", "demo/db: the writes", "the API:"},
}, {
	name: "the majority is lost, but no data",
	world: func() *world {
		return &world{down: []string{"a", "c"}, replicas: instances{"a": primary(), "b": inSync()}}
	},
	requests: "force without a,c; confirm a; confirm c",
}, {
	name:     "a group waits for fencing",
	world:    func() *world { return &world{down: []string{"a"}, quorum: true, fencing: true} },
	requests: "confirm a",
	listed:   []string{"No replica or checkpoint loses data"},
}, {
	name: "the only replica that is in sync is lost",
	world: func() *world {
		return &world{down: []string{"a"}, quorum: true, replicas: instances{
			"a": primary(), "b": stale("timeline 1, WAL 0/FF"), "c": stale("timeline 1, WAL 0/100"),
		}}
	},
	requests: "confirm a; promote db on c from 1.9",
	listed:   []string{"promoting the replica on c loses the writes acknowledged since 2026-03-01T12:00:00Z"},
}, {
	name:     "only the lost host has a checkpoint",
	world:    func() *world { return &world{down: []string{"a"}, quorum: true, checkpoint: NoCheckpoint} },
	requests: "confirm a; accept none/a",
	listed:   []string{"no survivor has a checkpoint"},
}, {
	name:     "the API's host is lost",
	world:    func() *world { return &world{down: []string{"a"}, quorum: true, apiHost: "a"} },
	requests: "confirm a; rebuild",
	listed:   []string{"rebuilt from the copy on b"},
}, {
	name: "the API's disk has only an outdated replica",
	world: func() *world {
		return &world{down: []string{"a"}, quorum: true, apiReplicas: instances{"a": primary(), "b": stale("")}}
	},
	requests: "confirm a; rebuild",
}, {
	name: "the API's disk has a current replica",
	world: func() *world {
		return &world{down: []string{"a", "c"}, apiReplicas: instances{"a": primary(), "b": inSync()}}
	},
	requests: "force without a,c; confirm a; confirm c",
}, {
	name:     "the API's host survives",
	world:    func() *world { return &world{down: []string{"a", "c"}, apiHost: "b"} },
	requests: "force without a,c; confirm a; confirm c",
}}

func bubble(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func TestOutagesEndInService(t *testing.T) {
	for _, o := range outages {
		bubble(t, o.name, func(t *testing.T) {
			w := o.world()
			gone := strings.Join(w.down, ",")
			printed, questions, err := w.declare(t.Context(), gone)
			if got := strings.Join(w.requests, "; "); err != nil || questions != 1 || got != o.requests {
				t.Fatalf("%d questions, requests %q, want %q: %v\n%s", questions, got, o.requests, err, printed)
			}

			list, _, _ := strings.Cut(printed, "takes your word")
			for _, want := range o.listed {
				if !strings.Contains(list, want) {
					t.Errorf("the list lacks %q:\n%s", want, printed)
				}
			}

			w.requests = nil
			if printed, _, err := w.declare(t.Context(), gone); err != nil || len(w.requests) > 0 {
				t.Errorf("a second run requests %q: %v\n%s", w.requests, err, printed)
			}
		})
	}
}

// The k-th call fails or is interrupted. No consent may stay behind, and the runs together do what one undisturbed run does.
func TestEveryCallMayFail(t *testing.T) {
	for _, o := range outages {
		for _, fault := range []string{"error", "interrupt"} {
			bubble(t, o.name+"/"+fault, func(t *testing.T) {
				for k := 1; ; k++ {
					w, calls := o.world(), 0
					gone := strings.Join(w.down, ",")
					ctx, interrupt := context.WithCancel(t.Context())
					w.before = func() error {
						if calls++; calls != k {
							return nil
						}
						if fault == "interrupt" {
							interrupt()
						}
						return errors.New("injected")
					}
					_, _, _ = w.declare(ctx, gone)
					interrupt()
					if calls < k {
						return
					}
					if w.consent != "" {
						t.Fatalf("call %d: the consent to promote %s remains", k, w.consent)
					}

					printed, _, err := w.declare(t.Context(), gone)
					want := slices.Sorted(strings.SplitSeq(o.requests, "; "))
					if got := slices.Compact(slices.Sorted(slices.Values(w.requests))); err != nil || !slices.Equal(got, want) {
						t.Fatalf("call %d: requests %q, want %q: %v\n%s", k, got, want, err, printed)
					}
				}
			})
		}
	}
}

func TestRefusalsChangeNothing(t *testing.T) {
	for _, tc := range []struct {
		name, gone, want string
		world            world
	}{
		{"a member", "c", "c is not gone: it answers", world{down: []string{"a"}, quorum: true}},
		{"a host without an agent", "a", "a is not gone", world{down: []string{"a"}, quorum: true, answers: []string{"a"}}},
		{"one of two answers", "a,c", "c is not gone", world{down: []string{"a", "c"}, answers: []string{"c"}}},
		{"an unknown name", "a,x", `has no node "x"; its nodes are a, b, c`, world{down: []string{"a"}, quorum: true}},
		{"this host", "b", "b cannot both continue and be gone", world{down: []string{"a", "c"}}},
		{"an empty name", "a,", "a name is empty", world{down: []string{"a"}, quorum: true}},
		{"another silent host", "a", "use --gone a,c", world{down: []string{"a", "c"}}},
	} {
		bubble(t, tc.name, func(t *testing.T) {
			_, questions, err := tc.world.declare(t.Context(), tc.gone)
			if !refused(err) || !strings.Contains(err.Error(), tc.want) || questions > 0 || len(tc.world.requests) > 0 {
				t.Errorf("%d questions, requests %q: %v", questions, tc.world.requests, err)
			}
		})
	}
}

func TestNothingHappensWithoutACurrentYes(t *testing.T) {
	for name, answer := range map[string]func(*world) error{
		"no":                          func(*world) error { return errors.New("no") },
		"the host returns meanwhile":  func(w *world) error { w.answers = []string{"a"}; return nil },
		"more is at risk than listed": func(w *world) error { w.checkpoint = "3.7"; return nil },
		"quorum is lost meanwhile":    func(w *world) error { w.quorum = false; return nil },
	} {
		bubble(t, name, func(t *testing.T) {
			w := &world{down: []string{"a"}, quorum: true, fencing: true}
			c := Command{Cluster: w, Gone: []string{"a"}, Timeout: time.Minute, Out: io.Discard, Confirm: func(string) error { return answer(w) }}
			if err := c.Run(t.Context()); !refused(err) || len(w.requests) > 0 {
				t.Errorf("requests %q: %v", w.requests, err)
			}
		})
	}

	w := outages[0].world()
	dry := Command{Cluster: w, Gone: w.down, DryRun: true, Out: io.Discard}
	if err := dry.Run(t.Context()); err != nil || len(w.requests) > 0 {
		t.Errorf("a dry run requests %q: %v", w.requests, err)
	}
}

// In each case a promotion would lose data that the operator has not given up, or would rest on an old observation.
func TestNoPromotionBeyondTheOperatorsWord(t *testing.T) {
	starting := inSync()
	starting.Fit, starting.Reason, starting.Message = false, v1alpha1.InstanceReasonNotReady, "it is starting"
	lagging := func() instances { return instances{"a": primary(), "b": stale("")} }
	editDB := func(change func(*v1alpha1.ResourceGroupSpec)) func(*snapshot.Objects) {
		return func(o *snapshot.Objects) { change(&o.Groups[2].Spec) }
	}

	for _, tc := range []struct {
		name  string
		world world
		// want is a part of the error, or "" for success.
		want string
	}{
		{"another absent host is in sync", world{down: []string{"a", "c"}, replicas: instances{"a": primary(), "b": stale(""), "c": inSync()}}, "add it to --gone"},
		{"a better replica is starting", world{replicas: instances{"a": primary(), "b": stale(""), "c": starting}}, "the instance of db on c"},
		{"the statuses are old", world{doubt: "c has not reported", replicas: lagging()}, "c has not reported"},
		{"the gone host has no replica", world{replicas: instances{"b": stale(""), "c": stale("")}}, "not every group can run"},
		{"the best replica is out of reach", world{local: true, replicas: instances{"a": primary(), "b": stale("WAL 0/1"), "c": stale("WAL 1/0")}}, "run the same command there"},
		{"the group is in maintenance", world{replicas: lagging(), edit: editDB(func(s *v1alpha1.ResourceGroupSpec) { s.Maintenance = true })}, ""},
		{"the group is offline", world{replicas: lagging(), edit: editDB(func(s *v1alpha1.ResourceGroupSpec) { s.DesiredState = v1alpha1.DesiredOffline })}, ""},
	} {
		bubble(t, tc.name, func(t *testing.T) {
			w := &tc.world
			w.quorum = true
			if w.down == nil {
				w.down = []string{"a"}
			}

			printed, _, err := w.declare(t.Context(), "a")
			if !slices.Equal(w.requests, []string{"confirm a"}) {
				t.Errorf("requests %q\n%s", w.requests, printed)
			}
			if (err == nil) != (tc.want == "") || refused(err) || err != nil && !strings.Contains(err.Error(), tc.want) {
				t.Errorf("want %q: %v", tc.want, err)
			}
		})
	}
}

// The change comes two seconds after the operator's yes, while the replica on b still looks outdated.
func TestChangesDuringTheRun(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*world)
		want   string
	}{
		{"the host returns", func(w *world) { w.answers = []string{"a"} }, "a is back"},
		{"the replica turns out to be in sync", func(w *world) { w.replicas["b"] = inSync() }, ""},
		{"quorum is lost", func(w *world) { w.quorum = false }, "lost quorum"},
		{"a resource that was not listed waits", func(w *world) { w.replicas["b"], w.checkpoint = inSync(), "3.7" }, "has not listed"},
	} {
		bubble(t, tc.name, func(t *testing.T) {
			w := &world{down: []string{"a"}, quorum: true, replicas: instances{"a": primary(), "b": stale("")}}
			began := time.Now()
			w.before = func() error {
				if time.Since(began) >= 2*time.Second {
					w.before = nil
					tc.change(w)
				}
				return nil
			}

			printed, _, err := w.declare(t.Context(), "a")
			if !slices.Equal(w.requests, []string{"confirm a"}) {
				t.Errorf("requests %q\n%s", w.requests, printed)
			}
			if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
				t.Errorf("want %q: %v", tc.want, err)
			}
		})
	}
}

func TestWaitsForSilentNamesTheHolder(t *testing.T) {
	w := &world{down: []string{"a"}, quorum: true, checkpoint: "3.7", replicas: instances{"a": primary(), "b": stale("")}, apiHost: "a"}
	s, err := w.Observe(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	const want = "a has the API's data; a may have a newer checkpoint of demo/web; a may have newer data of demo/db"
	if got := waitsForSilent(s); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRecordOfARebuildEndsWhenTheAPIHasMoved(t *testing.T) {
	for name, tc := range map[string]struct {
		world world
		moved bool
	}{
		"the copy has no control plane yet": {world{}, false},
		"pinned to this host":               {world{apiHost: "b"}, false},
		"still pinned to the lost host":     {world{apiHost: "a", down: []string{"a"}}, false},
		"pinned to a host that is up":       {world{apiHost: "c"}, true},
		"on a disk":                         {world{apiReplicas: instances{"a": primary(), "b": inSync()}}, true},
	} {
		s, err := tc.world.Observe(t.Context(), nil)
		if err != nil || s.apiHasMoved() != tc.moved {
			t.Errorf("%s: want moved %t: %v", name, tc.moved, err)
		}
	}
}

// An API that returns can show the new assignment beside the reports of the lost host.
func TestReportsOfTheLostHostAreNoService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		published := time.Now().Add(20 * time.Second)
		w := &world{down: []string{"a"}}
		w.edit = func(o *snapshot.Objects) {
			if time.Now().Before(published) {
				o.Resources[0].Status = v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Node: "a"}
			}
		}

		printed, _, err := w.declare(t.Context(), "a")
		if early := time.Until(published); err != nil || early > 0 {
			t.Errorf("the command has returned %v, %s before the new owner's report:\n%s", err, early, printed)
		}
	})
}

// An API that has just started still shows the view and the groups from before the loss.
func TestViewFromBeforeTheLossIsNoService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		published := time.Now().Add(20 * time.Second)
		w := &world{down: []string{"a"}, checkpoint: "3.7"}
		w.edit = func(o *snapshot.Objects) {
			if time.Now().After(published) {
				return
			}
			before := new(world).nodes()
			o.Nodes, o.Groups, o.Resources = before.Nodes, nil, nil
			w.addGroup(o, "web", "a", nil).Spec.Checkpoints = []v1alpha1.Checkpoint{{Path: "/etc/web"}}
		}

		printed, _, err := w.declare(t.Context(), "a")
		if early := time.Until(published); err != nil || early > 0 {
			t.Errorf("the command has returned %v, %s before the API showed the new view:\n%s", err, early, printed)
		}
	})
}
