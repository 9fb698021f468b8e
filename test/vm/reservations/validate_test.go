package reservations

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/internal/storagetest/probe"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/test/vm/guest"
)

func openProbe(t *testing.T, device string, node model.NodeID) *probe.Disk {
	t.Helper()
	d, err := probe.Open(device, 7, node)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// TestGuestStorageTest runs the steps of `validate --storage` between a host with two paths and a host with one.
func TestGuestStorageTest(t *testing.T) {
	guest.RequireFull(t)
	lun := guest.NewLUN(t, 8)
	paths := lun.Paths(t, 3)
	a, b := openProbe(t, guest.Multipath(t, paths[:2]...), 1), openProbe(t, paths[2], 2)
	defer a.Data.Close()
	defer b.Data.Close()
	if !probe.Overlaps(a.Name, paths[0]) || a.Size != b.Size || b.Identity == "" {
		t.Errorf("the hosts do not see the same disk: %+v, %+v", a, b)
	}
	for _, pair := range [][2]*probe.Disk{{a, b}, {b, a}} {
		// Only the preempted host cleans up, as if the holder had died.
		for _, s := range append(storagetest.Takeover(pair[0], pair[1]), storagetest.Action[*probe.Disk]{Host: pair[0], Step: storagetest.Cleanup}) {
			// The guest's target cannot persist reservations, which is a warning.
			if got := s.Host.Do(t.Context(), s.Step); got.Result != v1alpha1.ValidationPass && got.Result != v1alpha1.ValidationWarning {
				t.Fatalf("node %d, %s: %+v", s.Host.Node, s.Step, got)
			}
		}
		wantState(t, paths[2], "the cleanup", state{})
		if content, err := os.ReadFile(lun.File); err != nil || bytes.Count(content, []byte{0}) != len(content) {
			t.Fatalf("the disk is not blank again (%v)", err)
		}
	}
}

// TestGuestStorageTestRefuses offers the test a disk that is in use, in each of several ways.
func TestGuestStorageTestRefuses(t *testing.T) {
	guest.RequireFull(t)
	paths := guest.NewLUN(t, 8).Paths(t, 2)
	device := paths[0]
	wantRefusal := func(device, text string) {
		t.Helper()
		var got probe.Outcome
		if d, err := probe.Open(device, 7, 1); err != nil {
			got = probe.OutcomeOf(err)
		} else {
			got = d.Do(t.Context(), storagetest.Inspect)
			d.Data.Close()
		}
		if got.Result != v1alpha1.ValidationFail || !strings.Contains(got.Message, text) {
			t.Errorf("%+v, want a refusal with %q", got, text)
		}
	}
	holder, err := os.OpenFile(device, os.O_RDONLY|os.O_EXCL, 0)
	if err != nil {
		t.Fatal(err)
	}
	wantRefusal(device, "opened it exclusively")
	holder.Close()
	guest.Run(t, "mkfs.ext4", "-q", device)
	wantRefusal(device, "is not blank (")
	guest.Multipath(t, paths[1])
	wantRefusal(paths[1], "path of the multipath device")
	guest.Persist(t, device, "--register", "--param-sark=0xa1")
	wantRefusal(device, "reservation keys 0x00000000000000a1")
}
