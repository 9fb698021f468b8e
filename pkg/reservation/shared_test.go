package reservation

import (
	"errors"
	"testing"
)

func always() error { return nil }

func TestWriterAdmitsPath(t *testing.T) {
	for _, preempted := range []bool{false, true} {
		disk, me, holder := NewFake(), key(t, 1, 5), key(t, 2, 9)
		m := &gatedMap{fakeMap: newFakeMap(disk, "a", "1")}
		must(t, Join(t.Context(), disk.Host("b"), holder, always))
		must(t, Join(t.Context(), NewMultipath("m", m), me, always))
		m.paths = []string{"1", "2"}
		beforeRegistration(disk, func() {
			if preempted {
				must(t, disk.Host("b").PreemptAbort(t.Context(), holder, me))
			}
		})
		err := VerifyWriter(t.Context(), NewMultipath("m", m), me, always)
		if errors.Is(err, ErrLost) != preempted || disk.MayWrite("a2") == preempted || m.Suspended() {
			t.Errorf("preempted %t: got %v, keys %v, suspended %t", preempted, err, disk.Status().Keys, m.Suspended())
		}
	}
}

func TestWritersAndOwnersExcludeEachOther(t *testing.T) {
	const clusterID = "abcdef0123456789"
	id, err := WriterClusterID(clusterID, "demo", "disk")
	if err != nil || id != "3c818e" { // disks store it
		t.Fatalf("got %s, %v", id, err)
	}
	number, _ := ClusterNumber(id)
	writer, _ := NewKey(number, 1, 7)
	owner, _ := NewKey(0xabcdef, 2, 3)
	take := []func(*Fake) error{
		func(disk *Fake) error { return Join(t.Context(), disk.Host("a"), writer, always) },
		func(disk *Fake) error { _, err := Acquire(t.Context(), disk.Host("b"), owner, nil); return err },
	}
	for first := range take {
		disk := NewFake()
		must(t, take[first](disk))
		if _, foreign := errors.AsType[*ForeignError](take[1-first](disk)); !foreign || len(disk.Status().Keys) != 1 {
			t.Errorf("the second user got onto the disk: %v", disk.Status().Keys)
		}
	}
}

func TestJoinRefuses(t *testing.T) {
	disk, noLease := NewFake(), errors.New("no lease")
	if err := Join(t.Context(), disk.Host("a"), key(t, 1, 2), func() error { return noLease }); !errors.Is(err, noLease) || len(disk.Log) > 0 {
		t.Errorf("without the lease: %v, sent %v", err, disk.Log)
	}
	disk.PTPL = false
	if err := Join(t.Context(), disk.Host("a"), key(t, 1, 2), always); !errors.Is(err, ErrUnsupported) {
		t.Errorf("a disk that forgets: %v", err)
	}
}
