package daemon

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/test/lab/controlplane"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/lab/protocol"
)

// wipeAPI restarts the control plane with an empty etcd, and installs Quorate's CRDs, roles and a new heartbeat key.
func (d *Daemon) wipeAPI(ctx context.Context, machines controlplane.Machines) error {
	if d.options.Kubelet || d.cp.OnHosts() {
		return errors.New("api wipe: this needs a lab without --kubelet and --api-on-hosts")
	}
	d.setAPI(protocol.APIStopped)
	if err := d.cp.Stop(ctx, machines); err != nil {
		return err
	}
	for _, m := range machines {
		if out, err := m.Run(ctx, "rm", "-r", "/run/etcd"); err != nil {
			return fmt.Errorf("api wipe: deleting the data of etcd: %w: %s", err, out)
		}
	}
	if err := d.cp.Start(ctx, d.serverMachines); err != nil {
		return err
	}
	d.setAPI(protocol.APIReady)
	return install.System(ctx, d.kubectl(d.cp.AdminKubeconfig()), d.options.ConfigDir, d.options.Cluster)
}
