package container

import (
	"context"

	"github.com/containerd/containerd/v2/core/containers"
	"github.com/containerd/containerd/v2/pkg/oci"
)

// confinement is what the host's security module applies to a container.
type confinement struct {
	appArmor string
	seLinux  seLinuxLabels
}

// confine adds the confinement to the plan, whose mounts must be pinned. A cluster node gets none, because its agent
// mounts disks.
func (s *start) confine(ctx context.Context) (err error) {
	if s.plan.node != nil {
		return nil
	}
	if s.plan.confinement.seLinux, err = seLinuxLabelsFor(s.inst.Resource.Namespace, s.plan.mounts, s.plan.init); err != nil {
		s.inst.Log.Error(err, "The container starts without an SELinux label")
	}
	s.plan.confinement.appArmor, err = appArmorProfile(ctx, s.plan.init)
	return err
}

func (c confinement) apply(_ context.Context, _ oci.Client, _ *containers.Container, s *oci.Spec) error {
	s.Process.ApparmorProfile = c.appArmor
	s.Process.SelinuxLabel = c.seLinux.process
	s.Linux.MountLabel = c.seLinux.files
	return nil
}
