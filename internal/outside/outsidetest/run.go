package outsidetest

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/outside"
)

const (
	// unwindTime lets the goroutines of ended processes run into their time limits. synctest fails if one remains.
	unwindTime = 24 * time.Hour
	// logContext is how many calls a failed run logs before and after the fault, and at its end.
	logContext = 25
)

// Run is one run of a scenario, with at most one fault.
type Run struct {
	t     *testing.T
	began time.Time
	fault Fault
	// target is the number of the call that the fault strikes, or 0.
	target int
	healed chan struct{}

	mu        sync.Mutex
	step      string
	spared    bool
	log       []record
	struck    *record
	processes []*Process
}

// record is one call of a run.
type record struct {
	// number counts from 1.
	number        int
	at            time.Time
	step, process string
	call          outside.Call
	// eligible is false if no fault may strike the call.
	eligible bool
	// site is the call's stack. It is recorded only in the run without a fault.
	site site
}

type site [16]uintptr

func (r record) identity() string { return r.process + ": " + r.call.String() }

// Step names the following part of the scenario in the log. Options.Repeats counts within a step.
func (r *Run) Step(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.step = name
}

// Prepare runs a part of the scenario that no fault strikes, because another scenario explores it.
func (r *Run) Prepare(f func()) {
	r.spare(true)
	defer r.spare(false)
	f()
}

func (r *Run) spare(spared bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.spared = spared
}

// Heal ends the fault: a delayed call continues, and no later call is struck. The scenario then checks the recovery.
func (r *Run) Heal() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isHealed() {
		close(r.healed)
	}
}

func (r *Run) isHealed() bool {
	select {
	case <-r.healed:
		return true
	default:
		return false
	}
}

// Struck returns the fault and the first call that it has struck. ok is false until then.
func (r *Run) Struck() (fault Fault, call outside.Call, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.struck == nil {
		return Fault{}, outside.Call{}, false
	}
	return r.fault, r.struck.call, true
}

// note logs a call, and reports whether the fault strikes it.
func (r *Run) note(process string, call outside.Call) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := record{number: len(r.log) + 1, at: time.Now(), step: r.step, process: process, call: call}
	c.eligible = !r.spared && !r.isHealed()
	if r.target == 0 {
		runtime.Callers(3, c.site[:])
	}
	r.log = append(r.log, c)

	switch {
	case !c.eligible, r.target == 0, c.number < r.target, !r.fault.appliesTo(call):
		return false
	case r.struck == nil: // concurrent goroutines can shift the numbers, so a later call may take the target's place
		r.struck = &c
		return true
	}
	return c.at.Sub(r.struck.at) < r.fault.Lasts && c.identity() == r.struck.identity()
}

// candidates returns the calls that an exploration strikes.
func (r *Run) candidates(repeats int) []record {
	// The previous call is part of the place, because the stack of a call in its own goroutine does not show the caller.
	type place struct {
		step, identity string
		site, previous site
	}
	seen := map[place]int{}
	previous := map[string]site{}

	var chosen []record
	for _, c := range r.log {
		at := place{c.step, c.identity(), c.site, previous[c.process]}
		previous[c.process] = c.site
		if !c.eligible {
			continue
		}
		seen[at]++
		if repeats == 0 || seen[at] <= repeats {
			chosen = append(chosen, c)
		}
	}
	return chosen
}

// finish ends all processes, and explains a failure.
func (r *Run) finish() {
	r.mu.Lock()
	processes := slices.Clone(r.processes)
	r.mu.Unlock()

	for _, p := range processes {
		p.Kill()
	}
	time.Sleep(unwindTime)
	for _, p := range processes {
		p.forget()
	}

	if r.t.Failed() {
		r.t.Log(r.describe())
	}
}

func (r *Run) describe() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var text strings.Builder
	first := 0
	if r.struck != nil {
		first = r.struck.number
		fmt.Fprintf(&text, "the fault %q struck %.200s\n", r.fault.Name, r.struck.identity())
	}

	for _, c := range r.log {
		nearFault := first > 0 && max(c.number-first, first-c.number) <= logContext
		if !nearFault && c.number <= len(r.log)-logContext {
			continue
		}
		mark := " "
		if c.number == first {
			mark = "*"
		}
		fmt.Fprintf(&text, "%s%5d %9s [%s] %.200s\n", mark, c.number, c.at.Sub(r.began), c.step, c.identity())
	}
	return text.String()
}
