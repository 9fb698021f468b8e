package drbd

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
)

const stampFile = spareDir + "/lost+found/.quorate-stamp"

// TestDamagedCopies changes backing disks without DRBD's knowledge. The good copy must survive each time.
func TestDamagedCopies(t *testing.T) {
	b := newBed(t)
	for _, g := range b.guests {
		g.powerOn(t, spareDisk(36))
	}
	b.kubectl(t, strings.Replace(spareManifest, "maxSyncMiBPerSecond: 2", "maxSyncMiBPerSecond: 40", 1), "apply", "-f", "-")
	for _, step := range []struct {
		name string
		run  func(*testing.T, *guest)
	}{
		{"primary from a snapshot", func(t *testing.T, g *guest) { t.Helper(); revert(t, g, g, "") }},
		{"primary and its state from a snapshot", func(t *testing.T, g *guest) {
			t.Helper()
			revert(t, g, g, "rm $(find /var/lib/quorate -name stamp)")
		}},
		{"replica from a snapshot", func(t *testing.T, g *guest) { t.Helper(); revert(t, g, g.peer, "") }},
		{"primary with a zeroed start", func(t *testing.T, g *guest) { t.Helper(); zero(t, g, 1) }},
		{"wiped primary", func(t *testing.T, g *guest) { t.Helper(); zero(t, g, 36) }},
		{"verification", verification},
		{"the good copy returns late", lateReturn},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, b.mirrored(t, "spare")) }) {
			t.FailNow()
		}
	}
}

// snapshot copies the guest's disk while it is mirrored, and then writes a file that the copy lacks. It returns that file's name.
func (g *guest) snapshot(t *testing.T, primary *guest) (image []byte, name string) {
	t.Helper()
	primary.until(t, "test -s "+stampFile)
	image, err := os.ReadFile(g.file("-data.img"))
	beside.Must(t, err)
	name = fmt.Sprint("file-", time.Now().Unix())
	primary.put(t, name)
	return image, name
}

// whileOffline changes a disk while DRBD is stopped, and returns the primary once the copies are in sync again.
func (b *bed) whileOffline(t *testing.T, change func()) *guest {
	t.Helper()
	b.kubectl(t, "", "quorate", "offline", "spare")
	for _, g := range b.guests {
		g.until(t, "! grep -q cs: /proc/drbd")
	}
	change()
	b.kubectl(t, "", "-n", "demo", "patch", "resourcegroup", "spare", "--type=merge", "-p", `{"spec": {"desiredState": "Online"}}`)
	return b.mirrored(t, "spare")
}

func (g *guest) stores(t *testing.T, name string) {
	t.Helper()
	g.sh(t, "dd if="+spareDev+" bs=1M iflag=direct status=none | grep -ac "+name)
}

// revert returns a disk to an earlier state of the same DRBD generation.
func revert(t *testing.T, primary, victim *guest, script string) {
	t.Helper()
	image, name := victim.snapshot(t, primary)
	primary = primary.whileOffline(t, func() {
		beside.Must(t, os.WriteFile(victim.file("-data.img"), image, 0o600))
		victim.sh(t, script)
	})
	primary.has(t, name)
	primary.peer.stores(t, name)
}

func zero(t *testing.T, victim *guest, mib int) {
	t.Helper()
	_, name := victim.snapshot(t, victim)
	primary := victim.whileOffline(t, func() {
		victim.sh(t, fmt.Sprintf("dd if=/dev/zero of=%s bs=1M count=%d oflag=direct", spareDev, mib))
	})
	primary.has(t, name)
	primary.kubectl(t, "", "quorate", "move", "spare", victim.name)
	victim.has(t, name)
}

// verification finds a damaged block on the primary. The replica's block must survive a reconnection.
func verification(t *testing.T, primary *guest) {
	t.Helper()
	replica := primary.peer
	primary.sh(t, "drbdsetup show | grep 'c-min-rate.*10240k'")
	primary.sh(t, "echo bit-rot | dd of="+spareDev+" bs=4k seek=8000 conv=sync oflag=direct")
	primary.kubectl(t, "", "-n", "demo", "patch", "resources.quorate.io", spare, "--type=merge", "-p",
		`{"spec": {"replicatedDisk": {"verifyAt": "2020-01-01T00:00:00Z"}}}`)
	replica.reports(t, spare, "CopiesDiffer", "4 KiB", "byte 32768000")

	primary.cutReplication(t, sparePort)
	primary.put(t, "alone")
	primary.heal(t)
	primary.mirrored(t, "spare")
	primary.kubectl(t, "", "quorate", "move", "spare", replica.name)
	primary.reports(t, spare, "CopiesDiffer", "byte 32768000")
	primary.kubectl(t, "", "quorate", "reinitialize", spare, "--node", primary.name, "--yes", "--accept-data-loss")
	primary.instance(t, spare, "is verified", func(i v1alpha1.ResourceInstance) bool {
		return i.Reason == "" && strings.Contains(i.Message, "with 0 differing blocks")
	})
	primary.sh(t, "! dd if="+spareDev+" bs=4k skip=8000 count=1 iflag=direct | grep -aq bit-rot")
}

// lateReturn reverts the primary's disk while the replica has no power. Even after a forced promotion, the replica keeps its data.
func lateReturn(t *testing.T, primary *guest) {
	t.Helper()
	replica := primary.peer
	image, name := primary.snapshot(t, primary)
	for range 3 {
		before := primary.sh(t, "md5sum <"+stampFile)
		primary.until(t, fmt.Sprintf(`test "$(md5sum <%s)" != %q`, stampFile, before))
	}
	replica.powerCut()
	primary.put(t, "alone")
	primary.powerCut()
	beside.Must(t, os.WriteFile(primary.file("-data.img"), image, 0o600))
	primary.powerOn(t, spareDisk(36))
	primary.reports(t, spare, v1alpha1.InstanceReasonMissingWrites, "kubectl quorate promote")
	primary.kubectl(t, "", "quorate", "promote", spare, "--node", primary.name, "--yes", "--accept-data-loss")
	replica.powerOn(t, spareDisk(36))
	replica.reports(t, spare, v1alpha1.InstanceReasonDiverged, "kubectl quorate reinitialize")
	replica.stores(t, name)
}
