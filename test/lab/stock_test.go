package lab_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/protocol"
)

const stockHost = "node-a"

// TestStockHosts boots hosts with systemd but without agents; test/e2e/stock adds the package.
func TestStockHosts(t *testing.T) {
	need.Test(t, need.Built("stock-host", "stock-host"))
	needRoot(t)
	const name = "t-stock"
	must(t, lab.Down(t.Context(), name))
	l, err := lab.Up(t.Context(), lab.Options{Name: name, Hosts: 2, BinDir: binDir, NoControlPlane: true, Systemd: true}, nil)
	must(t, err)
	t.Cleanup(func() {
		must(t, l.Down(context.Background()))
		nothingLeft(t, name)
	})
	if !t.Run("isolation", func(t *testing.T) { stockIsolation(t, l) }) {
		t.Fatal("a host that is not isolated must not be shut down")
	}
	t.Run("services", func(t *testing.T) { stockServices(t, l) })
	t.Run("shutdown", func(t *testing.T) { stockShutdown(t, l) })
	t.Run("power cut during a shutdown", func(t *testing.T) { stockInterruptedShutdown(t, l) })
}

func wantOutput(t *testing.T, l *lab.Lab, script, want string) {
	t.Helper()
	if got := exec(t, l, stockHost, "sh", "-c", script); got != want {
		t.Errorf("%s: got %q, want %q", script, got, want)
	}
}

// stockIsolation only reads: a failure must not change the machine.
func stockIsolation(t *testing.T, l *lab.Lab) {
	wantOutput(t, l, "cat /run/systemd/container", "quorate-lab")
	wantOutput(t, l, "find /proc/sys -path /proc/sys/net -prune -o -type f -writable ! -name boot_id -print", "/proc/sys/kernel/hostname")
	wantOutput(t, l, "findmnt -no VFS-OPTIONS /sys | cut -d, -f1", "ro")
	wantOutput(t, l, "systemctl show -P LoadState systemd-binfmt", "masked")
	wantOutput(t, l, "ip route show default; ip -6 route show default; cat /etc/resolv.conf", "")
	for _, process := range []string{"1", "self"} {
		held, err := strconv.ParseUint(exec(t, l, stockHost, "awk", "/^CapPrm/ {print $2}", "/proc/"+process+"/status"), 16, 64)
		must(t, err)
		if held&(1<<unix.CAP_SYS_TIME|1<<unix.CAP_SYS_MODULE|1<<unix.CAP_SYSLOG) != 0 {
			t.Errorf("process %s has capabilities %x", process, held)
		}
	}
	exec(t, l, stockHost, "touch", "/etc/only-here")
	exec(t, l, "node-b", "test", "!", "-e", "/etc/only-here")
}

func stockServices(t *testing.T, l *lab.Lab) {
	wantOutput(t, l, "cat /proc/1/comm; stat -fc %T /sys/fs/cgroup; systemctl is-system-running --wait", "systemd\ncgroup2fs\nrunning")
	wantOutput(t, l, "systemctl is-active systemd-journald systemd-logind systemd-networkd nftables | uniq", "active")
	wantOutput(t, l, "systemctl is-enabled firewalld NetworkManager | uniq", "disabled")
	wantOutput(t, l, "pg_lsclusters --no-header", "")
	for _, address := range []string{"10.77.1.12", "fd77:2::12", "10.78.0.1", "client"} {
		exec(t, l, stockHost, "ping", "-c1", "-w10", address)
	}
	exec(t, l, stockHost, "systemd-cat", "-t", "quorate-sample", "echo", "one line")
	eventually(t, 10*time.Second, func() error {
		log, err := os.ReadFile(l.LogFile(stockHost, "sample"))
		if err == nil && string(log) != "one line\n" {
			err = fmt.Errorf("the log is %q", log)
		}
		return err
	})
}

func onShutdown(t *testing.T, l *lab.Lab, script string) {
	t.Helper()
	exec(t, l, stockHost, "systemd-run", "-p", "Type=oneshot", "--remain-after-exit", "-p", "ExecStop=/bin/sh -c '"+script+"'", "true")
}

func stockShutdown(t *testing.T, l *lab.Lab) {
	otherLoop := exec(t, l, "node-b", "losetup", "--find", "--show", "/array/disk-2.img")
	const bootID = "/proc/sys/kernel/random/boot_id"
	before := exec(t, l, stockHost, "cat", bootID)
	onShutdown(t, l, "echo reboot >>/etc/stops")
	exec(t, l, stockHost, "sh", "-ec", "mkfs.ext4 -q /array/disk-1.img; mount -o loop /array/disk-1.img /mnt; echo never-synced >/mnt/note")
	must(t, l.Reboot(t.Context(), stockHost))
	if exec(t, l, stockHost, "cat", bootID) == before {
		t.Error("the boot ID has not changed")
	}
	if !containsOnDisk(t, l, 1, "never-synced") {
		t.Error("the reboot did not flush the shared disk")
	}
	exec(t, l, "node-b", "test", "-e", "/sys/block/"+filepath.Base(otherLoop)+"/loop/backing_file")

	onShutdown(t, l, "echo typed >>/etc/stops")
	exec(t, l, stockHost, "sh", "-c", "(sleep 0.2; reboot) >/dev/null 2>&1 &")
	eventually(t, time.Minute, func() error {
		if s := hostStatus(t, l, stockHost); s.Boots != 3 || s.State != protocol.HostUp || s.Resets != 0 {
			return fmt.Errorf("the host has not rebooted: %+v", s)
		}
		return nil
	})

	onShutdown(t, l, "echo poweroff >>/etc/stops")
	must(t, l.PowerOff(t.Context(), stockHost))
	wantFailure(t, l.Reboot(t.Context(), stockHost), "is down")
	must(t, l.Start(t.Context(), stockHost))

	onShutdown(t, l, "echo power cut >>/etc/stops")
	must(t, l.Freeze(t.Context(), stockHost))
	wantFailure(t, l.Reboot(t.Context(), stockHost), "is frozen")
	_, err := l.Kill(t.Context(), stockHost)
	must(t, err)
	must(t, l.Start(t.Context(), stockHost))
	wantOutput(t, l, "cat /etc/stops", "reboot\ntyped\npoweroff")
}

func stockInterruptedShutdown(t *testing.T, l *lab.Lab) {
	onShutdown(t, l, "touch /run/stopping; sleep 80")
	rebooted := make(chan error, 1)
	go func() { rebooted <- l.Reboot(t.Context(), stockHost) }()
	exec(t, l, stockHost, "timeout", "60", "sh", "-c", "until [ -e /run/stopping ]; do sleep 0.1; done")
	_, err := l.Kill(t.Context(), stockHost)
	must(t, err)
	wantFailure(t, <-rebooted, "lost power")
}

func wantFailure(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got error %v, want one with %q", err, text)
	}
}

func TestStockRefusals(t *testing.T) {
	wantFailure(t, start(t, "t-plain", 1).Reboot(t.Context(), stockHost), "--systemd")
	for want, o := range map[string]lab.Options{
		"--package and --install helm": {Install: "helm", Package: "agent.deb"},
		"use helm or standalone":       {Install: "Helm"},
		"runs its own API server":      {Install: "standalone", APIOnHosts: 1},
		"make lab INSTALL=standalone":  {Install: "standalone", Packages: t.TempDir()},
		"make stock-host":              {Systemd: true, HostRoot: t.TempDir()},
		"--package: stat":              {Systemd: true, Package: "missing.deb"},
		"need --systemd":               {Package: "agent.deb"},
	} {
		_, err := lab.Up(t.Context(), o, nil)
		wantFailure(t, err, want)
	}
}
