package adopt

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	specs "github.com/opencontainers/runtime-spec/specs-go"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/quorate/quorate/api/v1alpha1"
)

// defaultOpenFiles is containerd's limit for a container that asks for none.
const defaultOpenFiles = 1024

// haltSignal shuts systemd down.
const haltSignal = "SIGRTMIN+3"

var (
	signalName = regexp.MustCompile(`^SIG(HUP|INT|QUIT|KILL|USR1|USR2|WINCH|PWR)$`)

	defaultCapabilities = []v1alpha1.Capability{
		"AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW",
		"SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
	}
	initSystems     = []string{"/sbin/init", "/usr/sbin/init", "/lib/systemd/systemd", "/usr/lib/systemd/systemd"}
	defaultProfiles = []string{"", "unconfined", "nerdctl-default", "cri-containerd.apparmor.d"}
)

// translation is a container as a resource, with the files that it needs on the group's disk.
type translation struct {
	*original
	container v1alpha1.Container
	// directory holds all copies. It is new, and at the top of the disk.
	directory string
	// volumes are the directories that become mounts, and files those that become part of the root file system.
	volumes, files []copied
	// signal stops the original.
	signal string
	// refusals name what cannot be carried over.
	refusals []string
}

// copied is a bind mount of the original.
type copied struct {
	// to is relative to the disk for a volume, and a path in the container for a file.
	from, to string
	readOnly bool
}

func (t *translation) root() string { return path.Join(t.directory, "rootfs") }

func (t *translation) refuse(format string, args ...any) {
	t.refusals = append(t.refusals, fmt.Sprintf(format, args...))
}

// translate describes a container as a resource, or names everything that would be lost. bridged says that the
// resource gets an address of its own.
func translate(o *original, directory string, bridged bool) (*translation, error) {
	if o.Spec == nil || o.Spec.Process == nil || o.Spec.Linux == nil || len(o.Spec.Process.Args) == 0 {
		return nil, fmt.Errorf("%s is not a Linux container with a command", o.ref)
	}
	t := &translation{original: o, directory: directory}
	t.checkRuntime()
	t.translateProcess(o.Spec.Process)
	t.translateCapabilities(o.Spec.Process.Capabilities)
	t.checkNamespaces(bridged)
	t.translateLimits()
	t.translateMounts()
	if len(t.refusals) > 0 {
		return nil, fmt.Errorf("%s is unchanged, because a resource cannot have:\n  %s\nrecreate the container without that, "+
			"or use `create container`", o.ref, strings.Join(t.refusals, "\n  "))
	}
	return t, nil
}

func (t *translation) checkRuntime() {
	if t.removesItself || t.Labels[labelAutoRemove] == "true" {
		t.refuse("the flag --rm, with which stopping the container would delete its files")
	}
	if !strings.HasPrefix(t.Runtime.Name, "io.containerd.runc.") {
		t.refuse("the runtime %s", t.Runtime.Name)
	}
	if t.SnapshotKey == "" {
		t.refuse("a root file system that is not a snapshot of containerd")
	}
	for _, key := range slices.Sorted(maps.Keys(t.Spec.Linux.Sysctl)) {
		if key != "net.ipv4.ip_unprivileged_port_start" { // nerdctl sets it for every container
			t.refuse("the sysctl %s", key)
		}
	}
	for _, device := range t.Spec.Linux.Devices {
		t.refuse("the device %s", device.Path)
	}
	if h := t.Spec.Hooks; h != nil {
		//nolint:staticcheck // runtimes still run the deprecated prestart hooks
		all := slices.Concat(h.Prestart, h.CreateRuntime, h.CreateContainer, h.StartContainer, h.Poststart, h.Poststop)
		for _, hook := range all {
			if path.Base(hook.Path) != "nerdctl" { // it sets up the network, which the resource gets from the agent
				t.refuse("the hook %s", hook.Path)
			}
		}
	}
}

func (t *translation) translateProcess(p *specs.Process) {
	c := &t.container
	c.Command = p.Args
	c.Init = slices.Contains(initSystems, p.Args[0])
	if p.Cwd != "/" {
		c.WorkingDir = p.Cwd
	}
	t.translateSignal()
	for _, variable := range p.Env {
		name, value, _ := strings.Cut(variable, "=")
		c.Env = slices.DeleteFunc(c.Env, func(earlier v1alpha1.EnvVar) bool { return earlier.Name == name })
		c.Env = append(c.Env, v1alpha1.EnvVar{Name: name, Value: value})
	}
	if p.Terminal {
		t.refuse("a terminal")
	}
	if !slices.Contains(defaultProfiles, p.ApparmorProfile) {
		t.refuse("the AppArmor profile %s", p.ApparmorProfile)
	}
	t.translateUser(p.User)
}

func (t *translation) translateSignal() {
	t.signal = "SIG" + strings.TrimPrefix(cmp.Or(t.Labels[labelStopSignal], "TERM"), "SIG")
	switch {
	case t.container.Init && slices.Contains([]string{"SIGTERM", "SIG37", haltSignal}, t.signal):
		t.signal = haltSignal // clients record SIGTERM for an image that names no signal, and systemd ignores it
	case t.signal == "SIGTERM":
	case signalName.MatchString(t.signal):
		t.container.Stop = &v1alpha1.Stop{Signal: t.signal}
	default:
		t.refuse("the stop signal %s", t.Labels[labelStopSignal])
	}
}

func (t *translation) translateUser(u specs.User) {
	if u.UID == 0 && u.GID == 0 {
		return // root gets its groups from /etc/group, as before
	}
	t.container.User = fmt.Sprintf("%d:%d", u.UID, u.GID)
	for _, group := range u.AdditionalGids {
		if group != u.GID {
			t.refuse("the supplementary group %d", group)
		}
	}
}

func (t *translation) translateCapabilities(sets *specs.LinuxCapabilities) {
	held := cmp.Or(sets, &specs.LinuxCapabilities{}).Bounding
	for _, capability := range defaultCapabilities {
		if !slices.Contains(held, "CAP_"+string(capability)) {
			t.container.DropCapabilities = append(t.container.DropCapabilities, capability)
		}
	}
	further := slices.DeleteFunc(slices.Clone(held), func(name string) bool {
		return slices.Contains(defaultCapabilities, v1alpha1.Capability(strings.TrimPrefix(name, "CAP_")))
	})
	if len(further) > 0 {
		t.refuse("the capabilities %s", strings.Join(further, ", "))
	}
}

func (t *translation) checkNamespaces(bridged bool) {
	has := map[specs.LinuxNamespaceType]bool{}
	for _, ns := range t.Spec.Linux.Namespaces {
		has[ns.Type] = true
		if ns.Path != "" {
			t.refuse("the shared %s namespace %s", ns.Type, ns.Path)
		}
	}
	for _, kind := range []specs.LinuxNamespaceType{specs.PIDNamespace, specs.IPCNamespace, specs.MountNamespace} {
		if !has[kind] {
			t.refuse("the host's %s namespace", kind)
		}
	}
	if has[specs.UserNamespace] {
		t.refuse("a user namespace")
	}
	if has[specs.NetworkNamespace] && !bridged {
		t.refuse("its own network without an address: give it a bridged address, which replaces published ports")
	}
}

func (t *translation) translateLimits() {
	var limits v1alpha1.Limits
	for _, limit := range t.Spec.Process.Rlimits {
		if limit.Type != "RLIMIT_NOFILE" {
			t.refuse("the limit %s", limit.Type)
		} else if limit.Hard != defaultOpenFiles {
			limits.OpenFiles = new(int64(min(limit.Hard, 1<<30)))
		}
	}
	r := cmp.Or(t.Spec.Linux.Resources, &specs.LinuxResources{})
	if r.Memory != nil && isPositive(r.Memory.Limit) {
		limits.Memory = resource.NewQuantity(*r.Memory.Limit, resource.BinarySI)
	}
	if r.Pids != nil && isPositive(r.Pids.Limit) {
		limits.Processes = r.Pids.Limit
	}
	limits.CPU = t.translateCPU(cmp.Or(r.CPU, &specs.LinuxCPU{}))
	if limits != (v1alpha1.Limits{}) {
		t.container.Limits = &limits
	}
	for _, file := range slices.Sorted(maps.Keys(r.Unified)) {
		t.refuse("the cgroup setting %s", file)
	}
	if io := r.BlockIO; io != nil {
		throttles := slices.Concat(
			io.ThrottleReadBpsDevice, io.ThrottleWriteBpsDevice, io.ThrottleReadIOPSDevice, io.ThrottleWriteIOPSDevice)
		if len(throttles) > 0 {
			t.refuse("a limit on block I/O")
		}
	}
}

func (t *translation) translateCPU(cpu *specs.LinuxCPU) *resource.Quantity {
	if cpu.Cpus != "" || cpu.Mems != "" {
		t.refuse("a cpuset")
	}
	if !isPositive(cpu.Quota) || cpu.Period == nil || *cpu.Period == 0 {
		return nil
	}
	return resource.NewMilliQuantity(*cpu.Quota*1000/int64(*cpu.Period), resource.DecimalSI)
}

func isPositive(n *int64) bool { return n != nil && *n > 0 }
