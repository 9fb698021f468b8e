package drbd

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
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
	if !a.reconcile().Ready || b.reconcile().Ready {
		t.Fatal("the former primary is not preferred")
	}
	for pattern, wantReady := range map[string]bool{"1": false, "2": false, "*": true} {
		repair := a.failReads(pattern)
		if ready := b.reconcile().Ready; ready != wantReady {
			t.Errorf("read %s of the former primary has failed, and the replica reports Ready=%t", pattern, ready)
		}
		repair()
	}
	a.lead()
	wantText(t, b.backing, "acknowledged")
	a.stop()
	a.down = true
	must(t, b.promote(false))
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
