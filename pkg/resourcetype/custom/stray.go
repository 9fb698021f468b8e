package custom

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/driver"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/neighbours"
	"github.com/quorate/quorate/pkg/resourcetype/internal/scripted"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

var _ resourcetype.StrayFinder = (*Type)(nil)

// FindStray implements resourcetype.StrayFinder: it runs the driver's thorough health check.
//
// Stopping what is really the owner's copy would cause an outage, so the reply counts only if it is about this host. A driver that
// asks a shared file or a network address replies ok on every host. The first shows in its parameters. The second is ruled out by
// running the check without a network.
func (t *Type) FindStray(ctx context.Context, inst *resourcetype.Instance) (string, error) {
	s, err := t.subject(inst)
	if err != nil {
		return "", err
	}
	call, done, err := s.outsideCall(driver.IsAlive, s.checkTimeout())
	if err != nil {
		return "", err
	}
	defer done()
	for _, call.WithoutNetwork = range []bool{false, true} { // a network namespace is too expensive for the common case
		if reply, err := call.Run(ctx); err != nil || reply.Result != driver.OK {
			return "", err
		}
	}
	if shared, err := scripted.NamesSharedPath(s.spec.Custom.Parameters); shared || err != nil {
		return "", err
	}
	described, err := (&driver.Call{Path: call.Path, Action: driver.Describe, Timeout: driver.DescribeTimeout, Cgroup: call.Cgroup}).Run(ctx)
	if err != nil || s.runsAsNeighbour(described.Description) {
		return "", err
	}
	return fmt.Sprintf("driver %s reports that the resource is running", s.spec.Custom.Driver), nil
}

// runsAsNeighbour reports whether another resource runs here with the same driver, and the same required parameters.
func (s *subject) runsAsNeighbour(d driver.Description) bool {
	var required []string
	for _, p := range d.Parameters {
		if p.Required {
			required = append(required, p.Name)
		}
	}
	own := s.spec.Custom
	return neighbours.Any(s.inst, func(other *v1alpha1.ResourceSpec) bool {
		return other.Custom != nil && other.Custom.Driver == own.Driver && scripted.SameValues(required, own.Parameters, other.Custom.Parameters)
	})
}

// StopStray implements resourcetype.StrayFinder. Only the driver can stop a copy outside the resource's cgroup.
func (t *Type) StopStray(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	call, done, err := s.outsideCall(driver.Offline, s.pendingTimeout())
	if err != nil {
		return err
	}
	defer done()
	if call.Output, err = outlog.Open(outlog.Path(inst)); err == nil { // a full run directory must not prevent the stop
		defer call.Output.Close()
	}
	reply, err := call.Run(ctx)
	return cmp.Or(err, call.Err(reply))
}

// outsideCall is an action for a resource that is not started here: its secret parameters are empty, and so is its state directory.
// done removes what the call has needed.
func (s *subject) outsideCall(action driver.Action, timeout time.Duration) (_ *driver.Call, done func(), err error) {
	call, err := inspection(s.dirs, s.spec.Custom)
	if err != nil {
		return nil, nil, err
	}
	stateDir := s.files().Dir + ".outside"
	if err := os.MkdirAll(stateDir, 0o700); err != nil {
		return nil, nil, err
	}
	call.Action = action
	call.Timeout = timeout
	call.Cgroup = cgroup.At(filepath.Join(s.inst.CgroupRoot, checksCgroup, rand.Text()))
	call.Env = append(s.inst.Environment(), "QUORATE_EPOCH=0", "QUORATE_STATE_DIR="+stateDir)
	return &call, func() { _ = os.RemoveAll(stateDir) }, nil
}
