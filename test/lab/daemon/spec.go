package daemon

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/test/lab/controlplane"
	"github.com/quorate/quorate/test/lab/host"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/lab/network"
	"github.com/quorate/quorate/test/lab/protocol"
)

// Where hosts find what the lab gives them.
const (
	binDir    = "/opt/quorate/bin"
	etcDir    = "/opt/quorate/etc"
	stateDir  = "/var/lib/quorate"
	arrayDir  = "/array"
	runDir    = "/run/quorate"
	agentRoot = "/sys/fs/cgroup/quorate"
)

// spec says what a host is made of.
func (d *Daemon) spec(h *hostState, bootID string) (host.Spec, error) {
	spec := host.Spec{
		Name: h.name, Staging: filepath.Join(d.layout.Host(h.name), "root"), BootID: bootID,
		HostsFile: network.HostsFile(d.numbers(), protocol.API), LocalDisk: d.localDisk(h),
	}
	bind := func(source, target string, readOnly bool) error {
		if err := os.MkdirAll(source, 0o755); err != nil {
			return fmt.Errorf("host %s: %w", h.name, err)
		}
		spec.Binds = append(spec.Binds, host.Bind{Source: source, Target: target, ReadOnly: readOnly})
		return nil
	}
	if err := bind(filepath.Join(d.layout.Logs(), h.name), "/var/log", false); err != nil {
		return spec, err
	}
	software, target := d.options.BinDir, binDir
	if d.bootsSystemd(h) && d.options.Packages != "" {
		software, target = d.options.Packages, protocol.PackagesDir
	}
	if err := bind(software, target, true); err != nil {
		return spec, err
	}
	spec.Binds = append(spec.Binds, d.monitoringServers(h)...)
	if h.server {
		spec.Binds = append(spec.Binds, d.cp.Binds()...)
		// A host that boots while the API is stopped leaves its part stopped.
		spec.Processes = d.cp.Processes(h.name, d.api() != protocol.APIStopped)
	}
	if err := d.addSystemd(h, &spec); err != nil || !h.node {
		return spec, err
	}
	if err := bind(d.layout.Fence(), fenceDir, true); err != nil {
		return spec, err
	}
	own := d.layout.Host(h.name)
	if h.server {
		etcd := controlplane.DataBind(filepath.Join(own, "etcd"))
		if err := os.MkdirAll(etcd.Source, 0o700); err != nil {
			return spec, fmt.Errorf("host %s: %w", h.name, err)
		}
		spec.Binds = append(spec.Binds, etcd)
	}
	if err := bind(filepath.Join(own, "disk"), stateDir, false); err != nil {
		return spec, err
	}
	if err := bind(filepath.Join(own, "etc"), etcDir, true); err != nil {
		return spec, err
	}
	button, err := d.button(h)
	if err != nil {
		return spec, err
	}
	spec.Binds = append(spec.Binds, host.Bind{Source: button, Target: resetButton})
	// The mount is there already; making its directory would only ask the array.
	spec.Binds = append(spec.Binds, host.Bind{Source: filepath.Join(own, "array"), Target: arrayDir})
	if err := d.addBackupShare(h, &spec); err != nil {
		return spec, err
	}
	err = d.addDaemons(h, &spec)
	return spec, err
}

// monitoringServers shows the hosts outside the cluster the root file system of Postfix and Prometheus, if it is built.
func (d *Daemon) monitoringServers(h *hostState) []host.Bind {
	root, err := filepath.EvalSymlinks(filepath.Join(d.options.BinDir, "stock-host-monitoring"))
	if err != nil || h.node {
		return nil
	}
	return []host.Bind{{Source: root, Target: "/opt/monitoring", ReadOnly: true}}
}

// addDaemons adds what a node runs in the lab's form of installation.
func (d *Daemon) addDaemons(h *hostState, spec *host.Spec) error {
	switch {
	case d.options.Kubelet:
		return d.addKubelet(h, spec)
	case d.standalone():
		// The samples' program is all that the lab adds, so that the packages' commands are the ones on the PATH.
		visits := filepath.Join(d.options.BinDir, "quorate-visits")
		spec.Binds = append(spec.Binds, host.Bind{Source: visits, Target: binDir + "/quorate-visits", ReadOnly: true})
		spec.Processes = []host.Process{{Name: "agent"}}
	case !d.options.NoAgents && !d.options.NoControlPlane:
		spec.Processes = append(spec.Processes, d.daemons(h)...)
	}
	return nil
}

func (d *Daemon) daemons(h *hostState) []host.Process {
	agent := host.Process{Name: "agent", AutoStart: true, Restart: true, Args: append([]string{
		binDir + "/quorate-agent", "run", "--node", h.name, "--cluster", d.options.Cluster, "--kubeconfig", etcDir + "/agent.kubeconfig",
		"--state-dir", stateDir, "--run-dir", runDir, "--cgroup-root", agentRoot,
		"--sysrq-trigger", resetButton,
	}, d.options.AgentArgs...)}
	if d.bootsSystemd(h) {
		agent = host.Process{Name: agent.Name} // the package installs and enables its unit
	}
	if !h.manager {
		return []host.Process{agent}
	}
	manager := host.Process{Name: "manager", AutoStart: true, Restart: true, Args: append([]string{
		binDir + "/quorate-manager", "--kubeconfig", etcDir + "/manager.kubeconfig", "--node", h.name,
		"--decisions-dir", "/var/lib/quorate/decisions",
		"--namespace", protocol.Namespace, "--metrics-bind-address", "0", "--health-probe-bind-address", "0", "--leader-elect=true",
	}, d.options.ManagerArgs...)}
	return []host.Process{agent, manager}
}

func (d *Daemon) numbers() map[string]int {
	numbers := map[string]int{}
	for _, h := range d.hosts {
		numbers[h.name] = h.number
	}
	return numbers
}

// writeKubeconfigs gives the operator, each agent and each manager a kubeconfig with its own certificate. Each names all API servers, a host's
// own first.
func (d *Daemon) writeKubeconfigs() error {
	if err := d.authority.WriteKubeconfig(d.layout.Kubeconfig(), d.outside, install.Operator()); err != nil {
		return err
	}
	if err := d.authority.WriteKubeconfig(d.layout.AdminKubeconfig(), d.outside, controlplane.Admin()); err != nil {
		return err
	}
	for _, h := range d.hosts {
		if !h.node {
			continue
		}
		etc, servers := filepath.Join(d.layout.Host(h.name), "etc"), d.cp.URLs(h.name)
		if d.options.Kubelet {
			if err := d.writeKubelet(h, etc); err != nil {
				return err
			}
			continue
		}
		if err := d.authority.WriteKubeconfig(filepath.Join(etc, "agent.kubeconfig"), servers, install.Agent(h.name)); err != nil {
			return err
		}
		if !h.manager {
			continue
		}
		if err := d.authority.WriteKubeconfig(filepath.Join(etc, "manager.kubeconfig"), servers, install.Manager()); err != nil {
			return err
		}
	}
	return nil
}
