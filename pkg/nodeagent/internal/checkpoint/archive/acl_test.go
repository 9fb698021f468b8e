package archive

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

func shell(t *testing.T, dir, script string) string {
	t.Helper()
	need.Test(t, need.Programs("setfacl", "getfacl"))
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

func TestRestoreKeepsACLs(t *testing.T) {
	const list = "getfacl -n app app/secret app/plain app/sub"
	dir := t.TempDir()
	want := shell(t, dir, `mkdir -p app/sub; touch app/secret app/plain; chmod 600 app/secret
		setfacl -m u:root:rw,g:4712:- app/secret; setfacl -m u:4711:x,d:g:root:rx app; `+list)
	a, err := (&Reader{ACLs: true}).Read([]string{dir + "/app"})
	must(t, err)
	a.NameOwners()
	saved, err := a.Encode()
	must(t, err)
	for _, change := range []string{"rm -r app", "setfacl -Rb app", "setfacl -Rnm u:4713:r,d:u:4713:r app"} {
		shell(t, dir, change)
		restore(t, saved, dir+"/app")
		if got := shell(t, dir, list); got != want {
			t.Errorf("after %s: got\n%s\nwant\n%s", change, got, want)
		}
	}
	must(t, os.WriteFile(dir+"/backup.tar", saved, 0o600))
	if got := shell(t, dir, "tar --acls -xf backup.tar; getfacl -n ."+dir+"/app/secret"); !strings.Contains(got, "user:0:rw-") {
		t.Errorf("tar extracts\n%s", got)
	}
}

func TestSaveWithoutACLsRemovesNone(t *testing.T) {
	dir := t.TempDir()
	want := shell(t, dir, "touch file; setfacl -Rm u:4711:r .; getfacl -R .")
	restore(t, encoded(t, dir), dir)
	if got := shell(t, dir, "getfacl -R ."); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestACLNamesGetLocalIDs(t *testing.T) {
	acl, err := parseACL("user:root:rw-:7,user:no such user:r--:8,group:root:---:9")
	must(t, err)
	(&Archive{Entries: []Entry{{ACLs: [2]ACL{acl}}}}).ResolveOwners()
	if got := acl.String(); got != "user:root:rw-:0,user:no such user:r--:8,group:root:---:0" {
		t.Errorf("got %s", got)
	}
}

func FuzzParseACL(f *testing.F) {
	f.Add("user::rw-,user:www-data:rw-:33,group::---,group:7:r--,mask::rw-,other::---")
	f.Fuzz(func(t *testing.T, text string) {
		acl, _ := parseACL(text)
		if again, err := parseACL(acl.String()); err != nil || !slices.Equal(acl, again) {
			t.Errorf("%v is read again as %v, %v", acl, again, err)
		}
	})
}
