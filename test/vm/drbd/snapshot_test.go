package drbd

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/test/vm/guest"
)

// useVolume moves the node to the volume "data", which a script creates in the volume group $vg.
func (n *node) useVolume(script string) {
	n.t.Helper()
	guest.Modprobe(n.t, "dm-snapshot", "dm-thin-pool")
	// The guest has neither the tools for thin pools nor a running dmeventd.
	sh(n.t, `echo 'global { thin_check_executable="" } activation { monitoring=0 }' >/etc/lvm/lvm.conf
		vg=%s; dmsetup remove $vg; vgcreate $vg %s; %s`, n.inst.NodeName, n.loop, script)
	n.use("/dev/"+n.inst.NodeName+"/data", "")
}

func (n *node) onlySnapshot() (kept.Store, kept.Entry) {
	n.t.Helper()
	stores, err := kept.Stores(n.stateDir)
	if err != nil || len(stores) != 1 {
		n.t.Fatalf("stores: %v, %v", stores, err)
	}
	entries, err := stores[0].List()
	if err != nil || len(entries) != 1 {
		n.t.Fatalf("entries: %+v, %v", entries, err)
	}
	return stores[0], entries[0]
}

// writeAlone writes during a short loss of the link. DRBD then reconnects by itself.
func (n *node) writeAlone(text string) {
	n.t.Helper()
	n.disconnect()
	n.peer.required = false
	n.reconcile()
	n.write(text)
}

func TestGuestSnapshotBeforeResync(t *testing.T) {
	guest.RequireFull(t)
	for name, tc := range map[string]struct{ create, makeRoom string }{
		"classic": {
			"lvcreate -L 16M -n data $vg; lvcreate -L 20M -n room $vg; lvcreate -l 100%FREE -n rest $vg",
			"lvremove -y %s/room",
		},
		"thin": {"lvcreate -L 20M -T $vg/pool -V 16M -n data", "lvextend -L 64M %s/pool"},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := newPair(t)
			b.useVolume(tc.create)
			a.lead()
			a.write("old")
			a.writeAlone("new")
			b.until("the lack of room", func() bool { return strings.Contains(b.state.Message, "MiB free") })
			t.Log(b.state.Message)
			wantText(t, b.backing, "old")

			sh(t, tc.makeRoom, b.inst.NodeName)
			a.mirror()
			wantText(t, b.backing, "new")
			store, entry := b.onlySnapshot()
			if entry.Expires() || entry.Owner != "demo/disk" {
				t.Errorf("before the verification: %+v", entry)
			}
			b.until("the verification", func() bool {
				_, entry = b.onlySnapshot()
				return entry.Expires()
			})
			want := "old"
			if name == "classic" { // the next snapshot needs the room
				a.writeAlone("newest")
				a.mirror()
				_, entry = b.onlySnapshot()
				want = "new"
			}

			if _, err := store.Restore(t.Context(), entry.ID); err == nil {
				t.Fatal("a volume in use was restored")
			}
			must(t, a.terminate())
			a.stop()
			b.stop()
			_, err := store.Restore(t.Context(), entry.ID)
			must(t, err)
			must(t, store.Discard(t.Context(), entry.ID))
			a.down = true
			must(t, b.promote(true))
			wantText(t, b.device(), want)
		})
	}
}

func TestGuestSnapshotBeforeFsck(t *testing.T) {
	guest.RequireFull(t)
	a, b := newPair(t)
	b.useVolume("lvcreate -L 16M -n data $vg; lvcreate -l 100%FREE -n rest $vg")
	a.lead()
	a.writeAlone("new") // an operator may waive one snapshot
	b.until("the lack of room", func() bool { return b.state.Reason == "SnapshotFailed" })
	b.discard = b.state.DataID
	a.mirror()

	sh(t, "mkfs.ext4 -q %s; debugfs -w -R 'ssv state 2' %[1]s", a.device())
	must(t, a.terminate())
	a.useMount(a.stateDir + "/mnt")
	if err := a.promote(false); err == nil || !strings.Contains(err.Error(), "waits for a snapshot") {
		t.Fatalf("Promote() = %v, want a wait for the snapshot", err)
	}
	sh(t, "lvremove -y %s/rest", b.inst.NodeName)
	guest.Eventually(t, "the promotion", func() bool { return a.promote(false) == nil }) // LVM may outlast one call
	if _, entry := b.onlySnapshot(); !strings.Contains(entry.Reason, "file system check") {
		t.Errorf("kept %+v", entry)
	}
}
