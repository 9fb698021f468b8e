package filesystem

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// stackedLoops returns a loop device, and the path of another one on top of it.
func stackedLoops(t *testing.T) (lower Place, upper string) {
	t.Helper()
	need.Test(t, need.LoopDevices)
	attach := func(path string) string {
		out, err := exec.Command("sh", "-ec", `[ -b "$0" ] || truncate -s 8M "$0"; losetup -f --show "$0"`, path).Output()
		if err != nil {
			t.Fatal(err)
		}
		device := strings.TrimSpace(string(out))
		t.Cleanup(func() { _ = exec.Command("losetup", "-d", device).Run() })
		return device
	}
	device := attach(filepath.Join(t.TempDir(), "disk"))
	var st unix.Stat_t
	if err := unix.Stat(device, &st); err != nil {
		t.Fatal(err)
	}
	return Place{Device: device, Major: unix.Major(st.Rdev), Minor: unix.Minor(st.Rdev)}, attach(device)
}

// keepOpen starts a process that has the path open.
func keepOpen(t *testing.T, path string, mode int) *exec.Cmd {
	t.Helper()
	file, err := os.OpenFile(path, mode, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "echo; read line")
	cmd.ExtraFiles = []*os.File{file}
	_, _ = cmd.StdinPipe() // it stays open, so the shell waits
	started, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = started.Read(make([]byte, 1))
	t.Cleanup(func() { _ = cmd.Wait() })
	return cmd
}

func wantKilled(t *testing.T, killed []int, writer *exec.Cmd) {
	t.Helper()
	if !slices.Equal(killed, []int{writer.Process.Pid}) {
		t.Fatalf("killed %v, want only %d", killed, writer.Process.Pid)
	}
	if err := writer.Wait(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("the writer ended with %v", err)
	}
}

func TestKillRawWriters(t *testing.T) {
	lower, upper := stackedLoops(t)
	for _, device := range []string{lower.Device, upper} {
		keepOpen(t, device, os.O_RDONLY)
		writer := keepOpen(t, device, os.O_RDWR)
		wantKilled(t, lower.KillRawWriters(), writer)
	}
}

func TestSilenceWritersOfAStackedFileSystem(t *testing.T) {
	for name, detached := range map[string]bool{"mounted": false, "unmounted lazily": true} {
		t.Run(name, func(t *testing.T) {
			lower, upper := stackedLoops(t)
			dir := t.TempDir()
			if err := errors.Join(exec.Command("mkfs.ext4", "-q", upper).Run(), unix.Mount(upper, dir, "ext4", 0, "")); err != nil {
				t.Fatal(err)
			}
			unmount := func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }
			t.Cleanup(unmount)
			buffered := keepOpen(t, dir+"/buffered", os.O_CREATE|os.O_WRONLY)
			direct := keepOpen(t, dir+"/direct", os.O_CREATE|os.O_WRONLY|unix.O_DIRECT)
			if detached {
				unmount()
			}
			if found := lower.KernelWriters(); len(found) > 0 {
				t.Errorf("KernelWriters() = %v", found)
			}
			killed, err := lower.SilenceWriters(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			wantKilled(t, killed, direct)
			if err := os.WriteFile(procPath(buffered.Process.Pid, "fd/3"), []byte("row"), 0); !errors.Is(err, unix.EIO) {
				t.Errorf("a write ended with %v, want EIO", err)
			}
		})
	}
}

func TestClaimWithoutAWriterIsReported(t *testing.T) {
	lower, upper := stackedLoops(t)
	writer := keepOpen(t, upper, os.O_RDWR|unix.O_EXCL)
	if found := lower.KernelWriters(); len(found) > 0 {
		t.Errorf("with a process that can be killed: %v", found)
	}
	wantKilled(t, lower.KillRawWriters(), writer)
	keepOpen(t, upper, os.O_RDONLY|unix.O_EXCL)
	if found := lower.KernelWriters(); len(found) != 1 || !strings.HasSuffix(found[0], upper) {
		t.Errorf("KernelWriters() = %v, want the claim on %s", found, upper)
	}
}
