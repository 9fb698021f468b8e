package custom

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/driver"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/scripted"
)

// shortTimeout bounds terminate, and the health checks of a resource with the default pendingTimeout.
const shortTimeout = 20 * time.Second

// record is what the run state keeps of an instance. All actions use the values of the start.
type record struct {
	Cgroup string `json:"cgroup,omitempty"`
	// Begun is saved before online runs, and Started when the resource has passed its first health check.
	Begun      bool              `json:"begun,omitempty"`
	Started    bool              `json:"started,omitempty"`
	Driver     string            `json:"driver,omitempty"`
	Contained  bool              `json:"contained,omitempty"`
	Epoch      model.Epoch       `json:"epoch,omitempty"`
	Parameters map[string]string `json:"parameters,omitempty"`
	// Secrets are the names of the secret parameters.
	Secrets []string `json:"secrets,omitempty"`
}

// subject is an instance with its decoded spec and record.
type subject struct {
	*Type
	inst   *resourcetype.Instance
	spec   v1alpha1.ResourceSpec
	record record
}

func (t *Type) subject(inst *resourcetype.Instance) (*subject, error) {
	s := &subject{Type: t, inst: inst}
	if err := json.Unmarshal(inst.Spec, &s.spec); err != nil {
		return nil, fmt.Errorf("reading the spec of %s: %w", inst.Resource, err)
	}
	if s.spec.Custom == nil {
		return nil, fmt.Errorf("the spec of %s has no field custom", inst.Resource)
	}
	if _, err := inst.LoadData(&s.record); err != nil {
		return nil, err
	}
	if s.record.Cgroup == "" {
		if inst.CgroupRoot == "" || inst.Resource.UID == "" {
			return nil, fmt.Errorf("cannot determine the cgroup of %s: no cgroup root is configured", inst.Resource)
		}
		s.record.Cgroup = filepath.Join(inst.CgroupRoot, "custom-"+filepath.Base(inst.Resource.UID))
	}
	return s, nil
}

func (s *subject) cgroup() *cgroup.Cgroup  { return cgroup.At(s.record.Cgroup) }
func (s *subject) service() *cgroup.Cgroup { return cgroup.At(s.record.Cgroup + "/service") }
func (s *subject) actions() *cgroup.Cgroup { return cgroup.At(s.record.Cgroup + "/actions") }

// actionCgroup names a new cgroup for one action.
func (s *subject) actionCgroup() *cgroup.Cgroup {
	return cgroup.At(filepath.Join(s.actions().Path(), rand.Text()))
}

// job is the run of online or offline, which outlives the agent.
func (s *subject) job(action driver.Action) proc.Job {
	job := proc.Job{Dir: filepath.Join(s.files().Dir, "jobs", string(action)), Cgroup: s.service()}
	if action == driver.Offline {
		job.Cgroup = cgroup.At(s.record.Cgroup + "/offline")
	}
	return job
}

// empty reports whether the resource is known to have no processes.
func (s *subject) empty() bool {
	populated, err := s.service().Populated()
	return err == nil && !populated
}

func (s *subject) files() scripted.Files {
	dir := filepath.Join(s.inst.RunDir, "custom", filepath.Base(s.inst.Resource.UID))
	return scripted.Files{Vault: &s.vault, Instance: s.inst, Dir: dir, Cgroup: s.record.Cgroup}
}

func (s *subject) pendingTimeout() time.Duration {
	if own := s.spec.PendingTimeout; own != nil {
		return cmp.Or(s.inst.PendingTimeout, own.Duration) // the guardian has only the spec
	}
	return cmp.Or(s.inst.PendingTimeout, v1alpha1.DefaultPendingTimeout)
}

func (s *subject) checkTimeout() time.Duration {
	if timeout := s.pendingTimeout(); s.spec.PendingTimeout != nil || timeout != v1alpha1.DefaultPendingTimeout {
		return timeout
	}
	return shortTimeout
}

func (s *subject) terminateTimeout() time.Duration { return min(shortTimeout, s.pendingTimeout()) }

// run runs an action. An error means that the driver has given no valid reply.
func (s *subject) run(ctx context.Context, action driver.Action, timeout time.Duration) (driver.Reply, error) {
	call, err := s.newCall(action, timeout)
	if err != nil {
		return driver.Reply{}, fmt.Errorf("driver %s %s %w: %w", s.record.Driver, action, driver.ErrNotRun, err)
	}
	reply, err := call.Run(ctx)
	if call.Output != nil {
		_ = call.Output.Close()
	}
	s.files().PublishOutput(s.record.Secrets)
	return reply, err
}

// succeed runs an action, and returns an error unless its result is ok.
func (s *subject) succeed(ctx context.Context, action driver.Action, timeout time.Duration) error {
	reply, err := s.run(ctx, action, timeout)
	return cmp.Or(err, (&driver.Call{Path: s.record.Driver, Action: action}).Err(reply))
}

func (s *subject) newCall(action driver.Action, timeout time.Duration) (call *driver.Call, err error) {
	call = &driver.Call{Action: action, Parameters: s.record.Parameters, Timeout: timeout, Cgroup: s.actionCgroup(), OnProgress: s.inst.Progress}
	if call.Path, err = driver.Find(s.dirs, s.record.Driver); err != nil {
		return nil, err
	}
	if call.Secrets, err = s.files().Secrets(s.record.Secrets); err != nil {
		return nil, err
	}
	// A full /run must neither fail a health check nor prevent a stop, so only a start needs the directory and the log.
	stateDir := filepath.Join(s.files().Dir, "state")
	err = os.MkdirAll(stateDir, 0o700)
	if err == nil {
		call.Output, err = s.files().OpenOutput(len(call.Secrets) > 0)
	}
	if action == driver.Online && err != nil {
		return nil, err
	}
	if action == driver.Online || action == driver.Offline {
		call.JobDir = s.job(action).Dir
		call.Cgroup = s.job(action).Cgroup
		call.CallerEnforcesTimeout = true // the monitor suspends the timeouts of starts and stops during a storage pause
	}
	call.Env = append(s.inst.Environment(), fmt.Sprint("QUORATE_EPOCH=", uint64(s.record.Epoch)), "QUORATE_STATE_DIR="+stateDir)
	call.OnLeftovers = func(pids []int) {
		s.inst.Log.Info("Killing the processes that a driver's action left behind", "action", string(action), "processes", pids)
	}
	return call, nil
}
