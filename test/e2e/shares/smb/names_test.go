package smb

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

var everySecond = &metav1.Duration{Duration: time.Second}

func TestListing(t *testing.T) {
	const name, comment = "Café d'été #1", `100% "sûr" a\b ; # [global] = no`
	ctx := begin(t)
	must(t, servers.Add(ctx,
		newShare(files, "text", func(s *spec) { s.ShareName, s.SMB.Comment, s.Path = name, comment, files.Path(`a "b" 5% é`) }),
		newShare(files, "unlisted", func(s *spec) { s.SMB.Hidden = true }),
		newShare(files, "dollar", func(s *spec) { s.ShareName = "dollar$" }),
	))
	list := samba(ctx, "smbclient", alice, "-g", "-L", files.Address)
	if !strings.Contains(list, "Disk|"+name+"|"+comment+"\n") || strings.Contains(list, "unlisted") || strings.Contains(list, "dollar") {
		t.Errorf("the list of shares:\n%s", list)
	}
	for _, share := range []string{strings.ToUpper(name), "unlisted", "dollar$"} {
		expect(t, ctx, ok, alice, unc(files, share), "mkdir a")
	}
	shell(t, ctx, files, `test -d 'a "b" 5% é/a'`)
}

func TestBadInputIsRefused(t *testing.T) {
	ctx := begin(t)
	bystander := connect(t, ctx, alice, files, "docs", "docs")
	for name, c := range map[string]struct {
		edit func(*spec)
		want string
	}{
		"reserved":  {func(s *spec) { s.ShareName = "Global" }, "reserved name"},
		"variable":  {func(s *spec) { s.ShareName = "%U" }, "contains %"},
		"lines":     {func(s *spec) { s.SMB.Comment = "a\nguest ok = yes" }, "line break"},
		"backslash": {func(s *spec) { s.SMB.Comment = `a\` }, "ends in a backslash"},
		"duplicate": {func(s *spec) { s.ShareName = "DO CS" }, "files-docs"},
	} {
		r := newShare(files, name, c.edit)
		must(t, bed.Cluster.Create(ctx, r))
		awaitStatus(t, ctx, r.Name, c.want)
		must(t, bed.Cluster.Delete(ctx, r))
	}
	bystander.works(t, ctx)
}

func TestSubdirectories(t *testing.T) {
	ctx := begin(t)
	bystander := connect(t, ctx, alice, files, "docs", "docs")
	shell(t, ctx, files, `mkdir -m 777 home; cd home; mkdir -m 777 $(seq -f 'user%g' 1000) global %U DOCS "$(printf 'a\nb')"; ln -s /etc link`)
	r := newShare(files, "home", func(s *spec) { s.Subdirectories = true })
	must(t, servers.Add(ctx, r))
	for _, share := range []string{"home", "user1", "user1000"} {
		expect(t, ctx, ok, bob, unc(files, share), "ls")
	}
	expect(t, ctx, noSuchShare, bob, unc(files, "link"), "ls")
	awaitStatus(t, ctx, r.Name, "not shared (4)")

	expect(t, ctx, ok, bob, unc(files, "home"), `mkdir "Zoë B"`)
	eventually(t, ctx, ok, bob, unc(files, "Zoë B"), "mkdir a")
	shell(t, ctx, files, "rmdir home/user1")
	eventually(t, ctx, noSuchShare, bob, unc(files, "user1"), "ls")

	connected := connect(t, ctx, bob, files, "user2", "home/user2")
	must(t, bed.Cluster.Delete(ctx, r))
	awaitClosed(t, ctx, files, "user2")
	if out := connected.end("ls"); !strings.Contains(out, "NT_STATUS_NETWORK_NAME_DELETED") {
		t.Errorf("the client of a removed share:\n%s", out)
	}
	bystander.works(t, ctx)
}

func TestDFS(t *testing.T) {
	ctx, root := begin(t), unc(archive, "root")
	r := newShare(archive, "root", func(s *spec) {
		s.DFSRoot, s.DFSLinks = true, []v1alpha1.DFSLink{{Name: "Current Work", Targets: []string{`\\` + files.Address + `\docs`}}}
	})
	must(t, servers.Add(ctx, r))
	defer func() { must(t, bed.Cluster.Delete(ctx, r)) }()
	expect(t, ctx, ok, alice, root, `cd "Current Work"; put /etc/passwd by-link`)
	expect(t, ctx, ok, alice, root, `cd "current work"; put /etc/passwd other-case`)
	shell(t, ctx, files, "cmp /etc/passwd docs/by-link; cmp /etc/passwd docs/other-case")
	patch(t, ctx, archive.Name+"-root", `{"fileShare":{"dfsLinks":null}}`)
	eventually(t, ctx, "NT_STATUS_OBJECT_NAME_NOT_FOUND", alice, root, `cd "Current Work"`)
}
