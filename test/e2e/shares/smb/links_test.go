package smb

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// TestLinkInThePathIsNotFollowed replaces a part of a share's path, which the agent does not check again during the test.
func TestLinkInThePathIsNotFollowed(t *testing.T) {
	ctx, share := begin(t), unc(files, "inner")
	r := newShare(files, "inner", func(s *spec) { s.Path = files.Path("outer/inner") })
	r.Spec.IsAliveInterval = &metav1.Duration{Duration: time.Hour}
	must(t, servers.Add(ctx, r))
	defer func() { must(t, bed.Cluster.Delete(ctx, r)) }()
	shell(t, ctx, files, `touch outer/inner/own; ln -s own outer/inner/alias; mkdir -p private/inner; touch private/secret private/inner/secret`)

	for _, swap := range []string{`mv outer/inner outer/moved; ln -s ../private outer/inner`, `mv outer moved; ln -s private outer`} {
		shell(t, ctx, files, swap)
		expect(t, ctx, "NT_STATUS_OBJECT_NAME_NOT_FOUND", alice, share, "get secret /dev/null")
		expect(t, ctx, ok, alice, share, "get own /dev/null; get alias /dev/null")
	}
}

// TestServerHoldsNoOtherDisk checks a server that has started while another group's disk was mounted.
func TestServerHoldsNoOtherDisk(t *testing.T) {
	ctx := begin(t)
	if mounts := onServer(t, ctx, files, "cat /proc/$pid/mountinfo"); strings.Contains(mounts, archive.Name) {
		t.Errorf("the mounts of the server:\n%s", mounts)
	}
}
