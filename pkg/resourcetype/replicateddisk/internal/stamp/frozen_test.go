package stamp

import (
	"bytes"
	"os"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/internal/testsupport/need"
)

// The sample is the block after two steps, without its trailing zeros.
func TestFrozenBlock(t *testing.T) {
	need.Test(t, need.LoopDevices, need.Programs("mkfs.ext4"))
	dir := t.TempDir()
	shell(t, dir, "mkdir mnt; truncate -s 8M image; mkfs.ext4 -q image; mount -o loop image mnt")
	defer shell(t, dir, "umount mnt")
	for range 2 {
		if _, err := Advance(dir+"/mnt", deviceOf(t, dir+"/mnt"), "owner"); err != nil {
			t.Fatal(err)
		}
	}
	block, err := os.ReadFile(dir + "/mnt/lost+found/.quorate-stamp")
	if err != nil {
		t.Fatal(err)
	}
	written := bytes.TrimRight(block, "\x00")
	write := func() ([]byte, error) { return written, nil }
	frozen.Each(t, "disk/drbd-stamp", write, func(t *testing.T, s frozen.Sample) {
		if count := parse(s.Bytes, "owner"); count != 2 {
			t.Errorf("the count is %d, want 2", count)
		}
		frozen.WantContent(t, s.Bytes, written)
	})
}
