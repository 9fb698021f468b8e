package diskfault

import (
	"context"

	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// Jobs are the tools that work on the instance's disk.
func Jobs(inst *resourcetype.Instance) filesystem.Jobs {
	jobs := filesystem.JobsOf(inst.RunDir, inst.CgroupRoot, inst.Resource.UID)
	if inst.RunDir != "" {
		jobs.OnOutput = func(command, output string) { outlog.Append(inst, command, output) }
	}
	return jobs
}

// FileSystem returns the named type, which runs its tools as the instance's jobs.
func FileSystem(inst *resourcetype.Instance, name string) (*filesystem.Type, error) {
	fs, err := filesystem.Of(name)
	if err != nil {
		return nil, err
	}
	return fs.With(Jobs(inst)), nil
}

// SettleJobs begins a start, and returns when no tool works on the disk. A resumed start waits for the tool, and gets its result
// when it reaches the same step. Any other start kills it.
func SettleJobs(ctx context.Context, inst *resourcetype.Instance) error {
	if inst.Resumed {
		return Jobs(inst).Await(ctx, inst.Report)
	}
	return Jobs(inst).Kill(ctx)
}
