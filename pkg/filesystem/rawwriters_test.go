package filesystem

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
)

func TestKillRawWriters(t *testing.T) {
	need.Test(t, need.LoopDevices)
	out, err := exec.Command("sh", "-c", `truncate -s 1M "$0" && losetup -f --show "$0"`, filepath.Join(t.TempDir(), "disk")).Output()
	if err != nil {
		t.Fatal(err)
	}
	device := strings.TrimSpace(string(out))
	t.Cleanup(func() { _ = exec.Command("losetup", "-d", device).Run() })
	holder := func(mode int) *exec.Cmd {
		file, err := os.OpenFile(device, mode, 0)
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
	holder(os.O_RDONLY)
	writer := holder(os.O_RDWR)
	var st unix.Stat_t
	if err := unix.Stat(device, &st); err != nil {
		t.Fatal(err)
	}
	if killed := (Place{Major: unix.Major(st.Rdev), Minor: unix.Minor(st.Rdev)}).KillRawWriters(); !slices.Equal(killed, []int{writer.Process.Pid}) {
		t.Fatalf("killed %v, want only %d", killed, writer.Process.Pid)
	}
	if err := writer.Wait(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("the writer ended with %v", err)
	}
}
