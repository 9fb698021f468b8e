package physicaldisk

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
)

// allDevices makes LVM ignore the host's devices file, which lists only the disks that were added on this host.
const allDevices = "devices { use_devicesfile=0 }"

// OwnerConfig returns the value for LVM's --config option with which a command acts as the agent of the node. Such a command may
// change the volume groups that the node owns, and no others of the cluster.
func OwnerConfig(clusterID string, node model.NodeID) string {
	return config(owner(&resourcetype.Instance{ClusterID: clusterID, Node: node}), "") + " " + allDevices
}

// tool runs a command for a volume group. One that hangs is left behind, and holds up only this volume group.
func (l lvm) tool(ctx context.Context, group, name string, args ...string) ([]byte, error) {
	return bounded.Do(ctx, "volume group "+group, blockio.Limit(ctx, toolLimit), func() ([]byte, error) {
		out, err := l.run(ctx, name, args...)
		if err != nil && strings.Contains(err.Error(), "unrecognized option '--devices'") {
			return l.run(ctx, name, withFilter(args)...)
		}
		return out, err
	})
}

// withFilter replaces --devices, which lvm2 has had since 2.03.12, with a device filter.
func withFilter(args []string) []string {
	args = slices.Clone(args)
	take := func(option string) (value string) {
		if i := slices.Index(args, option); i >= 0 {
			value = args[i+1]
			args = slices.Delete(args, i, i+2)
		}
		return value
	}
	var rules []string
	for device := range strings.SplitSeq(take("--devices"), ",") {
		rules = append(rules, `"a|^`+regexp.QuoteMeta(device)+`$|"`)
	}
	settings := fmt.Sprintf(`%s devices { filter=[%s,"r|.*|"] }`, take("--config"), strings.Join(rules, ","))
	return slices.Insert(args, 1, "--config", settings)
}
