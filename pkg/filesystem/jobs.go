package filesystem

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/cgroup"
)

// The names of a disk's jobs.
const (
	formatJob = "format"
	checkJob  = "check"
	growJob   = "grow"
)

// Jobs lets the tools that format, check and grow one disk outlive the agent. The next agent gets the result of such a tool by
// repeating the call of Format, Check or Grow. Whoever gives the disk up must call Kill. With the zero value, tools die with the agent.
type Jobs struct {
	// OnOutput, if not nil, receives the command line and the output of each tool that has ended.
	OnOutput func(command, output string)

	dir    string
	cgroup *cgroup.Cgroup
}

// JobsOf returns the jobs of the resource with this UID.
func JobsOf(runDir, cgroupRoot, uid string) Jobs {
	if runDir == "" || cgroupRoot == "" || uid == "" {
		return Jobs{}
	}
	uid = filepath.Base(uid)
	return Jobs{dir: filepath.Join(runDir, "disk-jobs", uid), cgroup: cgroup.At(filepath.Join(cgroupRoot, "disk-"+uid))}
}

// With returns the type, running its tools as these jobs.
func (t *Type) With(jobs Jobs) *Type {
	bound := *t
	bound.jobs = jobs
	return &bound
}

func (j Jobs) job(name string) proc.Job {
	if j.dir == "" {
		return proc.Job{}
	}
	return proc.Job{Dir: filepath.Join(j.dir, name), Cgroup: j.cgroup}
}

// Preparing reports whether a format or a check is running, or has a result that has not been collected.
func (j Jobs) Preparing() bool { return j.job(formatJob).Started() || j.job(checkJob).Started() }

// Await waits until an earlier agent's format or check has ended, and leaves its result for Format or Check.
func (j Jobs) Await(ctx context.Context, report func(string, ...any)) error {
	for _, name := range []string{formatJob, checkJob} {
		if job := j.job(name); job.Started() {
			report("waiting for the file system %s that the previous agent started", name)
			onStart, stop := watchWork(ctx, "the file system "+name, report)
			_ = job.Wait(ctx, onStart)
			stop()
		}
	}
	return context.Cause(ctx)
}

// Kill ends all tools, waits for their exit, and drops their results. It works in any process.
func (j Jobs) Kill(ctx context.Context) error {
	if err := (proc.Job{Dir: j.dir, Cgroup: j.cgroup}).Kill(ctx); err != nil {
		return fmt.Errorf("ending the tools that work on the disk: %w", err)
	}
	return nil
}
