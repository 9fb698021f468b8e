package drbd

import (
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/tutorial"
	"github.com/quorate/quorate/test/vm/machine"
)

// packMariaDB makes a state disk with Debian's MariaDB and coreutils, and a blank disk. The guest has no dpkg.
const packMariaDB = `mkdir -p "$2/package"
tar -C "$1/" -c --numeric-owner --exclude 'libLLVM*' usr/bin usr/sbin/mariadbd usr/lib/x86_64-linux-gnu usr/lib/mysql \
  usr/share/mysql usr/lib/systemd/system/mariadb.service etc/mysql etc/alternatives etc/passwd etc/group var/lib/mysql |
  tar -C "$2/package" -x --numeric-owner
rm -f "$2/package/usr/bin/galera_recovery"
mkfs.ext4 -Fq -E lazy_itable_init=0 -d "$2" "$3" 2G; sync "$3"; rm -r "$2"; truncate -s 128M "$4"`

// installMariaDB shrinks the server for emulation, and omits Debian's check of all tables at each start.
const installMariaDB = `(cd /var/lib/quorate/package
mount -t overlay -o lowerdir=$PWD/usr:/usr package /usr
cp -a etc/mysql etc/alternatives /etc; cp -a var/lib/mysql /var/lib
grep ^mysql: etc/passwd >>/etc/passwd; grep ^mysql: etc/group >>/etc/group
install -d -o mysql /run/mysqld
printf '[mariadbd]\ninnodb_log_file_size=8M\ninnodb_buffer_pool_size=16M\nskip_name_resolve\n' >/etc/mysql/conf.d/lab.cnf
echo '#!/bin/sh' >/etc/mysql/debian-start)`

const allowMariaDB = `[
{"op": "replace", "path": "/spec/heartbeat/interval", "value": "5s"},
{"op": "add", "path": "/spec/resourceTypes", "value": [{"type": "GenericService",
  "looksAliveInterval": "2m", "isAliveInterval": "2m"}]},
{"op": "add", "path": "/spec/allowedResourceTypes/0/types/-", "value": "GenericService"},
{"op": "add", "path": "/spec/allowedResourceTypes/0/mountRoots/-", "value": "/var/lib"},
{"op": "add", "path": "/spec/allowedResourceTypes/0/checkpointRoots", "value": ["/etc"]}]`

// TestMariaDB types the recipe for mirrored disks on a host with data, and then cuts that host's power.
func TestMariaDB(t *testing.T) {
	need.Test(t, need.Built("stock-host-recipes", "stock-host-recipes"))
	b := newBed(t)
	b.limit = 10 * time.Minute
	b.kubectl(t, "", "patch", "clusters.quorate.io", "demo", "--type=json", "-p", allowMariaDB)
	for _, g := range b.guests {
		g.bootWithMariaDB(t)
	}
	first := b.guests[0]
	first.until(t, "true")
	first.sh(t, `systemctl start mariadb || { journalctl -n 40; false; }
		mariadb -e "CREATE DATABASE d; CREATE TABLE d.t (v text); INSERT d.t VALUES ('adopted');
		GRANT ALL ON d.* TO u IDENTIFIED BY 'p'"`)
	b.kubectl(t, "", "wait", "nodes.quorate.io", "--all", "--for=condition=Ready", "--timeout=5m")
	t.Log("MariaDB has data, and the cluster has formed.")

	page, err := os.ReadFile("../../../../docs/recipes/mariadb.md")
	beside.Must(t, err)
	inGuest := strings.NewReplacer("192.0.2.", "10.77.2.", "/dev/vg0/db", "/dev/disk/by-partlabel/quorate-files",
		"quorate create service", "/payload/cli create service --kubeconfig /payload/admin -n demo --timeout 5m")
	for _, step := range tutorial.Steps(string(page)) {
		if step.Section != "On a shared disk" {
			t.Log(first.sh(t, inGuest.Replace(step.Command)))
		}
	}
	const client = "mariadb --connect-timeout 20 -h 10.77.2.102 -u u -pp -N d -e "
	owner := b.mirrored(t, "db")
	owner.peer.sh(t, client+`"INSERT t VALUES ('committed')"`)
	owner.powerCut()
	t.Logf("%s has lost power.", owner.name)
	owner.peer.until(t, "sleep 3; grep '^/dev/drbd1 /var/lib/mysql ' /proc/mounts; "+client+"'SELECT 1'")
	if rows := owner.peer.sh(t, client+"'SELECT v FROM t ORDER BY v'"); rows != "adopted\ncommitted" {
		t.Errorf("the survivor has the rows %q", rows)
	}
}

func (g *guest) bootWithMariaDB(t *testing.T) {
	t.Helper()
	pack := exec.CommandContext(g.ctx, "sh", "-ec", packMariaDB, "sh",
		filepath.Join(g.bin, "stock-host-recipes"), g.file("-files"), g.file("-state.img"), g.file("-data.img"))
	pack.Stderr = os.Stderr
	beside.Must(t, pack.Run())
	// The witness's kubeconfig is the administrator's, with the address that guests can reach.
	admin, err := base64.StdEncoding.DecodeString(
		g.kubectl(t, "", "-n", "quorate-system", "get", "secret", "demo-witness", "-o", "jsonpath={.data.kubeconfig}"))
	beside.Must(t, err)
	beside.Must(t, os.WriteFile(g.file(".admin"), admin, 0o600))
	g.boot(t, machine.Spec{
		Script: fmt.Sprintf(bootScript, g.name, installMariaDB, g.number), UnderSystemd: true, MemoryMB: 1536,
		Files: map[string]string{
			"quorate-agent": filepath.Join(g.bin, "quorate-agent"), "kubeconfig": g.file(".kubeconfig"),
			"cli": filepath.Join(g.bin, "kubectl-quorate"), "admin": g.file(".admin"),
			"helper": filepath.Join(g.dir, "helper"),
		},
	})
}
