package stamp

import (
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/mountns"
)

func TestMain(m *testing.M) { mountns.Main(m) }

func shell(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

func deviceOf(t *testing.T, path string) uint64 {
	t.Helper()
	var st unix.Stat_t
	if err := unix.Stat(path, &st); err != nil {
		t.Fatal(err)
	}
	return st.Dev
}

func TestStampIsOnTheDevice(t *testing.T) {
	need.Test(t, need.LoopDevices, need.Programs("mkfs.ext4", "mkfs.xfs"))
	for name, script := range map[string]string{
		"small blocks":    "truncate -s 8M image; mkfs.ext4 -qb 1024 image; mount -o loop image mnt",
		"journalled data": "truncate -s 16M image; mkfs.ext4 -qb 4096 image; mount -o loop,data=journal image mnt",
		"xfs":             "truncate -s 300M image; mkfs.xfs -q image; mount -o loop image mnt; touch mnt/file",
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			shell(t, dir, "mkdir mnt; "+script)
			defer shell(t, dir, "umount mnt")
			for want := uint64(1); want <= 3; want++ {
				written, err := Advance(dir+"/mnt", deviceOf(t, dir+"/mnt"), "owner")
				if written.Count != want || err != nil {
					t.Fatalf("got %+v, %v; want count %d", written, err, want)
				}
				for owner, count := range map[string]uint64{"owner": want, "another resource": 0} {
					if got, err := Read(t.Context(), dir+"/image", written.Offset, owner); got.Count != count || err != nil {
						t.Errorf("%s: got %+v, %v; want count %d", owner, got, err, count)
					}
				}
			}
		})
	}
}

func TestOtherFilesAreLeftAlone(t *testing.T) {
	for _, plant := range []string{"ln -s victim", "ln victim", "mkfifo", "echo data >"} {
		dir := t.TempDir()
		shell(t, dir, "touch victim; "+plant+" "+FileName)
		if _, err := Advance(dir, deviceOf(t, dir), "owner"); err == nil {
			t.Errorf("%s: no error", plant)
		}
		shell(t, dir, "! grep -rq stamp .")
	}
}

func TestEmptyOrUnmountedDirectoryGetsNoStamp(t *testing.T) {
	empty, unmounted := t.TempDir(), t.TempDir()
	shell(t, unmounted, "touch file")
	for dir, device := range map[string]uint64{empty: deviceOf(t, empty), unmounted: deviceOf(t, unmounted) + 1} {
		if got, err := Advance(dir, device, "owner"); got != (Stamp{}) || err != nil {
			t.Errorf("got %+v, %v", got, err)
		}
		shell(t, dir, "test ! -e "+FileName)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(append(header("a"), "12345678"...))
	f.Fuzz(func(t *testing.T, data []byte) {
		if parse(data, "a") != 0 && parse(data, "b") != 0 {
			t.Error("a stamp has two owners")
		}
	})
}
