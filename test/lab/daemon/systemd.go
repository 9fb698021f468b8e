package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/test/lab/host"
	"github.com/quorate/quorate/test/lab/internal/stockhost"
	"github.com/quorate/quorate/test/lab/network"
	"github.com/quorate/quorate/test/lab/protocol"
)

// packageFile is where a systemd host finds the agent's Debian package.
const packageFile = "/opt/quorate/quorate-agent.deb"

// installScript follows docs/install.md. Its arguments are the cluster's name and the value of QUORATE_ARGS.
const installScript = `dpkg --install ` + packageFile + `
install -m 600 ` + etcDir + `/agent.kubeconfig /etc/quorate/kubeconfig
sed -i "s/^QUORATE_CLUSTER=.*/QUORATE_CLUSTER=$1/" /etc/default/quorate-agent
printf 'QUORATE_ARGS=%s\n' "$2" >>/etc/default/quorate-agent
systemctl start quorate-agent`

func (d *Daemon) bootsSystemd(h *hostState) bool {
	return d.options.Systemd && h.node || h.name == arbiterHost
}

func (d *Daemon) systemdOf(h *hostState) *host.Systemd {
	own := d.layout.Host(h.name)
	return &host.Systemd{Root: filepath.Join(own, "system"), Syslog: filepath.Join(own, "syslog.sock")}
}

// provision creates the disks of a systemd host before its first boot.
func (d *Daemon) provision(h *hostState) error {
	if !d.bootsSystemd(h) {
		return nil
	}
	own, system := d.layout.Host(h.name), d.systemdOf(h)
	roots := filepath.SplitList(d.options.HostRoot)
	index := int(h.name[len(h.name)-1] - 'a')
	if err := stockhost.MountRoot(roots[index%len(roots)], system.Root); err != nil {
		return fmt.Errorf("host %s: %w", h.name, err)
	}
	return errors.Join(
		stockhost.Configure(system.Root, stockhost.Config{
			Name: h.name, HostsFile: network.HostsFile(d.numbers(), protocol.API), Number: h.number, Client: clientNumber,
			ResetButton: systemdResetButton, Bridge: d.options.Bridge && h.node,
		}),
		d.configureKubernetes(h, system.Root),
		os.MkdirAll(filepath.Join(own, "containerd"), 0o755),
		os.MkdirAll(filepath.Join(system.Root, "/srv/quorate"), 0o755),
		stockhost.MountDisk(filepath.Join(own, "disk")),
		stockhost.MountDisk(filepath.Join(own, "journal")),
		stockhost.CopyJournal(system.Syslog, filepath.Join(d.layout.Logs(), h.name)))
}

// addSystemd turns the specification of a node into that of a systemd host.
func (d *Daemon) addSystemd(h *hostState, spec *host.Spec) error {
	if !d.bootsSystemd(h) {
		return nil
	}
	button, err := d.button(h)
	if err != nil {
		return err
	}
	own := d.layout.Host(h.name)
	spec.Systemd = d.systemdOf(h)
	spec.Binds = append(spec.Binds,
		host.Bind{Source: filepath.Join(own, "journal"), Target: "/var/log/journal"},
		// containerd's overlays cannot be on the host's root, which is an overlay itself.
		host.Bind{Source: filepath.Join(own, "containerd"), Target: "/var/lib/containerd"},
		host.Bind{Source: button, Target: systemdResetButton})
	if d.options.Package != "" {
		spec.Binds = append(spec.Binds, host.Bind{Source: d.options.Package, Target: packageFile, ReadOnly: true})
	}
	return nil
}

// systemdResetButton is below /dev because systemd unmounts resetButton at shutdown, while the guardian may still need it.
const systemdResetButton = "/dev/lab-sysrq-trigger"

// installPackages waits for the network of every systemd host and installs its software.
func (d *Daemon) installPackages(ctx context.Context) error {
	// Quoted twice: systemd unquotes the value when it reads the file, and each word when it expands the variable.
	args := []string{"--sysrq-trigger=" + systemdResetButton}
	for _, arg := range d.options.AgentArgs {
		args = append(args, strconv.Quote(arg))
	}
	var all errgroup.Group
	for _, h := range d.hosts {
		if d.bootsSystemd(h) {
			all.Go(func() error {
				script := "systemctl start network-online.target\n" + d.setupScript(h)
				_, err := d.shell(ctx, h.name, script, d.options.Cluster, strconv.Quote(strings.Join(args, " ")))
				return err
			})
		}
	}
	return all.Wait()
}

func (d *Daemon) setupScript(h *hostState) string {
	const installDeb = `apt-get install -y ` + protocol.PackagesDir + `/%s_*_"$(dpkg --print-architecture)".deb`
	switch {
	case h.name == arbiterHost:
		return fmt.Sprintf(installDeb, "quorate-arbiter")
	case d.standalone():
		return fmt.Sprintf(installDeb, "quorate")
	case d.options.Kubelet:
		return kubeletScript
	case d.options.NoAgents || d.options.NoControlPlane:
		return ""
	}
	return installScript
}

// shell runs a script on a host, and returns its output.
func (d *Daemon) shell(ctx context.Context, name, script string, args ...string) (string, error) {
	machine, err := d.running(name)
	if err != nil {
		return "", err
	}
	return machine.Run(ctx, append([]string{"sh", "-ec", script, "sh"}, args...)...)
}
