package container

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/vm/guest"
)

// output runs a script in a container of the namespace, with a directory of the disk on /data.
func (r *rig) output(namespace, directory, text string) string {
	r.t.Helper()
	typ := New(r.Socket)
	inst := r.instance("confined", func(p *v1alpha1.Container) {
		script("(" + text + ") >/tmp/out 2>&1; touch /tmp/done; trap exit TERM; sleep 1000 & wait")(p)
		p.Mounts[0].SubPath = directory
	})
	inst.Resource.Namespace = namespace
	r.online(typ, inst)
	rec, _, err := recorded(inst)
	if err != nil {
		r.t.Fatal(err)
	}
	tmp := fmt.Sprintf("/proc/%d/root/tmp/", rec.PID)
	guest.Eventually(r.t, "the script", func() bool {
		_, err := os.Stat(tmp + "done")
		return err == nil
	})
	out := read(r.t, tmp+"out")
	if err := typ.Offline(r.t.Context(), inst); err != nil {
		r.t.Fatal(err)
	}
	return out
}

func wantAll(t *testing.T, output string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(output, part) {
			t.Errorf("want %q in:\n%s", part, output)
		}
	}
}

const (
	showLabel  = "cat /proc/self/attr/current; "
	appendData = "printf x >>/data/file; echo data $(cat /data/file); "
)

func TestGuestConfinement(t *testing.T) {
	guest.Require(t)
	if _, err := os.Stat("/sys/fs/selinux"); err == nil {
		t.Run("SELinux", underSELinux)
	} else {
		t.Run("AppArmor", underAppArmor)
	}
}

func underAppArmor(t *testing.T) {
	r := newRig(t)
	const (
		usual     = "sleep 9 & kill $! && echo 9 >/proc/self/oom_score_adj && ping -qc1 127.0.0.1 && echo usual works; "
		forbidden = "cat /proc/sysrq-trigger"
	)
	wantAll(t, r.output("demo", "a", showLabel+appendData+usual+forbidden),
		"quorate-default (enforce)", "data x", "usual works", "Permission denied")

	guest.Run(t, "sh", "-c", "echo 'profile quorate-default flags=(attach_disconnected,complain) { file, }' | apparmor_parser -r")
	wantAll(t, r.output("demo", "a", showLabel), "quorate-default (complain)")
}

func underSELinux(t *testing.T) {
	guest.Run(t, "sh", "-ec", `mount -t selinuxfs none /sys/fs/selinux
mkdir -p /etc/selinux/test/contexts
echo SELINUXTYPE=test >/etc/selinux/config
printf '%s = "system_u:%s:s0"\n' process system_r:container_t file object_r:container_file_t >/etc/selinux/test/contexts/lxc_contexts
all=$(printf 'c%s ' $(seq 0 1023))
{ printf '(category %s)' $all; echo "(categoryorder ($all))"; } >/tmp/categories.cil
secilc -o /tmp/policy testdata/policy.cil /tmp/categories.cil
dd if=/tmp/policy of=/sys/fs/selinux/load bs=1M
echo 1 >/sys/fs/selinux/enforce
truncate -s 16M /tmp/disk
mkfs.ext4 -q /tmp/disk`)
	r := newRig(t)
	guest.Run(t, "mount", "/tmp/disk", r.disk)
	defer guest.Run(t, "umount", r.disk)
	confined := "container_t:" + levelOf("demo")
	wantAll(t, r.output("demo", "new", showLabel+appendData+"cat /etc/hosts"), confined, "data x", "Permission denied")
	wantAll(t, r.output("demo", "new", showLabel+appendData), confined, "data xx")
	wantAll(t, r.output("other", "new", appendData), "Permission denied")

	guest.Run(t, "sh", "-ec", `mkdir "$0"; printf old >"$0/file"`, filepath.Join(r.disk, "old"))
	wantAll(t, r.output("demo", "old", showLabel+appendData), "host_t", "data oldx")
}
