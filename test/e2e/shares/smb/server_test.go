package smb

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/observe"
)

func TestChangesDisturbNoOtherShare(t *testing.T) {
	ctx, extra := begin(t), unc(files, "extra")
	bystander := connect(t, ctx, alice, files, "docs", "docs")
	r := newShare(files, "extra", nil)
	must(t, servers.Add(ctx, r))
	stays, leaves := connect(t, ctx, alice, files, "extra", "extra"), connect(t, ctx, bob, files, "extra", "extra")

	patch(t, ctx, r.Name, `{"fileShare":{"clients":[{"client":"alice"}],"smb":{"comment":"new"}}}`)
	eventually(t, ctx, denied, bob, extra, "ls")
	must(t, observe.Wait(ctx, fileserver.Timeout, "one connection is left", func(ctx context.Context) (bool, string, error) {
		out := onServer(t, ctx, files, `smbstatus -s "$conf" --shares`)
		return strings.Count(out, "\nextra ") == 1, out, nil
	}))
	if out := leaves.end("ls"); !strings.Contains(out, "NT_STATUS_NETWORK_NAME_DELETED") {
		t.Errorf("the user who lost access:\n%s", out)
	}
	stays.works(t, ctx)

	must(t, bed.Cluster.Delete(ctx, r))
	awaitClosed(t, ctx, files, "extra")
	if out := stays.end("tcon extra"); !strings.Contains(out, noSuchShare) {
		t.Errorf("a client can connect to the removed share again:\n%s", out)
	}
	bystander.works(t, ctx)
}

func TestAgentRestart(t *testing.T) {
	ctx := begin(t)
	connected := connect(t, ctx, alice, files, "docs", "docs")
	owner, err := servers.Owner(ctx, files)
	must(t, err)
	must(t, bed.KillProcess(ctx, owner, "agent"))
	must(t, servers.Add(ctx, newShare(files, "later", nil)))
	expect(t, ctx, ok, alice, unc(files, "later"), "ls")
	connected.works(t, ctx)
}

// TestHelpersStayInTheControlGroup lists the shares, for which smbd starts samba-dcerpcd as a daemon.
func TestHelpersStayInTheControlGroup(t *testing.T) {
	ctx := begin(t)
	samba(ctx, "smbclient", alice, "-L", files.Address)
	onServer(t, ctx, files, `test "$(cat /proc/$pid/cgroup)" = "$(cat /proc/$(cat "${conf%/*}/samba-dcerpcd.pid")/cgroup)"`)
}

// TestStateMovesWithTheGroup has two servers on one host, each with its own user alice, and moves one away with a full disk.
func TestStateMovesWithTheGroup(t *testing.T) {
	const otherAlice = "alice%other"
	ctx, vault, shelf := begin(t), unc(archive, "vault"), unc(archive, "shelf")
	must(t, servers.CreateSecret(ctx, "archivists", map[string]string{"alice": "other", "grace": "g", "heidi": "h"}))
	own := func(s *spec) { s.SMB.UsersSecretRef.Name, s.SMB.Administrators = "archivists", []string{"heidi"} }
	must(t, servers.Add(ctx, newShare(archive, "vault", own), newShare(archive, "shelf", own)))
	eventually(t, ctx, ok, otherAlice, vault, "put /etc/passwd nt; put /etc/passwd posix")
	bystander := connect(t, ctx, alice, files, "docs", "docs")

	if out := samba(ctx, "smbcacls", "heidi%h", vault, "nt", "--set", "ACL:grace:ALLOWED/0/READ"); !matches(out, ok) {
		t.Fatalf("setting an ACL: %s", out)
	}
	shell(t, ctx, archive, `setfacl -b vault/posix; chown 0 vault/posix; chmod 600 vault/posix; setfacl -m u:$(stat -c %u vault/nt):r vault/posix`)
	onServer(t, ctx, archive, `sharesec -s "$conf" shelf --replace S-1-1-0:ALLOWED/0/READ`)
	check := func() (acl string) {
		t.Helper()
		expect(t, ctx, ok, "grace%g", vault, "get nt /dev/null")
		expect(t, ctx, denied, "grace%g", vault, "put /etc/group nt")
		expect(t, ctx, denied, otherAlice, vault, "get nt /dev/null")
		expect(t, ctx, ok, otherAlice, vault, "get posix /dev/null")
		expect(t, ctx, denied, "grace%g", vault, "get posix /dev/null")
		expect(t, ctx, ok, "grace%g", "//"+archive.Name+"/shelf", "ls", "-I", archive.Address)
		expect(t, ctx, denied, "grace%g", shelf, "mkdir a")
		expect(t, ctx, logonFailure, alice, vault, "ls")
		expect(t, ctx, logonFailure, otherAlice, unc(files, "docs"), "ls")
		return samba(ctx, "smbcacls", "heidi%h", vault, "nt", "--numeric")
	}
	before := check()

	shell(t, ctx, archive, "! dd if=/dev/zero of=filler bs=64k 2>/dev/null; sync -f .; ! dd if=/dev/zero of=rest bs=1k 2>/dev/null")
	must(t, bed.Cluster.Move(ctx, fileserver.Timeout, archive.Name, "node-c"))
	if after := check(); after != before || !strings.Contains(after, "OWNER:S-1-5-21-") {
		t.Errorf("the ACL before the move:\n%s\nand after it:\n%s", before, after)
	}
	shell(t, ctx, archive, "rm filler rest")
	bystander.works(t, ctx)
}

// TestHungServerIsRestarted stops smbd's main process. The kernel still accepts connections, so only a check that speaks SMB notices.
func TestHungServerIsRestarted(t *testing.T) {
	ctx := begin(t)
	onServer(t, ctx, files, "kill -STOP $pid")
	eventually(t, ctx, ok, alice, unc(files, "docs"), "ls")
}
