package ocf

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/crm"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// jobActions are the actions that outlive the agent. The others are cheap to repeat.
var jobActions = []string{"start", "stop", "promote", "demote"}

// Resumes implements resourcetype.Resumer.
func (*Type) Resumes() {}

// job returns the job of an action, or the zero value. The stop of an ordinary resource has a cgroup of its own, because the
// resource's may be frozen.
func (s *subject) job(action string) proc.Job {
	if !slices.Contains(jobActions, action) {
		return proc.Job{}
	}
	job := proc.Job{Dir: s.private(filepath.Join("jobs", action)), Cgroup: s.cgroup}
	if action == "stop" && !s.promotable() {
		job.Cgroup = s.stopCgroup()
	}
	return job
}

func (s *subject) stopCgroup() *cgroup.Cgroup {
	return cgroup.At(filepath.Join(filepath.Dir(s.cgroup.Path()), "ocfstop-"+filepath.Base(s.inst.Resource.UID)))
}

// unfinished returns the action that is running, or whose result has not been used, or "".
func (s *subject) unfinished() string {
	for _, action := range jobActions {
		if s.job(action).Started() {
			return action
		}
	}
	return ""
}

// killProcesses kills the service and the actions that outlive the agent.
func (s *subject) killProcesses(ctx context.Context) error {
	if err := errors.Join(s.stopCgroup().Kill(ctx), s.cgroup.Kill(ctx)); err != nil {
		return err
	}
	return os.RemoveAll(s.private("jobs"))
}

// resume is Type.local for the calls that act on the instance. It first waits for an action that the previous agent has left
// running. The caller's next monitor action shows what that has achieved.
func (t *Type) resume(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) (*local, error) {
	i, err := t.local(ctx, inst, goal)
	if err != nil {
		return nil, err
	}
	action := i.unfinished()
	if action == "" {
		return i, nil
	}
	defer i.keepPushing(ctx)()
	err = i.act(ctx, action, &crm.Transition{})
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err != nil {
		i.inst.Log.Info("An OCF action that the previous agent started has failed", "reason", err.Error())
	} else {
		i.mem.inherited = action
	}
	i.mem.monitored = time.Time{}
	return i, nil
}
