package nfs

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

func TestLeaseAndPtrace(t *testing.T) {
	const released = `{"format":1,"owner":"quorate-x","lease":60}`
	type options = []*v1alpha1.NFSOptions
	on, off := &v1alpha1.NFSOptions{EndGraceWithPtrace: new(true)}, &v1alpha1.NFSOptions{EndGraceWithPtrace: new(false)}
	tested := ptraceVersions[0]
	possible := ptraceIsTested(tested)
	for name, tc := range map[string]struct {
		stored  string
		shares  options
		version backend.Version
		want    timing
		note    string
	}{
		"new":              {"", options{nil}, tested, timing{10, 30, false}, ""},
		"own lease":        {"", options{nil, {LeaseSeconds: new(int32(15))}}, tested, timing{15, 15, false}, ""},
		"opted in":         {"", options{nil, on}, tested, timing{60, 60, possible}, ""},
		"forbidden":        {"", options{on, off}, tested, timing{10, 30, false}, "another share"},
		"untested version": {"", options{on}, backend.Version{Major: 9, Minor: 1}, timing{60, 60, false}, "NFS-Ganesha 9.1"},
		"stored":           {released, options{nil}, tested, timing{60, 60, possible}, ""},
		"stored and off":   {released, options{off}, tested, timing{10, 60, false}, ""},
	} {
		srv := &backend.Server{StateDir: t.TempDir(), Addresses: []netip.Addr{netip.IPv6Loopback()}}
		for _, o := range tc.shares {
			srv.Shares = append(srv.Shares, backend.Share{Spec: v1alpha1.FileShare{NFS: o}})
		}
		if tc.stored != "" {
			if err := os.WriteFile(persistentPath(srv.StateDir), []byte(tc.stored), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		r, _, err := plan(srv, tc.version)
		if err != nil {
			t.Fatal(err)
		}
		if got := (timing{r.Lease, r.Grace, r.ptrace}); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
		if next, _, err := plan(srv, tc.version); err != nil || next.Lease != r.Lease || next.ptrace != r.ptrace {
			t.Errorf("%s: the next owner decides %+v, %v", name, next, err)
		}
		notes := r.timingNotes(timingOf(srv.Shares, tc.stored != ""), &srv.Shares[0], tc.version)
		if (len(notes) == 0) != (tc.note == "") || !strings.Contains(fmt.Sprint(notes), tc.note) {
			t.Errorf("%s: got the notes %v, want %q", name, notes, tc.note)
		}
	}
}
