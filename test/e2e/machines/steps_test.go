package machines

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// Messages of libvirt's remote protocol, as libvirtproxy names them.
const (
	prepareReply = "303 1"
	performReply = "305 1"
	finishReply  = "306 1"
	resumeCall   = "28 0"
	resumeReply  = "28 1"
)

// proxy is a libvirtproxy on a host. The host sees dir as /var/log/proxy.
type proxy struct {
	*e2etest.Test
	dir string
}

// hold makes a host's next message of a kind wait, until the test ends at the latest.
func hold(c *e2etest.Test, host, message string) proxy {
	c.Helper()
	p := proxy{c, filepath.Join(filepath.Dir(c.LogFile(host, "agent")), "proxy")}
	program := filepath.Join(p.dir, "libvirtproxy")
	if _, err := os.Stat(program); err != nil {
		if out, err := exec.Command("go", "build", "-o", program, "./internal/libvirtproxy").CombinedOutput(); err != nil {
			c.Fatalf("building the proxy: %v\n%s", err, out)
		}
	}
	c.Must(os.RemoveAll(filepath.Join(p.dir, "held")))
	p.order(message)
	c.Defer(func(*e2etest.Test) { p.release() })
	// The proxy runs until the host's next boot.
	c.Host(host).Run(`test ! -e $1 || exit 0
		systemd-run --quiet /var/log/proxy/libvirtproxy /var/log/proxy
		until test -e $1 && test ! $1 -ef ${1%.real}; do sleep 0.1; done`, "/run/libvirt/libvirt-sock.real")
	return p
}

func (p proxy) order(text string) {
	next := filepath.Join(p.dir, "hold.new")
	p.Must(os.WriteFile(next, []byte(text), 0o600))
	p.Must(os.Rename(next, filepath.Join(p.dir, "hold")))
}

func (p proxy) release() { p.order("") }

func (p proxy) awaitHeld() {
	p.Helper()
	p.Eventually("the message to or from libvirt is held", func(context.Context) error {
		_, err := os.Stat(filepath.Join(p.dir, "held"))
		return err
	})
}

// migration is a move that waits at a step.
type migration struct {
	*machine
	from, to string
	// proxy holds the step, unless the step is the copy.
	proxy proxy
	// proceed ends the wait, and outcome then waits for the end of the move.
	proceed func()
	outcome func() v1alpha1.MoveRecord
}

// step starts a migration, and returns when it waits at a certain point.
type step func(*machine) *migration

func (m *machine) newMigration() *migration {
	from := m.Owner(m.name)
	return &migration{machine: m, from: from, to: other(from)}
}

func onSource(g *migration) string { return g.from }
func onTarget(g *migration) string { return g.to }

// atMessage is the step at which a host's agent and its libvirt exchange a message.
func atMessage(host func(*migration) string, message string) step {
	return func(m *machine) *migration {
		g := m.newMigration()
		g.proxy = hold(m.Test, host(g), message)
		g.proceed = g.proxy.release
		g.outcome = m.requestMove(g.to)
		g.proxy.awaitHeld()
		return g
	}
}

var (
	prepared = atMessage(onTarget, prepareReply)
	copied   = atMessage(onSource, performReply)
	finished = atMessage(onTarget, finishReply)
	reserved = atMessage(onTarget, resumeCall)
	resumed  = atMessage(onTarget, resumeReply)
)

// throttle limits the migrations of the guest's present QEMU to 1 MiB/s.
func (m *machine) throttle(host string) (restore func()) {
	m.Helper()
	m.virsh(host, "migrate-setspeed", "1")
	return func() { _, _ = m.Host(host).Try("virsh migrate-setspeed $1 1000", m.name) } // that QEMU may be gone
}

func copying(m *machine) *migration {
	g := m.newMigration()
	g.proceed = m.throttle(g.from)
	g.outcome = m.requestMove(g.to)
	m.AwaitResource(m.name, "shows the progress of the copy", func(r *v1alpha1.Resource) bool {
		s := r.Status.Migration
		return s != nil && s.Phase == v1alpha1.MigrationCopying && s.Target == g.to && s.RemainingBytes > 0
	})
	return g
}

// released is the step at which the source has given the disk up, and the target's reservation waits for its storage.
func released(m *machine) *migration {
	g := finished(m)
	disk := int(m.vm.ID)
	m.Must(m.DiskHang(m.Ctx, g.to, disk))
	g.proceed()
	g.proceed = func() { m.Must(m.DiskHeal(m.Ctx, g.to, disk)) }
	m.AwaitGroup(m.name, "is released", func(group *v1alpha1.ResourceGroup) bool {
		return group.Status.Assignment.Node == g.to
	})
	return g
}
