package drbd

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk"
	"github.com/quorate/quorate/test/vm/guest"
)

// failReads makes the reads of the node's generations fail whose ordinal number matches the shell pattern.
func (n *node) failReads(pattern string) (repair func()) {
	const script = `#!/bin/sh
if [ "$*" = "get-gi %d" ]; then
	read -r count <"$0.count"
	echo $((count + 1)) >"$0.count"
	case $count in %s) exit 20; esac
fi
exec %s "$@"
`
	dir := n.t.TempDir()
	text := fmt.Appendf(nil, script, n.minor, pattern, sh(n.t, "command -v drbdsetup"))
	must(n.t, os.WriteFile(dir+"/drbdsetup", text, 0o755))
	must(n.t, os.WriteFile(dir+"/drbdsetup.count", []byte("1\n"), 0o600))
	path := os.Getenv("PATH")
	n.t.Setenv("PATH", dir+":"+path)
	return func() { n.t.Setenv("PATH", path) }
}

// The replica's disk refuses a write that the primary acknowledges, and both hosts fail before anything is recorded.
func TestGuestCrashedReplicaWaits(t *testing.T) {
	guest.RequireFull(t)
	a, b := newPair(t)
	a.lead()
	b.remap("0 32768 error")
	a.write("acknowledged")
	b.await("ds:Diskless/")
	b.stop()
	sh(t, "rm -f %s/disk-failed", b.goal().StateDir)
	b.remap(normalTable)
	a.stop()

	a.down = true
	if state := b.reconcile(); state.Ready || !state.Forcible || b.promote(false) == nil {
		t.Fatal("a replica without an acknowledged write may be promoted")
	}
	a.down = false
	wantWaiting := func(fault string) {
		t.Helper()
		if state := b.reconcile(); state.Ready || !state.Forcible {
			t.Errorf("%s on the former primary, and the replica reports %+v", fault, state)
		}
	}
	a.Type = replicateddisk.New() // as after a reboot
	sh(t, "mv %[1]s %[1]s.late", a.backing)
	a.reconcile()
	wantWaiting("the device has not appeared yet")
	sh(t, "mv %[1]s.late %[1]s", a.backing)
	if !a.reconcile().Ready || b.reconcile().Ready {
		t.Fatal("the former primary is not preferred")
	}
	for _, pattern := range []string{"1", "2", "*"} {
		repair := a.failReads(pattern)
		wantWaiting("read " + pattern + " has failed")
		repair()
	}
	sh(t, "rm /run/drbd/drbd-minor-%d.conf", a.minor)
	wantWaiting("the minor has lost its link")
	a.lead()
	wantText(t, b.backing, "acknowledged")
	a.stop()
	a.down = true
	must(t, b.promote(false))
}

// A denial allows the peer to promote a copy that may lack writes. The answer "starting" would delay every failover.
func TestGuestOnlyALostCopyIsDenied(t *testing.T) {
	a, b := newPair(t)
	const denied, mayBeComplete, failure = `{"size":0}`, `{"size":0,"complete":true}`, ""
	wantAnswer := func(want, device string) {
		t.Helper()
		answer, err := b.goal().Call(t.Context(), a.inst.NodeName, []byte(`{"examine":true}`))
		if string(answer) != want {
			t.Errorf("the answer for a device that is %s: %s, %v", device, answer, err)
		}
	}
	sh(t, "mv %[1]s %[1]s.late", a.backing)
	a.reconcile()
	wantAnswer(mayBeComplete, "missing")
	sh(t, "touch %s/disk-failed", a.goal().StateDir)
	wantAnswer(denied, "known to have failed")
	sh(t, "rm %s/disk-failed; mv %[2]s.late %[2]s", a.goal().StateDir, a.backing)
	sh(t, "echo foreign | dd of=%s conv=fsync", a.backing)
	a.reconcile()
	wantAnswer(denied, "overwritten")
	sh(t, "drbdsetup new-resource other; drbdsetup new-minor other %d 0", a.minor)
	wantAnswer(failure, "behind an unidentified minor")
	sh(t, "drbdsetup down other")
}

func TestGuestRevertedRawDisk(t *testing.T) {
	guest.RequireFull(t)
	a, b := newPair(t)
	revert := func(n *node, text string) {
		sh(t, "dd if=%s of=/tmp/old.img bs=1M iflag=direct", n.backing)
		n.write(text)
		must(t, n.terminate())
		n.stop()
		n.peer.stop()
		n.peer.required = false
		sh(t, "dd of=%s if=/tmp/old.img bs=1M oflag=direct", n.backing)
		if state := n.reconcile(); state.Ready || state.Reason != v1alpha1.InstanceReasonMissingWrites {
			t.Fatal("the reverted copy is not recognised")
		}
	}
	a.lead()
	revert(a, "first")
	b.lead()
	wantText(t, a.backing, "first")
	a.until("the note on snapshots", func() bool { return strings.Contains(a.state.Message, "no snapshot") })

	revert(b, "second")
	must(t, b.promote(true))
	a.until("Diverged", func() bool { return a.state.Reason == v1alpha1.InstanceReasonDiverged })
	wantText(t, a.backing, "second")
}
