package contract

import (
	"sync"
	"testing"

	"github.com/quorate/quorate/test/internal/e2etest"
)

// runOverlapped runs rules at the same time, each as a subtest of its own. The rule that begins first owns the audit
// and repairs the lab, so no subtest ends before all rules have done their checks.
func (b *bed) runOverlapped(t *testing.T, overlapping []rule, own []*fixture, outcome *results) {
	t.Helper()
	turns := map[*fixture]*sync.Mutex{}
	for _, f := range own {
		turns[f] = &sync.Mutex{}
	}

	var first *e2etest.Test
	var begin sync.Once
	var checking, subtests sync.WaitGroup
	checking.Add(len(overlapping))

	for _, r := range overlapping {
		subtests.Go(func() {
			checked := sync.OnceFunc(checking.Done)
			defer checked() // -run may leave the rule out

			t.Run(r.name, func(t *testing.T) {
				defer checking.Wait()
				defer checked()

				begin.Do(func() { first = b.watch(t, r) })
				if first == nil {
					t.Fatal("the rule that shares the lab has failed to begin")
				}

				test := *first
				test.T = t
				b.runByType(&test, r, turns, outcome)
			})
		})
	}
	subtests.Wait()
}

// runByType takes each type through the phases of a rule at its own pace. An exclusive type is in one rule at a time.
func (b *bed) runByType(test *e2etest.Test, r rule, turns map[*fixture]*sync.Mutex, outcome *results) {
	var running sync.WaitGroup
	for f, turn := range turns {
		running.Go(func() {
			if f.exclusive {
				turn.Lock()
				defer turn.Unlock()
			}
			b.runRule(test, r, []*fixture{f}, outcome)
		})
	}
	running.Wait()
}
