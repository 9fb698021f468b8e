package container

import (
	"slices"
	"testing"

	"github.com/containerd/containerd/v2/contrib/seccomp"
	specs "github.com/opencontainers/runtime-spec/specs-go"
)

// TestClusterNodeMayServeShares checks the system calls of file shares that containerd's seccomp profile ties to capabilities.
func TestClusterNodeMayServeShares(t *testing.T) {
	held := &specs.LinuxCapabilities{}
	for _, capability := range agentCapabilities {
		held.Bounding = append(held.Bounding, capability.name)
	}
	rules := seccomp.DefaultProfile(&specs.Spec{Process: &specs.Process{Capabilities: held}}).Syscalls
	for _, call := range []string{"name_to_handle_at", "open_by_handle_at", "open_tree", "move_mount", "mount_setattr"} {
		allows := func(rule specs.LinuxSyscall) bool {
			return rule.Action == specs.ActAllow && slices.Contains(rule.Names, call)
		}
		if !slices.ContainsFunc(rules, allows) {
			t.Errorf("a cluster node cannot call %s", call)
		}
	}
}
