package replicateddisk

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

func rawDisk(t *testing.T) *disk {
	return &disk{
		inst: &resourcetype.Instance{},
		spec: &v1alpha1.ReplicatedDisk{Device: filepath.Join(t.TempDir(), "disk")},
		goal: resourcetype.Goal{StateDir: t.TempDir()},
	}
}

// startFrom gives the disk a superblock, and records it as a start would.
func startFrom(t *testing.T, d *disk, serial uint64, flags uint32) {
	t.Helper()
	block := make([]byte, 4096)
	binary.BigEndian.PutUint64(block[40:], serial)
	binary.BigEndian.PutUint32(block[56:], flags)
	binary.BigEndian.PutUint32(block[60:], 0x8374026c)
	file, err := os.Create(d.spec.Device)
	if err == nil {
		defer file.Close()
		_, err = file.WriteAt(block, drbd.MinSize)
	}
	if err == nil {
		err = d.recordHistory(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestSerialRevealsARevertedRawDisk(t *testing.T) {
	const first = 1 << 50
	for found, want := range map[uint64]bool{first - 9: true, first: true, first + 1: false, first + 2: false, 77: false} {
		d := rawDisk(t)
		startFrom(t, d, first, 0)
		startFrom(t, d, found, 0)
		if got, err := d.marker(rolledBack).isSet(); err != nil || got != want {
			t.Errorf("serial %d: rolled back = %t", found, got)
		}
	}
}

func TestCrashedReplicaDefersToItsPeer(t *testing.T) {
	const stopped, replica, primary = 0x11, 0x15, 0x17
	for name, tc := range map[string]struct {
		flags uint32
		peer  *offer
		want  bool
	}{
		"the peer is down":           {replica, nil, true},
		"the peer is starting":       {replica, &offer{Starting: true}, true},
		"the peer has every write":   {replica, &offer{Complete: true}, true},
		"the peer has lost its copy": {replica, &offer{}, false},
		"it outlived the connection": {stopped, nil, false},
		"it was the primary":         {primary, nil, false},
	} {
		d := rawDisk(t)
		startFrom(t, d, 1, tc.flags)
		startFrom(t, d, 2, stopped) // another restart proves nothing
		d.goal.Peers = []resourcetype.Peer{{Name: "peer", Up: tc.peer != nil}}
		d.goal.Call = func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(tc.peer) }
		crashed, err := d.marker(interrupted).isSet()
		if err != nil {
			t.Fatal(err)
		}
		c := localCopy{Status: drbd.Status{Disk: drbd.Consistent}, interrupted: crashed}
		if got := d.defersToPeer(t.Context(), c); got != tc.want {
			t.Errorf("%s: defers = %t", name, got)
		}
	}
}

func TestUnverifiedSnapshotsNeverGiveWay(t *testing.T) {
	waiting := kept.Entry{ID: "waiting"}
	older := kept.Entry{ID: "older", Confirmed: time.Unix(1, 0)}
	newer := kept.Entry{ID: "newer", Confirmed: time.Unix(2, 0)}
	for _, tc := range []struct {
		entries   []kept.Entry
		needsRoom bool
		want      string
	}{
		{[]kept.Entry{waiting, waiting, waiting}, true, ""},
		{[]kept.Entry{older, waiting}, false, ""},
		{[]kept.Entry{older, waiting}, true, "older"},
		{[]kept.Entry{older, newer}, false, "older"},
	} {
		if got := expendable(tc.entries, tc.needsRoom); got != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}

func TestRepairRestartsTheVerificationOnce(t *testing.T) {
	v := verification{Started: 100, Next: 4096}.require(100, time.Unix(101, 0))
	if v != (verification{Started: 101, Required: true}) || v.require(100, time.Unix(200, 0)) != v {
		t.Errorf("got %+v", v)
	}
}
