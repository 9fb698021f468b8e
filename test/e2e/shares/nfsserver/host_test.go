package nfsserver

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// replaceProgram runs a script instead of a program until the test ends. The script finds the original in $original.
func replaceProgram(t *testing.T, program, script string) {
	t.Helper()
	path, err := exec.LookPath(program)
	must(t, err)
	dir := t.TempDir()
	mustRun(t, "cp", path, dir)
	must(t, os.WriteFile(dir+"/script", []byte("#!/bin/sh\noriginal="+filepath.Join(dir, program)+"\n"+script), 0o700))
	mustRun(t, "mount", "--bind", dir+"/script", path)
	t.Cleanup(func() { mustRun(t, "umount", "--lazy", path) })
}

func TestOldServerIsNamed(t *testing.T) {
	banners := map[string]string{"smbd": "Version 3.5.6", "ganesha.nfsd": "NFS-Ganesha Release = V3.5"}
	forEachServer(t, func(t *testing.T, _ *group, share *resourcetype.Instance, program string) {
		const want = "3.5, which is not supported"
		if problems := shares.Check(t.Context(), share.Spec); len(problems) > 0 {
			t.Errorf("the installed server has the problems %v", problems)
		}
		replaceProgram(t, program, "echo "+banners[program])
		if problems := shares.Check(t.Context(), share.Spec); !strings.Contains(fmt.Sprint(problems), want) {
			t.Errorf("got the problems %v", problems)
		}
		wantError(t, shares.Online(t.Context(), share), want)
	})
}

func TestFatalErrorIsQuoted(t *testing.T) {
	replaceProgram(t, "ganesha.nfsd", `[ $1 = -v ] || sed -i 's/Lease_Lifetime = 10/Lease_Lifetime = 999/' "$3"; exec $original "$@"`)
	share := newGroup(t, first).share("data")
	wantError(t, shares.Online(t.Context(), share), "999")
	must(t, shares.Terminate(t.Context(), share))
}

// TestHostAccountsStayApart gives the host its own alice while the server runs. The test works on a copy of /etc.
func TestHostAccountsStayApart(t *testing.T) {
	mustRun(t, "sh", "-ec", `cp -a /etc /run/etc; mount --bind /run/etc /etc; mkdir /run/nscd /run/resolver`)
	t.Cleanup(func() { mustRun(t, "umount", "--lazy", "/etc") })
	g := newGroup(t, first)
	must(t, shares.Online(t.Context(), g.share("data", overSMB(v1alpha1.SMBOptions{}))))
	must(t, g.smb("alice", "data", "put /etc/passwd before"))
	g.shell(`useradd --no-log-init --no-create-home --uid 4711 alice
		echo 'nameserver 127.0.0.9' >/run/resolver/conf; ln -sf ../run/resolver/conf /etc/resolv.conf`)
	must(t, g.smb("alice", "data", "put /etc/passwd after"))
	g.shell(`pid=$(cat /run/quorate/shares/smb-` + g.name() + `/server/smbd.pid); set -x
		uid=$(stat -c %u data/before)
		test $(stat -c %u data/after) = $uid
		test $(nsenter -m -t $pid -S $uid id -u alice) = $uid
		nsenter -m -t $pid grep -q 127.0.0.9 /etc/resolv.conf
		nsenter -m -t $pid test ! -e /var/run/nscd
		! grep nss_wrapper /proc/$pid/maps`)
}
