package scripted

import (
	"testing"

	"github.com/moby/sys/mountinfo"
)

func TestOnShared(t *testing.T) {
	mounts := []*mountinfo.Info{
		{Mountpoint: "/", FSType: "ext4"}, {Mountpoint: "/srv", FSType: "nfs4"}, {Mountpoint: "/srv/local", FSType: "xfs"},
		{Mountpoint: "/gluster", FSType: "fuse.glusterfs"},
	}
	for path, want := range map[string]bool{
		"/srv": true, "/srv/app.pid": true, "/gluster/a": true, "/srv2/a": false, "/srv/local/a": false, "/srv/../etc": false, "srv": false, "": false,
	} {
		if got := onShared(path, mounts); got != want {
			t.Errorf("%q: got %t", path, got)
		}
	}
}
