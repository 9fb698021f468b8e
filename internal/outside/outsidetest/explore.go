// Package outsidetest repeats a scenario with each of its outside calls failing, hanging, slow, or followed by a crash.
//
// A scenario starts simulated processes, and runs the real code in them. Every call that such a process makes through
// package outside goes to a Model. Explore first runs the scenario without a fault, to list the calls. It then runs the
// scenario once for each call and fault, in parallel, and each time under testing/synctest:
//
//	outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
//		world := newWorld(t) // its Answer method fails the test at an action that the true state does not justify
//		run.Start("command", world.Answer).Do(func(ctx context.Context) { _ = migrate(ctx) })
//
//		run.Heal()
//		run.Start("command", world.Answer).Do(func(ctx context.Context) { err = migrate(ctx) })
//		// Check err, and that the world is in its final state.
//	})
//
// The tests of this package have a complete example. A subtest's name, such as 17-hang, is the call's number and the
// fault, so -run repeats one run. A run that fails logs its calls.
//
// The rules of synctest apply. Its clock stops while a goroutine waits for a mutex or for real I/O, so code that makes
// calls while it holds a lock needs a channel as that lock. A goroutine belongs to the process of the goroutine that
// started it. The scenario's own goroutine and the functions of time.AfterFunc belong to none, and make real calls.
package outsidetest

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/outside"
)

// maxFailures ends an exploration early, because one bug usually fails many runs.
const maxFailures = 5

// Effect is what a fault does to a call.
type Effect int

// Effects.
const (
	// Fail returns an error, and the call has no effect.
	Fail Effect = iota
	// LoseAnswer returns an error after the call has taken effect. It does not apply to reads.
	LoseAnswer
	// Delay makes the call after Fault.Delay. If its context ends first, the call fails and has no effect.
	Delay
	// AnswerLate makes the call at once, and returns its answer after Fault.Delay, when the answer may be out of date.
	AnswerLate
	// Crash ends the process after the call has taken effect. It does not apply to reads.
	Crash
)

// Fault is one way in which a call goes wrong.
type Fault struct {
	// Name is part of the subtest's name.
	Name   string
	Effect Effect
	// Delay is for the effects Delay and AnswerLate.
	Delay time.Duration
	// Lasts is for how long the fault also strikes each repetition of the call, so that a retry does not hide it.
	Lasts time.Duration
	// Err replaces ErrInjected, for example with a program's exit status.
	Err error
	// Only limits the fault to some calls.
	Only func(outside.Call) bool
}

// Faults returns the usual faults.
func Faults() []Fault {
	return []Fault{
		{Name: "fail", Effect: Fail},
		{Name: "outage", Effect: Fail, Lasts: time.Minute},
		{Name: "lost", Effect: LoseAnswer},
		{Name: "hang", Effect: Delay, Delay: 10 * time.Minute},
		{Name: "slow", Effect: AnswerLate, Delay: 6 * time.Second, Lasts: time.Minute},
		{Name: "crash", Effect: Crash},
	}
}

func (f Fault) appliesTo(call outside.Call) bool {
	needsEffect := f.Effect == LoseAnswer || f.Effect == Crash
	if needsEffect && call.Kind == outside.Read {
		return false
	}
	return f.Only == nil || f.Only(call)
}

// Options select the runs of an exploration. The zero value tries the usual faults on every call.
type Options struct {
	// Faults replaces the usual faults.
	Faults []Fault
	// Repeats limits how often the same call from the same code is struck within one step, which shortens loops.
	Repeats int
	// Sample makes only every Sample-th run, for a test tier that has little time.
	Sample int
}

// Explore runs the scenario without a fault, and then once for each call and fault.
func Explore(t *testing.T, options Options, scenario func(*testing.T, *Run)) {
	t.Helper()
	calls := Once(t, scenario).candidates(options.Repeats)
	if len(calls) == 0 {
		t.Fatal("the scenario makes no outside call in a process")
	}

	faults := slices.Clone(options.Faults)
	if faults == nil {
		faults = Faults()
	}
	var failures atomic.Int32
	runs := 0
	for _, c := range calls {
		for _, fault := range faults {
			if !fault.appliesTo(c.call) {
				continue
			}
			runs++
			if runs%cmp.Or(options.Sample, 1) != 0 {
				continue
			}
			t.Run(fmt.Sprintf("%d-%s", c.number, fault.Name), func(t *testing.T) {
				t.Parallel()
				defer countFailure(t, &failures)
				if failures.Load() < maxFailures {
					play(t, &Run{fault: fault, target: c.number}, scenario)
				}
			})
		}
	}
}

func countFailure(t *testing.T, failures *atomic.Int32) {
	if t.Failed() {
		failures.Add(1)
	}
}

// Once runs the scenario without a fault, and ends the test if that fails.
func Once(t *testing.T, scenario func(*testing.T, *Run)) *Run {
	t.Helper()
	run := &Run{}
	play(t, run, scenario)
	return run
}

func play(t *testing.T, run *Run, scenario func(*testing.T, *Run)) {
	synctest.Test(t, func(t *testing.T) {
		run.t = t
		run.began = time.Now()
		run.healed = make(chan struct{})
		defer run.finish()
		scenario(t, run)
	})
}
