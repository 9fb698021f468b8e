package smb

import (
	"bytes"
	"errors"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func testServer(t *testing.T) *backend.Server {
	return &backend.Server{StateDir: t.TempDir(), RunDir: t.TempDir()}
}

// storeUsers is the part of Prepare that concerns accounts. It returns the identity as the next host would read it.
func storeUsers(t *testing.T, srv *backend.Server, secret string, users map[string]string, usersErr error) (stored *identity, err error) {
	t.Helper()
	spec := &v1alpha1.FileShare{SMB: &v1alpha1.SMBOptions{UsersSecretRef: &v1alpha1.LocalSecretReference{Name: secret}}}
	must(t, createIdentity(srv, ""))
	err = withIdentity(t.Context(), srv, func(id *identity) error { return prepareAccounts(srv, id, spec, users, usersErr) })
	must(t, withIdentity(t.Context(), srv, func(id *identity) error { stored = id; return nil }))
	return stored, err
}

func TestNTHash(t *testing.T) {
	if got := ntHash("Password"); got != "A4F49C406510BDCAB6824EE7C30FD852" { // the example of [MS-NLMP] 4.2.2.1.2
		t.Errorf("got %s", got)
	}
}

func TestIDsAreNeverReused(t *testing.T) {
	srv := testServer(t)
	first, err := storeUsers(t, srv, "users", map[string]string{"bob": "1"}, nil)
	must(t, err)
	_, err = storeUsers(t, srv, "users", map[string]string{"alice": "2"}, nil)
	must(t, err)
	last, err := storeUsers(t, srv, "users", map[string]string{"alice": "2", "bob": "3"}, nil)
	must(t, err)
	if bob := first.IDs["user/bob"]; last.SID != first.SID || last.IDs["user/bob"] != bob || last.IDs["user/alice"] <= bob {
		t.Errorf("first %+v, last %+v", first, last)
	}
}

func TestUnreadableSecretKeepsStoredAccounts(t *testing.T) {
	srv, outage := testServer(t), errors.New("no API server")
	if _, err := storeUsers(t, srv, "users", nil, outage); !errors.Is(err, outage) {
		t.Errorf("without stored accounts: %v", err)
	}
	_, err := storeUsers(t, srv, "users", map[string]string{"bob": "1"}, nil)
	must(t, err)
	id, err := storeUsers(t, srv, "users", nil, outage)
	if err != nil || id.Secrets[0].Hashes["bob"] != ntHash("1") {
		t.Errorf("with stored accounts: %+v, %v", id, err)
	}
}

func TestOutdatedUsersDoNotReplaceStoredAccounts(t *testing.T) {
	srv := testServer(t)
	share := &backend.Share{Spec: v1alpha1.FileShare{SMB: &v1alpha1.SMBOptions{UsersSecretRef: &v1alpha1.LocalSecretReference{Name: "users"}}}}
	for _, user := range []string{"first", "removed"} {
		users, usersErr := readUsers(t.Context(), srv, share, map[string]string{smbconf.UserVariable + user: "1", smbconf.UsersErrorVariable: "outdated"})
		id, err := storeUsers(t, srv, "users", users, usersErr)
		must(t, err)
		if hashes := id.Secrets[0].Hashes; len(hashes) != 1 || hashes["first"] == "" {
			t.Errorf("after a start with the user %s: %v", user, hashes)
		}
	}
}

func TestNewerSecretCannotTakeOverAnAccount(t *testing.T) {
	srv := testServer(t)
	_, err := storeUsers(t, srv, "old", map[string]string{"alice": "1", "bob": "1"}, nil)
	must(t, err)
	id, err := storeUsers(t, srv, "new", map[string]string{"alice": "1", "bob": "2"}, nil)
	must(t, err)
	run := &runState{Secrets: []string{"new", "old"}}
	if hashes, users := activeUsers(id, run); hashes["bob"] != ntHash("1") || !slices.Equal(users["new"], []string{"alice"}) {
		t.Errorf("users by Secret: %v", users)
	}
	spec := &v1alpha1.FileShare{SMB: &v1alpha1.SMBOptions{UsersSecretRef: &v1alpha1.LocalSecretReference{Name: "new"}}}
	if err := accountProblems(id, run, spec); err == nil || !strings.Contains(err.Error(), "bob") {
		t.Errorf("the conflict is not reported: %v", err)
	}
}

func TestUnreadableIdentityIsNotReplaced(t *testing.T) {
	for _, content := range []string{
		"", "{", "{}", `{"format":2,"sid":"S-1-5-21-1-2-3"}`,
		`{"sid":"S-1-5-21-1-2-3","domainSIDs":{"a":"S-1-1\ncomment = x"}}`,
		`{"sid":"S-1-5-21-1-2-3","secrets":[{"hashes":{"without-uid":"AB"}}]}`,
		`{"sid":"S-1-5-21-1-2-3","adopted":[{"name":"a:b","id":1}]}`,
	} {
		srv := testServer(t)
		path := filepath.Join(srv.StateDir, identityFile)
		must(t, os.WriteFile(path, []byte(content), 0o600))
		must(t, createIdentity(srv, ""))
		if err := withIdentity(t.Context(), srv, func(*identity) error { return nil }); err == nil || !hasContent(path, []byte(content)) {
			t.Errorf("%q: %v", content, err)
		}
	}
}

func TestLinksLeaveOtherFilesAlone(t *testing.T) {
	srv, root := testServer(t), t.TempDir()
	set := func(target string, names ...string) error {
		share := &backend.Share{Spec: v1alpha1.FileShare{Path: root}}
		for _, name := range names {
			share.Spec.DFSLinks = append(share.Spec.DFSLinks, v1alpha1.DFSLink{Name: name, Targets: []string{target, `\\spare\x`}})
		}
		return prepareLinks(srv, share)
	}
	at := func(name string) string { return filepath.Join(root, name) }
	must(t, os.Symlink(`msdfs:own\link`, at("manual")))
	must(t, os.WriteFile(at("file"), []byte("data"), 0o600))
	must(t, set(`\\a\x`, "kept", "dropped", "overwritten"))
	must(t, os.Rename(at("file"), at("overwritten")))
	if set(`\\a\x`, "overwritten") == nil {
		t.Error("a link may replace a file")
	}
	must(t, set(`\\b\x`, "kept"))
	if readLink(at("kept")) != `msdfs:b\x,spare\x` || readLink(at("dropped")) != "" {
		t.Errorf("kept: %q, dropped: %q", readLink(at("kept")), readLink(at("dropped")))
	}
	if readLink(at("manual")) == "" || !hasContent(at("overwritten"), []byte("data")) {
		t.Error("a file that Quorate did not create is gone")
	}
}

func TestLinksFollowARename(t *testing.T) {
	srv, root := testServer(t), t.TempDir()
	start := func(name, uid string, links ...string) {
		share := &backend.Share{Spec: v1alpha1.FileShare{Path: root}}
		share.Resource.Name = name
		share.Resource.UID = uid
		for _, link := range links {
			share.Spec.DFSLinks = append(share.Spec.DFSLinks, v1alpha1.DFSLink{Name: link, Targets: []string{`\\a\x`}})
		}
		must(t, prepareLinks(srv, share))
	}
	has := func(link string) bool { return readLink(filepath.Join(root, link)) != "" }

	start("old", "1", "kept", "dropped")
	start("new", "1", "kept")
	if has("dropped") {
		t.Error("a link from before the rename is left")
	}

	start("old", "2")
	if !has("kept") {
		t.Error("another share with the former name has removed a link")
	}

	start("new", "3")
	if has("kept") {
		t.Error("a share that was deleted and created again has left a link")
	}
}

func TestRetiredShares(t *testing.T) {
	run, now := &runState{}, time.Now()
	run.retire([]string{"old"}, nil, now)
	run.retire([]string{"Back Again", "gone"}, nil, now.Add(retiredFor))
	run.retire(nil, []backend.Share{{Exports: []backend.Export{{Name: "backagain"}}}}, now.Add(retiredFor+time.Second))
	if _, found := run.Retired["gone"]; !found || len(run.Retired) != 1 {
		t.Errorf("retired: %v", run.Retired)
	}
}

func TestNetworkEntries(t *testing.T) {
	for prefix, want := range map[string]string{
		"10.0.0.1/32": "10.0.0.1", "10.0.0.0/8": "10.0.0.0/8", "fd00::/64": "fd00::/64", "fd00::/112": "fd00::/ffff:ffff:ffff:ffff:ffff:ffff:ffff:0",
	} {
		if got := networkEntry(netip.MustParsePrefix(prefix)); got != want {
			t.Errorf("%s: got %s", prefix, got)
		}
	}
}

// FuzzResponse checks that only a successful SMB 2 response counts as healthy.
func FuzzResponse(f *testing.F) {
	f.Add([]byte("HTTP/1.1 400 Bad Request\r\n"))
	f.Add(append([]byte("\x00\x00\x00\x40"+protocolID), make([]byte, 60)...))
	f.Add(append([]byte("\x00\x00\x00\x40\xffSMB"), make([]byte, 60)...))
	f.Fuzz(func(t *testing.T, response []byte) {
		c := &conversation{conn: struct {
			io.Reader
			io.Writer
		}{bytes.NewReader(response), io.Discard}}
		if c.negotiate() == nil && !bytes.HasPrefix(response[4:], []byte(protocolID)) {
			t.Errorf("%q counts as healthy", response)
		}
	})
}
