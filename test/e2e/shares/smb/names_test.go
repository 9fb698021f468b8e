package smb

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
)

var everySecond = &metav1.Duration{Duration: time.Second}

func TestListing(t *testing.T) {
	const name, comment = "Café d'été #1", `100% "sûr" a\b ; # [global] = no`
	c := bed.Begin(t)
	c.Must(servers.Add(c.Ctx,
		newShare(files, "text", func(s *spec) { s.ShareName, s.SMB.Comment, s.Path = name, comment, files.Path(`a "b" 5% é`) }),
		newShare(files, "unlisted", func(s *spec) { s.SMB.Hidden = true }),
		newShare(files, "dollar", func(s *spec) { s.ShareName = "dollar$" }),
	))
	list := samba(c.Ctx, "smbclient", alice, "-g", "-L", files.Address)
	if !strings.Contains(list, "Disk|"+name+"|"+comment+"\n") || strings.Contains(list, "unlisted") || strings.Contains(list, "dollar") {
		t.Errorf("the list of shares:\n%s", list)
	}
	for _, share := range []string{strings.ToUpper(name), "unlisted", "dollar$"} {
		expect(c, ok, alice, unc(files, share), "mkdir a")
	}
	onDisk(c, files, `test -d 'a "b" 5% é/a'`)
}

func TestBadInputIsRefused(t *testing.T) {
	c := bed.Begin(t)
	bystander := connect(c, alice, files, "docs", "docs")
	for name, tc := range map[string]struct {
		edit func(*spec)
		want string
	}{
		"reserved":  {func(s *spec) { s.ShareName = "Global" }, "reserved name"},
		"variable":  {func(s *spec) { s.ShareName = "%U" }, "contains %"},
		"lines":     {func(s *spec) { s.SMB.Comment = "a\nguest ok = yes" }, "line break"},
		"backslash": {func(s *spec) { s.SMB.Comment = `a\` }, "ends in a backslash"},
		"duplicate": {func(s *spec) { s.ShareName = "DO CS" }, "files-docs"},
	} {
		r := newShare(files, name, tc.edit)
		c.Must(c.Cluster.Create(c.Ctx, r))
		awaitStatus(c, r.Name, tc.want)
		c.Must(c.Cluster.Delete(c.Ctx, r))
	}
	bystander.works(c)
}

func TestSubdirectories(t *testing.T) {
	c := bed.Begin(t)
	bystander := connect(c, alice, files, "docs", "docs")
	onDisk(c, files, `mkdir -m 777 home; cd home; mkdir -m 777 $(seq -f 'user%g' 1000) global %U DOCS "$(printf 'a\nb')"; ln -s /etc link`)
	r := newShare(files, "home", func(s *spec) { s.Subdirectories = true })
	c.Must(servers.Add(c.Ctx, r))
	for _, share := range []string{"home", "user1", "user1000"} {
		expect(c, ok, bob, unc(files, share), "ls")
	}
	expect(c, noSuchShare, bob, unc(files, "link"), "ls")
	awaitStatus(c, r.Name, "not shared (4)")

	expect(c, ok, bob, unc(files, "home"), `mkdir "Zoë B"`)
	awaitReply(c, ok, bob, unc(files, "Zoë B"), "mkdir a")
	onDisk(c, files, "rmdir home/user1")
	awaitReply(c, noSuchShare, bob, unc(files, "user1"), "ls")

	connected := connect(c, bob, files, "user2", "home/user2")
	c.Must(c.Cluster.Delete(c.Ctx, r))
	awaitClosed(c, files, "user2")
	if out := connected.end("ls"); !strings.Contains(out, "NT_STATUS_NETWORK_NAME_DELETED") {
		t.Errorf("the client of a removed share:\n%s", out)
	}
	bystander.works(c)
}

func TestDFS(t *testing.T) {
	c := bed.Begin(t)
	root := unc(archive, "root")
	r := newShare(archive, "root", func(s *spec) {
		s.DFSRoot, s.DFSLinks = true, []v1alpha1.DFSLink{{Name: "Current Work", Targets: []string{`\\` + files.Address + `\docs`}}}
	})
	c.Must(servers.Add(c.Ctx, r))
	defer func() { c.Must(c.Cluster.Delete(c.Ctx, r)) }()
	expect(c, ok, alice, root, `cd "Current Work"; put /etc/passwd by-link`)
	expect(c, ok, alice, root, `cd "current work"; put /etc/passwd other-case`)
	sent := c.Host(lab.Client).Run("cksum </etc/passwd")
	onDisk(c, files, `test "$(cksum <docs/by-link)" = "`+sent+`"; cmp docs/by-link docs/other-case`)
	patch(c, archive.Name+"-root", `{"fileShare":{"dfsLinks":null}}`)
	awaitReply(c, "NT_STATUS_OBJECT_NAME_NOT_FOUND", alice, root, `cd "Current Work"`)
}
