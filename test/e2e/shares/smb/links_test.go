package smb

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// TestLinkInThePathIsNotFollowed replaces a part of a share's path, which the agent does not check again during the test.
func TestLinkInThePathIsNotFollowed(t *testing.T) {
	c := bed.Begin(t)
	share := unc(files, "inner")
	r := newShare(files, "inner", func(s *spec) { s.Path = files.Path("outer/inner") })
	r.Spec.IsAliveInterval = &metav1.Duration{Duration: time.Hour}
	c.Must(servers.Add(c.Ctx, r))
	defer func() { c.Must(c.Cluster.Delete(c.Ctx, r)) }()
	onDisk(c, files, `touch outer/inner/own; ln -s own outer/inner/alias; mkdir -p private/inner; touch private/secret private/inner/secret`)

	for _, swap := range []string{`mv outer/inner outer/moved; ln -s ../private outer/inner`, `mv outer moved; ln -s private outer`} {
		onDisk(c, files, swap)
		expect(c, "NT_STATUS_OBJECT_NAME_NOT_FOUND", alice, share, "get secret /dev/null")
		expect(c, ok, alice, share, "get own /dev/null; get alias /dev/null")
	}
}

// TestServerHoldsNoOtherDisk checks a server that has started while another group's disk was mounted.
func TestServerHoldsNoOtherDisk(t *testing.T) {
	c := bed.Begin(t)
	if mounts := onServer(c, files, "cat /proc/$pid/mountinfo"); strings.Contains(mounts, archive.Name) {
		t.Errorf("the mounts of the server:\n%s", mounts)
	}
}
