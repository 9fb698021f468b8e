package smb

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/internal/fileserver"
)

func TestChangesDisturbNoOtherShare(t *testing.T) {
	c := bed.Begin(t)
	extra := unc(files, "extra")
	bystander := connect(c, alice, files, "docs", "docs")
	r := newShare(files, "extra", nil)
	c.Must(servers.Add(c.Ctx, r))
	stays, leaves := connect(c, alice, files, "extra", "extra"), connect(c, bob, files, "extra", "extra")

	patch(c, r.Name, `{"fileShare":{"clients":[{"client":"alice"}],"smb":{"comment":"new"}}}`)
	awaitReply(c, denied, bob, extra, "ls")
	c.Within(fileserver.Timeout).Await("one connection is left", func(ctx context.Context) (bool, string, error) {
		out := onServer(c, files, `smbstatus -s "$conf" --shares`)
		return strings.Count(out, "\nextra ") == 1, out, nil
	})
	if out := leaves.end("ls"); !strings.Contains(out, "NT_STATUS_NETWORK_NAME_DELETED") {
		t.Errorf("the user who lost access:\n%s", out)
	}
	stays.works(c)

	c.Must(c.Cluster.Delete(c.Ctx, r))
	awaitClosed(c, files, "extra")
	if out := stays.end("tcon extra"); !strings.Contains(out, noSuchShare) {
		t.Errorf("a client can connect to the removed share again:\n%s", out)
	}
	bystander.works(c)
}

func TestAgentRestart(t *testing.T) {
	c := bed.Begin(t)
	connected := connect(c, alice, files, "docs", "docs")
	owner := c.Owner(files.Name)
	c.Must(c.KillProcess(c.Ctx, owner, "agent"))
	c.Must(servers.Add(c.Ctx, newShare(files, "later", nil)))
	expect(c, ok, alice, unc(files, "later"), "ls")
	connected.works(c)
}

// TestHelpersStayInTheControlGroup lists the shares, for which smbd starts samba-dcerpcd as a daemon.
func TestHelpersStayInTheControlGroup(t *testing.T) {
	c := bed.Begin(t)
	samba(c.Ctx, "smbclient", alice, "-L", files.Address)
	onServer(c, files, `test "$(cat /proc/$pid/cgroup)" = "$(cat /proc/$(cat "${conf%/*}/samba-dcerpcd.pid")/cgroup)"`)
}

// TestStateMovesWithTheGroup has two servers on one host, each with its own user alice, and moves one away with a full disk.
func TestStateMovesWithTheGroup(t *testing.T) {
	const otherAlice = "alice%other"
	c := bed.Begin(t)
	vault, shelf := unc(archive, "vault"), unc(archive, "shelf")
	c.Must(servers.CreateSecret(c.Ctx, "archivists", map[string]string{"alice": "other", "grace": "g", "heidi": "h"}))
	own := func(s *spec) { s.SMB.UsersSecretRef.Name, s.SMB.Administrators = "archivists", []string{"heidi"} }
	c.Must(servers.Add(c.Ctx, newShare(archive, "vault", own), newShare(archive, "shelf", own)))
	awaitReply(c, ok, otherAlice, vault, "put /etc/passwd nt; put /etc/passwd posix")
	bystander := connect(c, alice, files, "docs", "docs")

	if out := samba(c.Ctx, "smbcacls", "heidi%h", vault, "nt", "--set", "ACL:grace:ALLOWED/0/READ"); !matches(out, ok) {
		t.Fatalf("setting an ACL: %s", out)
	}
	onDisk(c, archive, `setfacl -b vault/posix; chown 0 vault/posix; chmod 600 vault/posix; setfacl -m u:$(stat -c %u vault/nt):r vault/posix`)
	onServer(c, archive, `sharesec -s "$conf" shelf --replace S-1-1-0:ALLOWED/0/READ`)
	check := func() (acl string) {
		t.Helper()
		expect(c, ok, "grace%g", vault, "get nt /dev/null")
		expect(c, denied, "grace%g", vault, "put /etc/group nt")
		expect(c, denied, otherAlice, vault, "get nt /dev/null")
		expect(c, ok, otherAlice, vault, "get posix /dev/null")
		expect(c, denied, "grace%g", vault, "get posix /dev/null")
		expect(c, ok, "grace%g", "//"+archive.Name+"/shelf", "ls", "-I", archive.Address)
		expect(c, denied, "grace%g", shelf, "mkdir a")
		expect(c, logonFailure, alice, vault, "ls")
		expect(c, logonFailure, otherAlice, unc(files, "docs"), "ls")
		return samba(c.Ctx, "smbcacls", "heidi%h", vault, "nt", "--numeric")
	}
	before := check()

	onDisk(c, archive, "! dd if=/dev/zero of=filler bs=64k 2>/dev/null; sync -f .; ! dd if=/dev/zero of=rest bs=1k 2>/dev/null")
	c.Within(fileserver.Timeout).Move(archive.Name, "node-c")
	if after := check(); after != before || !strings.Contains(after, "OWNER:S-1-5-21-") {
		t.Errorf("the ACL before the move:\n%s\nand after it:\n%s", before, after)
	}
	onDisk(c, archive, "rm filler rest")
	bystander.works(c)
}

// TestHungServerIsRestarted stops smbd's main process. The kernel still accepts connections, so only a check that speaks SMB notices.
func TestHungServerIsRestarted(t *testing.T) {
	c := bed.Begin(t)
	onServer(c, files, "kill -STOP $pid")
	awaitReply(c, ok, alice, unc(files, "docs"), "ls")
}
