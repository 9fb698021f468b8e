package typespec

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestFrozenSharedMountRoots(t *testing.T) {
	c := &v1alpha1.Cluster{}
	c.Annotations = map[string]string{"audit.quorate.io/shared-mount-roots": "/my data\n/var/lib"}
	ShareMountRoots(c, "/var/lib", "/srv")
	if got := SharedMountRoots(c); !slices.Equal(got, []string{"/my data", "/srv", "/var/lib"}) {
		t.Errorf("got %q", got)
	}
}
