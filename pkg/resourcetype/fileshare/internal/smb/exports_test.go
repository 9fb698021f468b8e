package smb

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/moby/sys/mountinfo"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

func TestOtherDisksLeaveTheNamespace(t *testing.T) {
	var mounts []*mountinfo.Info
	for id, m := range []struct {
		point string
		minor int
	}{{"/", 1}, {"/srv", 2}, {"/srv/files", 3}, {"/srv/file", 4}, {"/usr/local/db", 5}, {"/dev/null", 6}, {"/etc/krb5.conf", 1}, {"/system", 7}} {
		mounts = append(mounts, &mountinfo.Info{ID: id, Mountpoint: m.point, Minor: m.minor})
	}
	got := slices.Sorted(maps.Keys(unneededMounts(mounts, append([]string{"/srv/files/state"}, systemPaths...))))
	if !slices.Equal(got, []int{3, 4, 7}) {
		t.Errorf("the unneeded mounts are %v", got)
	}
}

func TestDFSLinksAreNotCreatedBehindALink(t *testing.T) {
	outside, path := t.TempDir(), filepath.Join(t.TempDir(), "share")
	must(t, os.Symlink(outside, path))
	spec := v1alpha1.FileShare{Path: path, DFSLinks: []v1alpha1.DFSLink{{Name: "link", Targets: []string{`\\a\b`}}}}
	if err := prepareLinks(testServer(t), &backend.Share{Spec: spec}); err == nil || readLink(filepath.Join(outside, "link")) != "" {
		t.Errorf("the agent has followed the link: %v", err)
	}
}
