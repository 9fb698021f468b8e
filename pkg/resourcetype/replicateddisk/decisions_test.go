package replicateddisk

import (
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/stamp"
)

func TestWhichCopiesMayBePromoted(t *testing.T) {
	used, fresh := evidence{Generations: drbd.Generations{Current: 0x50}}, evidence{Generations: drbd.Generations{Current: 4}}
	for name, tc := range map[string]struct {
		disk                   drbd.DiskState
		copy                   localCopy
		plain, created, forced bool
	}{
		"after a power cut": {drbd.Consistent, localCopy{evidence: used}, true, true, true},
		"blank":             {drbd.Inconsistent, localCopy{evidence: fresh, head: drbd.Content{Blank: true}}, false, true, false},
		"unadopted data":    {drbd.Inconsistent, localCopy{evidence: fresh}, false, false, true},
		"outdated":          {drbd.Outdated, localCopy{evidence: used}, false, false, true},
		"failed disk":       {drbd.Consistent, localCopy{evidence: used, failed: true}, false, false, true},
		"older snapshot":    {drbd.Consistent, localCopy{evidence: used, reverted: true}, false, false, true},
		"half synchronised": {drbd.Inconsistent, localCopy{evidence: used}, false, false, false},
	} {
		c := tc.copy
		c.Status = drbd.Status{Exists: true, Disk: tc.disk}
		may := func(goal resourcetype.Goal) bool { return c.mayPromote(goal) == nil }
		got := [3]bool{may(resourcetype.Goal{}), may(resourcetype.Goal{Create: true}), may(resourcetype.Goal{Forced: true})}
		if want := [3]bool{tc.plain, tc.created, tc.forced}; got != want {
			t.Errorf("%s: plain, first and forced promotion: got %v, want %v", name, got, want)
		}
		if s := c.state(); s.Ready != tc.created || s.Forcible != (tc.forced && !tc.plain) {
			t.Errorf("%s: reports %+v", name, s)
		}
	}
}

func TestReplicaState(t *testing.T) {
	mirrored := drbd.Status{Connection: "Connected", PeerDisk: drbd.UpToDate}
	if got := replicaState(mirrored, resourcetype.Peer{}); got != resourcetype.ReplicaNear {
		t.Errorf("a peer that is not required: got %d", got)
	}
	for s, want := range map[drbd.Status]resourcetype.ReplicaState{
		mirrored: resourcetype.ReplicaInSync,
		{Connection: "Connected", PeerDisk: drbd.UpToDate, Frozen: true}: resourcetype.ReplicaLost,
		{Connection: "Connected", PeerDisk: "Diskless"}:                  resourcetype.ReplicaLost,
		{Connection: "WFBitMapS", PeerDisk: drbd.Consistent}:             resourcetype.ReplicaLost,
		{Connection: "SyncSource", PeerDisk: drbd.Inconsistent}:          resourcetype.ReplicaBehind,
		{Connection: "WFConnection", PeerDisk: drbd.Inconsistent}:        resourcetype.ReplicaLost,
	} {
		if got := replicaState(s, resourcetype.Peer{Required: true}); got != want {
			t.Errorf("%+v: got %d, want %d", s, got, want)
		}
	}
}

func TestOnlyOlderCopiesAreOverwritten(t *testing.T) {
	at := func(current, bitmap, count uint64) evidence {
		return evidence{Generations: drbd.Generations{Current: current, Bitmap: bitmap}, Stamp: stamp.Stamp{Count: count}, Formatted: true}
	}
	resynchronised := at(20, 0, 0)
	resynchronised.Generations.History[1] = 10
	if judge(at(30, 10, 8), at(20, 10, 8), false) != keep {
		t.Error("a fork is dropped after a forced promotion")
	}
	grown := func(e evidence) evidence {
		e.Stamp.Offset = 1 << 20
		return e
	}
	zeroed := func(e evidence) evidence {
		e.Formatted = false
		return e
	}
	for name, tc := range map[string]struct {
		replica, primary evidence
		want             verdict
		promoted         bool
	}{
		"equal":                            {at(10, 0, 8), at(10, 0, 8), copyChanges, true},
		"the replica has missed a write":   {at(10, 0, 7), at(20, 10, 8), copyChanges, true},
		"a former primary has crashed":     {at(10, 0, 9), at(20, 10, 8), copyChanges, true},
		"raw devices":                      {zeroed(at(10, 0, 0)), zeroed(at(20, 10, 0)), copyChanges, true},
		"replica from a snapshot":          {at(10, 0, 6), at(10, 0, 8), copyAll, true},
		"replica with a zeroed start":      {zeroed(at(10, 0, 8)), at(10, 0, 8), copyAll, true},
		"replica from a very old snapshot": {at(10, 0, 2), at(50, 0, 8), keep, true},
		"primary from a snapshot":          {at(10, 0, 8), at(10, 0, 6), keep, false},
		"the same, after its promotion":    {at(10, 0, 8), at(20, 10, 6), keep, false},
		"primary of an older generation":   {resynchronised, at(10, 0, 0), keep, false},
		"primary from a very old snapshot": {at(50, 0, 8), at(10, 0, 2), keep, false},
		"primary with a zeroed start":      {at(10, 0, 8), zeroed(at(10, 0, 8)), keep, false},
		"primary from before a growth":     {grown(at(10, 0, 2)), at(20, 10, 8), keep, false},
		"replica from before a growth":     {at(10, 0, 8), grown(at(20, 10, 2)), copyAll, true},
		"replica lost during a growth":     {at(10, 0, 8), grown(at(20, 10, 0)), copyChanges, true},
		"both are damaged":                 {at(10, 0, 6), zeroed(at(10, 0, 8)), keep, false},
		"a primary was stopped by force":   {at(30, 10, 9), at(20, 10, 8), copyChanges, true},
		"the same, before the promotion":   {at(30, 10, 9), at(10, 0, 8), keep, true},
		"its successor is from a snapshot": {at(30, 10, 9), at(20, 10, 6), keep, false},
	} {
		if got := judge(tc.replica, tc.primary, true); got != tc.want {
			t.Errorf("%s: got verdict %d, want %d", name, got, tc.want)
		}
		if got := supersedes(tc.primary, tc.replica); got != tc.promoted {
			t.Errorf("%s: promoted = %t", name, got)
		}
	}
}

func TestDiscardAppliesOnce(t *testing.T) {
	d := &disk{goal: resourcetype.Goal{StateDir: t.TempDir()}}
	before := d.dataID("same data")
	if err := d.marker(discarded).set("again"); err != nil {
		t.Fatal(err)
	}
	if err := d.readDiscards(); err != nil || d.dataID("same data") == before {
		t.Error("an old request would discard the same data again after it has been restored")
	}
}
