package container

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
)

// writeRoot creates a root file system with these files.
func writeRoot(t *testing.T, root string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		path := filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFilesOfARootStayInside(t *testing.T) {
	root := t.TempDir()
	writeRoot(t, root, map[string]string{"etc/real": "# comment\nledger\n", "etc/large": ""})
	err := errors.Join(
		os.Symlink("/etc/real", root+"/etc/hostname"), os.Symlink("../../../../../etc/passwd", root+"/etc/outside"),
		unix.Mkfifo(root+"/etc/group", 0o600), os.Truncate(root+"/etc/large", maxRootFile+1))
	if err != nil {
		t.Fatal(err)
	}
	if name := hostNameIn(root); name != "ledger" {
		t.Errorf("the host name is %q", name)
	}
	if content, err := readInRoot(root, "/etc/outside"); len(content) > 0 || err != nil {
		t.Errorf("a link to the host's file gave %q, %v", content, err)
	}
	if _, err := userIn(root, "app"); err == nil || !strings.Contains(err.Error(), "/etc/group must be a regular file") {
		t.Errorf("with a FIFO: %v", err)
	}
	if _, err := readInRoot(root, "/etc/large"); err == nil {
		t.Error("a file above the limit was read")
	}
}

func onDisk(p *v1alpha1.Container) {
	p.Image = ""
	p.Mounts = append(p.Mounts, v1alpha1.ContainerMount{Disk: "shop-disk", SubPath: "rootfs", Path: "/"})
}

func TestMissingRootIsNotCreated(t *testing.T) {
	r := newRig(t)
	err := New(r.Socket).Online(t.Context(), r.instance("server", onDisk))
	if err == nil || !strings.Contains(err.Error(), "has no directory rootfs") {
		t.Errorf("Online() = %v", err)
	}
	if _, err := os.Stat(filepath.Join(r.disk, "rootfs")); err == nil {
		t.Error("an empty root file system was created")
	}
}

func TestInitOnTheDisk(t *testing.T) {
	const initScript = `#!/bin/busybox sh
trap 'echo halted >/halted; exit' 37
busybox mkdir /sys/fs/cgroup/unit && echo $$ >/sys/fs/cgroup/unit/cgroup.procs
echo "$container $(busybox hostname) $PWD $(busybox cat /etc/hosts) $(busybox grep ^0: /proc/self/cgroup)" >/data/seen
busybox sleep 1000 & wait`
	r := newRig(t)
	root := filepath.Join(r.disk, "rootfs")
	busybox, err := os.ReadFile("/usr/bin/busybox")
	if err != nil {
		t.Fatal(err)
	}
	writeRoot(t, root, map[string]string{
		"bin/busybox": string(busybox), "sbin/init": initScript, "etc/hostname": "ledger\n", "etc/hosts": "own",
	})
	typ := New(r.Socket)
	inst := r.instance("server", func(p *v1alpha1.Container) {
		onDisk(p)
		p.Init, p.Command, p.WorkingDir = true, nil, "/etc"
		p.IsAlive = &v1alpha1.Probe{Exec: &v1alpha1.ExecProbe{Command: []string{"/bin/busybox", "test", "-s", "/data/seen"}}}
	})
	if problems := typ.Check(t.Context(), inst.Spec); len(problems) > 0 || typ.Image(t.Context(), inst.Spec) != nil {
		t.Errorf("a container without an image lacks %v", problems)
	}
	r.online(typ, inst)
	if seen, want := read(t, filepath.Join(r.disk, "a/b/seen")), "quorate ledger /etc own 0::/unit"; seen != want {
		t.Errorf("the init script saw %q, want %q", seen, want)
	}
	if err := typ.Offline(t.Context(), inst); err != nil {
		t.Fatal(err)
	}
	if got := read(t, filepath.Join(root, "halted")); got != "halted" {
		t.Errorf("after the stop, the root file system has %q", got)
	}
}
