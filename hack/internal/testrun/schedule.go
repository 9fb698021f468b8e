package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"
)

// job is one command. It runs one lab package, or all other packages of a row.
type job struct {
	units []*unit
	cost  cost
}

func (j *job) slots() int { return slotsOf[j.units[0].bed] }

func (j *job) hasKubelets() bool { return slices.Contains(j.units[0].targets(), "lab-helm") }

func (j *job) String() string {
	if len(j.units) > 1 {
		return fmt.Sprintf("%d packages (%s)", len(j.units), j.units[0].names[0])
	}
	return j.units[0].String()
}

// jobs groups the units. Jobs that need the whole machine come first, so that no slot stays idle while one of them
// waits for its turn. The others follow, longest first, so that the run does not end with one long job.
func (r *runner) jobs(units []*unit) []*job {
	var jobs []*job
	for i, u := range units {
		if i == 0 || u.line != units[i-1].line || u.tier != units[i-1].tier || u.isLab() {
			jobs = append(jobs, &job{})
		}
		last := jobs[len(jobs)-1]
		last.units = append(last.units, u)
	}

	for _, j := range jobs {
		j.cost = r.costOf(j)
	}
	slices.SortStableFunc(jobs, func(a, b *job) int {
		unknownFirst := func(j *job) float64 { return cmp.Or(j.cost.Seconds, 1e9) }
		return cmp.Or(cmp.Compare(b.slots(), a.slots()), cmp.Compare(unknownFirst(b), unknownFirst(a)))
	})
	return jobs
}

// dispatch runs two queues, each with two slots: one for the jobs that depend on the real clock, and one for those that
// only compute. The second kind has the lowest priority, and so uses the time in which the first kind waits.
func (r *runner) dispatch(ctx context.Context, jobs []*job, repeat bool) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	run := func(j *job) {
		if err := r.runJob(ctx, j); err != nil {
			cancel(errors.Join(errBroken, err))
		}
	}
	var queues sync.WaitGroup
	for _, computes := range []bool{false, true} {
		queue := slices.DeleteFunc(slices.Clone(jobs), func(j *job) bool { return computes != (j.slots() == 0) })
		again := func() bool { return repeat && slices.ContainsFunc(queue, fits(ctx)) }
		queues.Go(func() { runQueue(queue, run, again) })
	}
	queues.Wait()

	if err := context.Cause(ctx); errors.Is(err, errBroken) {
		return err
	}
	return nil
}

// runQueue runs each job once, and all of them another time for as long as again says so.
func runQueue(queue []*job, run func(*job), again func() bool) {
	waiting := slices.Clone(queue)
	var running []*job
	ended := make(chan *job)

	for len(waiting)+len(running) > 0 {
		i, found := nextJob(waiting, running)
		if !found {
			i = slices.Index(running, <-ended)
			running = slices.Delete(running, i, i+1)
			continue
		}

		j := waiting[i]
		waiting, running = slices.Delete(waiting, i, i+1), append(running, j)
		go func() {
			run(j)
			ended <- j
		}()

		if len(waiting) == 0 && again() {
			waiting = slices.Clone(queue)
		}
	}
}

// nextJob returns the index of the waiting job that may start now. Two labs with kubelets never run at once, because
// on two cores they keep each other's agents from running for longer than the heartbeat timeout.
func nextJob(waiting, running []*job) (int, bool) {
	kubeletsRun := slices.ContainsFunc(running, (*job).hasKubelets)
	i := slices.IndexFunc(waiting, func(j *job) bool { return !kubeletsRun || !j.hasKubelets() })
	if i < 0 {
		return 0, false
	}

	taken := max(1, waiting[i].slots())
	for _, j := range running {
		taken += max(1, j.slots())
	}
	return i, taken <= slotsOf[bedAlone]
}

var errBroken = errors.New("cannot run tests or record their results")

// fits reports whether a job can be expected to end before the run's time limit.
func fits(ctx context.Context) func(*job) bool {
	return func(j *job) bool {
		deadline, limited := ctx.Deadline()
		return ctx.Err() == nil && (!limited || time.Until(deadline).Seconds() > j.cost.Seconds)
	}
}

// runPending runs the tests that have not passed with their present inputs.
func (r *runner) runPending(ctx context.Context) error {
	all := r.jobs(r.units)
	jobs := slices.DeleteFunc(slices.Clone(all), func(j *job) bool {
		return !slices.ContainsFunc(j.units, func(u *unit) bool { return len(r.pending(u)) > 0 })
	})
	fmt.Printf("==> running %d of %d jobs; the others have passed with the same inputs (AGAIN=1 runs all)\n", len(jobs), len(all))

	// Even a job with the lowest priority slows emulated hosts down, so nothing runs beside the jobs that need the whole machine.
	alone := slices.DeleteFunc(slices.Clone(jobs), func(j *job) bool { return j.slots() != slotsOf[bedAlone] })
	others := jobs[len(alone):]

	r.forgetSearches()
	for _, phase := range [][]*job{alone, others} {
		if err := r.dispatch(ctx, phase, false); err != nil {
			return err
		}
	}
	return r.summarize(true)
}

// search runs the selected jobs in a random order, and again with new seeds, until the time is up.
func (r *runner) search(ctx context.Context) error {
	if os.Getenv("MINUTES") == "" {
		return errors.New("say how long to search, as in: make search MINUTES=60")
	}
	jobs := r.jobs(r.units)
	rand.Shuffle(len(jobs), func(a, b int) { jobs[a], jobs[b] = jobs[b], jobs[a] })

	r.forgetSearches()
	if err := r.dispatch(ctx, jobs, true); err != nil {
		return err
	}
	return r.summarize(false)
}

// forgetSearches keeps the results of earlier seeds out of this run's summary.
func (r *runner) forgetSearches() {
	for _, u := range r.units {
		if u.tier == tierSearch {
			u.records = nil
		}
	}
}
