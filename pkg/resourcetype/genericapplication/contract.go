package genericapplication

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// Resumes implements resourcetype.Resumer.
func (*Type) Resumes() {}

// StopsWhileStarting implements resourcetype.EarlyStopper.
func (*Type) StopsWhileStarting() {}

// RunsProbes implements resourcetype.Prober.
func (*Type) RunsProbes() {}

// FindStray implements resourcetype.StrayFinder. A stray copy is a process in the resource's cgroup that no record names.
func (*Type) FindStray(_ context.Context, inst *resourcetype.Instance) (string, error) {
	cg, _, err := cgroupOf(inst)
	if err != nil {
		return "", err
	}
	pids, err := cg.Processes()
	if len(pids) == 0 {
		return "", err
	}
	return fmt.Sprintf("process %d runs in %s", pids[0], cg.Path()), nil
}

// StopStray implements resourcetype.StrayFinder.
func (t *Type) StopStray(ctx context.Context, inst *resourcetype.Instance) error {
	return t.Offline(ctx, inst)
}
