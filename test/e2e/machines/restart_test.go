package machines

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/machineguest"
	"github.com/quorate/quorate/test/internal/machinelab"
	"github.com/quorate/quorate/test/lab"
)

func TestRestart(t *testing.T) {
	m := startCounter(bed.Begin(t), newCounter())
	m.PowerCut(source)
	m.awaitRunning(target, 2)
	if got := m.virsh(target, "domuuid"); got != m.vm.UUID {
		t.Errorf("the UUID is %s, want %s", got, m.vm.UUID)
	}
	if got := m.virsh(target, "domiflist"); !strings.Contains(got, m.vm.MAC) {
		t.Errorf("the guest has lost the MAC address %s:\n%s", m.vm.MAC, got)
	}
	m.Rejoin(source)
	m.awaitRunning(target, 2)
}

// loseHost causes a fault on source that leaves its QEMU in place, and repairs it when target runs the guest.
// checkWrites then fails if the old guest has written, or has sent a packet, after the new one's boot.
func loseHost(t *testing.T, cause, repair func(*machine)) {
	m := startCounter(bed.Begin(t), newCounter())
	cause(m)
	m.AwaitOnline(m.name, target)
	m.awaitBoot(2)
	repair(m)
	time.Sleep(reaction)
	m.awaitRunning(target, 2)
}

func TestHostThaws(t *testing.T) {
	loseHost(t,
		func(m *machine) { m.Must(m.Freeze(m.Ctx, source)) },
		func(m *machine) { m.Must(m.Thaw(m.Ctx, source)) })
}

// The isolated host still reaches its disk and the client. It must end QEMU by itself, although its libvirt hangs.
func TestIsolatedHost(t *testing.T) {
	loseHost(t, func(m *machine) {
		m.hangLibvirt(source)
		m.Must(m.Cut(m.Ctx, lab.Link{A: source, B: "all"}))
	}, func(m *machine) { m.awaitGone(source) })
}

// Without the agent and the guardian, only the reservation and the kernel's lease hold the running guest back.
func TestHungAgentAndGuardian(t *testing.T) {
	const daemons = `$(pgrep -f '^[^ ]*(quorate-agent|/proc/self/exe) (run|guardian)')`
	loseHost(t, func(m *machine) {
		m.Host(source).Run("set -- " + daemons + "; test $# -ge 2; kill -STOP $@")
		m.Defer(func(c *e2etest.Test) { _, _ = c.Host(source).Try("kill -CONT " + daemons) }) // the host may have reset itself
	}, func(m *machine) {
		m.Host(source).Run(qemuPIDs, m.name)
		// The guest has paused at its first refused write, if not before. It must stay harmless if it is resumed.
		_, _ = m.Host(source).Try("virsh resume $1; sleep 1", m.name)
		m.Host(source).Run("kill -CONT " + daemons)
	})
}

// hangLibvirt stops libvirtd until the returned function is called, or the test ends.
func (m *machine) hangLibvirt(host string) (resume func()) {
	const signal = "systemctl kill --kill-whom=main --signal=$1 libvirtd"
	m.Host(host).Run("virsh version; "+signal, "STOP")
	m.Defer(func(c *e2etest.Test) { _, _ = c.Host(host).Try(signal, "CONT") }) // it may have exited since
	return func() { m.Host(host).Run(signal, "CONT") }
}

func TestDaemonsStopNoGuest(t *testing.T) {
	vm := newCounter()
	vm.Resource.Spec.IsAliveInterval = &metav1.Duration{Duration: 2 * time.Second}
	m := startCounter(bed.Begin(t), vm)
	for _, fault := range []struct {
		name  string
		cause func(*machine)
	}{
		{"libvirt restarts", func(m *machine) { m.Host(source).Run("systemctl restart libvirtd") }},
		{"libvirt is killed", func(m *machine) {
			m.Host(source).Run("virsh version; systemctl kill --kill-whom=main -s KILL libvirtd")
		}},
		{"the agent restarts", func(m *machine) { m.Agents().Restart(source) }},
		{"libvirt hangs while the agent restarts", func(m *machine) {
			resume := m.hangLibvirt(source)
			m.awaitOutput("status -o wide", "LibvirtUnavailable")
			m.Agents().Restart(source)
			time.Sleep(reaction)
			m.awaitRunning(source, 1)
			resume()
		}},
	} {
		m.Step(fault.name, func(c *e2etest.Test) {
			fault.cause(m.in(c))
			time.Sleep(reaction)
			m.in(c).awaitRunning(source, 1)
		})
	}
	if restarts := m.Resource(m.name).Status.Restarts; restarts != 0 {
		t.Errorf("the status counts %d restarts", restarts)
	}
	// The next agent must still notice the end of the guest that it has adopted.
	m.Host(source).Run("kill -KILL $("+qemuPIDs+")", m.name)
	m.awaitBoot(2)
}

// awaitBoot waits until the guest writes after a number of boots.
func (m *machine) awaitBoot(boot uint32) {
	m.Helper()
	m.Await("the guest boots", func(context.Context) (bool, string, error) {
		got := m.awaitWrites()
		return got >= boot, fmt.Sprint("boot ", got), nil
	})
}

func TestAdministratorUsesVirsh(t *testing.T) {
	vm := newCounter()
	m := startCounter(bed.Begin(t), vm)
	m.Step("suspend", func(c *e2etest.Test) {
		m := m.in(c)
		m.virsh(source, "suspend")
		m.awaitOutput("status -o wide", m.name, "GuestPaused")
		m.virsh(source, "resume")
		m.awaitRunning(source, 1)
	})
	m.Step("destroy", func(c *e2etest.Test) {
		m := m.in(c)
		m.virsh(source, "destroy")
		m.awaitBoot(2)
		m.awaitRunning(source, 2)
	})
	m.strayBoot = 3
	m.Step("start on the other host", func(c *e2etest.Test) {
		m := m.in(c)
		m.define(target)
		out, err := m.Host(target).Try("virsh start $1", m.name)
		m.Logf("virsh start: %s (%v)", out, err)
		m.awaitRunning(source, 2)
	})
	// Maintenance keeps the agent from stopping the copy before it tries to write.
	m.Step("write on the other host", func(c *e2etest.Test) {
		m := m.in(c)
		m.Patch(m.Group(m.name), `{"spec": {"maintenance": true}}`)
		m.define(target)
		old := len(m.reports())
		m.virsh(target, "start")
		m.Await("the copy tries to write", func(context.Context) (bool, string, error) {
			isStray := func(r machineguest.Report) bool { return r.Boot == m.strayBoot }
			return slices.ContainsFunc(m.reports()[old:], isStray), "", nil
		})
		m.virsh(target, "destroy")
		m.Patch(m.Group(m.name), `{"spec": {"maintenance": false}}`)
		m.awaitRunning(source, 2)
	})
}

// define gives a host a persistent definition of the domain, as an administrator has it before the cluster does.
func (m *machine) define(host string) {
	m.Helper()
	m.Host(host).Run(`printf %s "$1" | virsh define /dev/stdin`, m.vm.Spec().Domain)
	m.Defer(func(c *e2etest.Test) { c.Host(host).Run("virsh undefine $1", m.name) })
}

// The cleanup of define fails if a start or a stop has deleted the definition.
func TestRestartKeepsDefinition(t *testing.T) {
	vm := newCounter()
	vm.Spec().Migration = &v1alpha1.Migration{Policy: v1alpha1.MigrationRestart}
	m := startCounter(bed.Begin(t), vm)
	m.define(target)
	m.moveTo(target)
	m.awaitRunning(target, 2)
	m.moveTo(source)
	m.awaitRunning(source, 3)
}

func TestGuestLeavesAFailedDisk(t *testing.T) {
	m := startCounter(bed.Begin(t), newCounter())
	m.Must(m.DiskFail(m.Ctx, source, int(m.vm.ID)))
	m.awaitRunning(target, 2)
}

// The guest pauses at its next I/O, so it cannot obey the power button.
func TestStopWithoutStorage(t *testing.T) {
	vm := newCounter()
	vm.Spec().ShutdownTimeout = &metav1.Duration{Duration: 5 * time.Second}
	m := startCounter(bed.Begin(t), vm)
	m.Must(m.DiskFail(m.Ctx, source, int(m.vm.ID)))
	m.SetDesiredState(m.name, v1alpha1.DesiredOffline)
	m.awaitGone(source)
}

func TestBadDomainsAreRefused(t *testing.T) {
	c := bed.Begin(t)
	id := nextID()
	for _, bad := range []struct{ name, device, network, want string }{
		{
			name: "disk outside the group", want: "/srv/data.img",
			device: "<disk type='file'><source file='/srv/data.img'/><target dev='vdz'/></disk>",
		},
		{
			name: "passed-through device", want: "hostdev",
			device: "<hostdev mode='subsystem' type='pci'><source><address bus='6' slot='0'/></source></hostdev>",
		},
		{
			name: "network of libvirt", want: "isolated",
			device: "<interface type='network'><source network='isolated'/><mac address='52:54:00:00:00:01'/></interface>",
		},
		{name: "unknown network", network: "dmz", want: "dmz"},
	} {
		c.Step(bad.name, func(c *e2etest.Test) {
			vm := machinelab.Counter(id, 64)
			vm.AddDevice(bad.device)
			vm.Spec().Interfaces[0].Network = cmp.Or(bad.network, "lan")
			m := create(c, vm)
			m.AwaitResource(m.name, "is refused because of "+bad.want, func(r *v1alpha1.Resource) bool {
				accepted := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted)
				return accepted != nil && accepted.Status == metav1.ConditionFalse && strings.Contains(accepted.Message, bad.want)
			})
			m.RunOnAll("test ! -e /var/log/libvirt/qemu/$1.log", m.name)
		})
	}
}

func TestMissingBridgeIsNamed(t *testing.T) {
	c := bed.Begin(t)
	c.Host(source).Run("ip link add br9 up type bridge")
	c.Defer(func(c *e2etest.Test) { c.Host(source).Run("ip link del br9") })
	vm := newCounter()
	const mac = "52:54:00:77:01:01"
	vm.AddDevice("<interface type='bridge'><source bridge='br9'/><mac address='" + mac + "'/><model type='virtio'/></interface>")
	vm.Spec().Interfaces = append(vm.Spec().Interfaces, v1alpha1.VirtualMachineInterface{MAC: mac, Bridge: "br9"})
	m := startCounter(c, vm)
	m.awaitOutput("status -o wide", target, "br9")
	if out, code := m.previewMove(target); code == 0 || !strings.Contains(out, "br9") {
		t.Errorf("the preview of a move does not refuse it because of br9: exit code %d\n%s", code, out)
	}
	m.awaitRunning(source, 1)
}

// The emulator lacks AVX-512, so no host of the lab can provide this model.
func TestUnfitCPUIsNamed(t *testing.T) {
	vm := newCounter()
	vm.Spec().Domain = strings.Replace(vm.Spec().Domain, "qemu64", "Skylake-Server", 1)
	vm.Spec().ShutdownTimeout = &metav1.Duration{Duration: time.Second} // its disk is blank
	create(bed.Begin(t), vm).awaitOutput("status -o wide", target, "Skylake-Server")
}
