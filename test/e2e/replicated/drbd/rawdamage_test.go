package drbd

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
)

// TestRawDiskDamage reverts one copy where only the stamps can reveal it, before and after a growth.
func TestRawDiskDamage(t *testing.T) {
	b := newBed(t)
	for _, g := range b.guests {
		g.powerOn(t, spareDisk(16))
	}
	manifest := strings.Replace(spareManifest, "fsType: ext4, mountPath: "+spareDir, "reserveLastMiB: true", 1)
	b.kubectl(t, manifest, "apply", "-f", "-")

	primary := b.mirrored(t, "spare")
	restore := primary.peer.rawSnapshot(t)
	primary.fillRaw(t, "first-text", 6)
	b.whileOffline(t, restore)
	for _, g := range b.guests {
		g.stores(t, "first-text")
	}

	t.Log("A rename keeps the disk's identity, to which the stamps are bound.")
	for _, names := range [][2]string{{"spare", "g"}, {"res/" + spare, "d"}, {"g", "spare"}, {"res/d", spare}} {
		b.kubectl(t, "", "quorate", "rename", names[0], names[1], "--yes")
	}
	primary = b.mirrored(t, "spare")

	t.Log("The disk grows, and its user overwrites the former stamp.")
	restore = primary.rawSnapshot(t)
	for _, g := range b.guests {
		g.remap(t, 20, "linear /dev/vdd 0")
	}
	primary.until(t, "test $(cat /sys/block/drbd2/size) -gt 36000")
	b.mirrored(t, "spare").fillRaw(t, "second-text", 18)
	b.whileOffline(t, restore)
	for _, g := range b.guests {
		g.stores(t, "second-text")
	}
}

// rawSnapshot returns a function that restores the disk, and with it the host's records of its size and counters.
func (g *guest) rawSnapshot(t *testing.T) (restore func()) {
	t.Helper()
	g.until(t, "dd if="+spareDev+" bs=1M iflag=direct status=none | grep -ac 'quorate stamp'")
	image, err := os.ReadFile(g.file("-data.img"))
	beside.Must(t, err)
	g.sh(t, "tar -C / -cf /tmp/records.tar var/lib/drbd $(find /var/lib/quorate -name stamp)")
	return func() {
		beside.Must(t, os.WriteFile(g.file("-data.img"), image, 0o600))
		g.sh(t, "rm -f $(find /var/lib/quorate -name serial); tar -C / -xf /tmp/records.tar")
	}
}

// fillRaw overwrites the first MiB of the replicated device with a text.
func (g *guest) fillRaw(t *testing.T, text string, mib int) {
	t.Helper()
	g.sh(t, fmt.Sprintf("yes %s | dd of=/dev/drbd2 bs=1M count=%d iflag=fullblock oflag=direct", text, mib))
}
