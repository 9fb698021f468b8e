package nodeagent

import (
	"context"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/custom"
)

// containDriverChecks has the host inventory run the drivers of Custom resources in a cgroup, so that their children can be killed.
func containDriverChecks(ctx context.Context, types *resourcetype.Registry, cgroupRoot string) {
	t, _ := types.Get(custom.Name)
	if drivers, ok := t.(*custom.Type); ok && cgroupRoot != "" {
		drivers.UseCgroupRoot(ctx, cgroupRoot)
	}
}
