package smb

import (
	"strings"
	"testing"
)

// TestReducedAccessClosesTheConnection changes the access of a user who can still connect afterwards.
func TestReducedAccessClosesTheConnection(t *testing.T) {
	ctx := begin(t)
	r := newShare(files, "reduced", func(s *spec) { s.SMB.Administrators = []string{"bob"} })
	must(t, servers.Add(ctx, r))
	for _, change := range []string{`{"smb":{"administrators":null}}`, `{"clients":[{"client":"bob","access":"ReadOnly"}]}`} {
		connected := connect(t, ctx, bob, files, "reduced", "reduced")
		patch(t, ctx, r.Name, `{"fileShare":`+change+`}`)
		awaitClosed(t, ctx, files, "reduced")
		if out := connected.end("mkdir late"); !strings.Contains(out, "NT_STATUS_NETWORK_NAME_DELETED") {
			t.Errorf("after %s:\n%s", change, out)
		}
		expect(t, ctx, ok, bob, unc(files, "reduced"), "ls")
	}
	expect(t, ctx, denied, bob, unc(files, "reduced"), "mkdir late")
}
