package smb

import (
	"strings"
	"testing"
)

// TestReducedAccessClosesTheConnection changes the access of a user who can still connect afterwards.
func TestReducedAccessClosesTheConnection(t *testing.T) {
	c := bed.Begin(t)
	r := newShare(files, "reduced", func(s *spec) { s.SMB.Administrators = []string{"bob"} })
	c.Must(servers.Add(c.Ctx, r))
	for _, change := range []string{`{"smb":{"administrators":null}}`, `{"clients":[{"client":"bob","access":"ReadOnly"}]}`} {
		connected := connect(c, bob, files, "reduced", "reduced")
		patch(c, r.Name, `{"fileShare":`+change+`}`)
		awaitClosed(c, files, "reduced")
		if out := connected.end("mkdir late"); !strings.Contains(out, "NT_STATUS_NETWORK_NAME_DELETED") {
			t.Errorf("after %s:\n%s", change, out)
		}
		expect(c, ok, bob, unc(files, "reduced"), "ls")
	}
	expect(c, denied, bob, unc(files, "reduced"), "mkdir late")
}
