package migration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	handOver = "Hand the group over"
	// chooseWWW is the reader's "Choose a group" for the second group, whose link was deleted with the first.
	chooseWWW = `choose name=www groups=www resources='www-ip www-nginx' units= disks= constraints=www-prefers-a links=`
	// pacemakerSettled waits until all hosts are online in Pacemaker, and it has nothing left to do.
	pacemakerSettled = `eventually 'ssh node-a crm_mon -1 | grep -F "Online: [ node-a node-b node-c ]"' && ssh node-a crm_resource --wait`
	quorateSettled   = `eventually '[ "$(kubectl get nodes.quorate.io -o jsonpath="{.items[*].status.state}")" = "Up Up Up" ]'`
	shopPlaceable    = `eventually 'kubectl quorate online shop --dry-run'`
)

type scene struct {
	*reader
	*watcher
}

func TestMigration(t *testing.T) {
	e2etest.Long(t)
	l, r := start(t)
	s := scene{r, watch(t, l)}
	for _, phase := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"Pacemaker runs both groups", s.startPacemaker},
		{"installing Quorate disturbs nothing", s.install},
		{"a group that Quorate cannot place is not stopped", s.unplaceable},
		{"an unmanaged group is not handed over", s.unmanaged},
		{"hand shop over", s.handShopOver},
		{"repeating the handover destroys nothing", s.repeat},
		{"Quorate refuses an address that Pacemaker serves", s.onlineTooEarly},
		{"a host with a group of each product fails", s.sharedHostFails},
		{"go back", s.goBack},
		{"Quorate refuses a disk with the keys of fence_scsi", s.foreignKeys},
		{"hand both over", s.handBothOver},
		{"control: a double run is detected", s.doubleRun},
		{"Pacemaker's probe stops what Quorate runs", s.probe},
		{"remove Pacemaker", s.removePacemaker},
		{"failover under Quorate", s.failover},
	} {
		if !t.Run(phase.name, phase.run) {
			return
		}
	}
	r.requireAllTyped(t)
}

func (s scene) startPacemaker(t *testing.T) {
	s.run(t, `ssh node-a mkfs.ext4 -q /array/disk-1.img`)
	s.run(t, `for host in node-a node-b node-c; do
		tar -C "$ROOT/test/e2e/migration/testdata" -c . | ssh $host 'cd $(mktemp -d) && tar -x && sh host.sh'
	done`)
	// Pacemaker would fence a host whose corosync has not started yet.
	s.run(t, `for host in node-a node-b node-c; do ssh $host systemctl start --no-block pacemaker; done`)
	s.run(t, pacemakerSettled)
	s.served(t, shop, pacemaker)
	s.served(t, www, pacemaker)
}

// review resolves the report's Todo for shop-disk. The lab's disks are files, which only a LoopbackDisk can reserve.
const review = `sed -i manifests.yaml -e 's/^    - OCF$/&\n    - LoopbackDisk/' \
	-e 's|^  - name: imported$|&\n    devices: [/array/disk-1.img]\n    mountRoots: [/srv]|' \
	-e '/description: ocf:heartbeat:Filesystem/,/type: OCF/c\  groupName: shop\n  type: LoopbackDisk\n'\
'  loopbackDisk: {file: /array/disk-1.img, fsType: ext4, mountPath: /srv/shop}'`

// controlPlane stands for the steps of docs/install.md that the guide refers to.
const controlPlane = `for host in $hosts; do
	ssh $host cat /opt/quorate/etc/agent.kubeconfig >$host.kubeconfig
	ssh $host systemctl enable --now manager
done`

func (s scene) install(t *testing.T) {
	s.bothUndisturbed(t, func() {
		keys := s.run(t, "keys")
		s.follow(t, "Import the configuration")
		s.run(t, review)
		s.follow(t, "Review the manifests")
		s.run(t, controlPlane)
		s.follow(t, "Install Quorate")
		s.run(t, `kubectl wait resourcegroups.quorate.io shop www --for=jsonpath='{.status.state}'=Offline --timeout=1m`)
		// An agent cleans up after its predecessor, and a deletion stops resources. Neither may touch Pacemaker's.
		s.run(t, `ssh node-a systemctl restart quorate-agent && `+quorateSettled)
		s.run(t, `kubectl quorate delete rg/shop --cascade --yes && kubectl apply -f manifests.yaml`)
		s.run(t, shopPlaceable)
		s.sameKeys(t, keys)
	})
}

func (s scene) bothUndisturbed(t *testing.T, action func()) {
	t.Helper()
	s.undisturbed(t, shop, func() { s.undisturbed(t, www, action) })
}

func (s scene) sameKeys(t *testing.T, want string) {
	t.Helper()
	if got := s.run(t, "keys"); got != want {
		t.Fatalf("the disk's reservation changed from %s to %s", want, got)
	}
}

// unplaceable begins with www, which depends on a group that is still Offline.
func (s scene) unplaceable(t *testing.T) {
	s.bothUndisturbed(t, func() {
		s.run(t, chooseWWW)
		if out, code := s.try(t, s.section(t, handOver)[0].Command); code != 3 {
			t.Fatalf("exit code %d, want 3 from the dry run:\n%s", code, out)
		}
	})
}

// unmanaged follows the guide for a group that ignores target-role, and then restores the CIB.
func (s scene) unmanaged(t *testing.T) {
	s.bothUndisturbed(t, func() {
		s.follow(t, "Choose a group")
		s.run(t, `ssh node-a crm_resource --resource shop --meta --set-parameter is-managed --parameter-value false`)
		s.refused(t, handOver)
		s.run(t, `ssh node-a cibadmin --replace --scope configuration --xml-pipe <cib.xml && ssh node-a crm_resource --wait`)
	})
}

func (s scene) handShopOver(t *testing.T) {
	s.undisturbed(t, www, func() {
		s.follow(t, "Choose a group", handOver)
		s.served(t, shop, quorate)
		s.run(t, `everywhere 1 'test -e /run/systemd/system/shop.service.d/50-pacemaker.conf'`)
		s.undisturbed(t, shop, func() { s.run(t, `ssh node-a 'crm_resource --refresh && crm_resource --wait'`) })
	})
}

// repeat types the handover again while Quorate runs shop, as a reader would who forgot to choose the next group.
func (s scene) repeat(t *testing.T) {
	const saved = "cat shop.xml shop-prefers-a.xml shop-then-www.xml"
	s.bothUndisturbed(t, func() {
		files, keys := s.run(t, saved), s.run(t, "keys")
		for _, step := range s.section(t, handOver) {
			if out, code := s.try(t, step.Command); code == 0 {
				t.Fatalf("%s:%d succeeded for a group that is not in the CIB:\n%s", guide, step.Line, out)
			}
		}
		if out, code := s.try(t, "clear_keys $disks"); code == 0 || !strings.Contains(out, "STOP:") {
			t.Fatalf("clear_keys did not refuse a mounted disk: exit code %d\n%s", code, out)
		}
		if got := s.run(t, saved); got != files {
			t.Fatalf("the saved files changed from %s to %s", files, got)
		}
		s.sameKeys(t, keys)
	})
}

// mistakenOnline brings a group online that Pacemaker still runs, and takes it offline when Quorate has given the expected reason.
func (s scene) mistakenOnline(t *testing.T, g group, resource, reason string) {
	t.Helper()
	s.bothUndisturbed(t, func() {
		s.run(t, "kubectl quorate online "+g.name+" --yes --wait=false")
		s.run(t, `eventually 'kubectl get resources.quorate.io/`+resource+` resourcegroups.quorate.io/`+g.name+` -o yaml | grep -E "`+reason+`"'`)
		s.run(t, "kubectl quorate offline "+g.name+" --yes")
	})
}

func (s scene) onlineTooEarly(t *testing.T) {
	s.mistakenOnline(t, www, "www-ip", "AddressInUse|already on this host")
}

// sharedHostFails leaves it to the products' fencing to power the host on again.
func (s scene) sharedHostFails(t *testing.T) {
	host := s.served(t, shop, quorate)
	if other := s.served(t, www, pacemaker); other != host {
		t.Fatalf("shop runs on %s and www on %s, but both prefer node-a", host, other)
	}
	_, err := s.lab.Kill(t.Context(), host)
	beside.Must(t, err)
	s.served(t, shop, quorate, host)
	s.served(t, www, pacemaker, host)
	s.run(t, pacemakerSettled+" && "+quorateSettled)
}

func (s scene) goBack(t *testing.T) {
	s.undisturbed(t, www, func() {
		holder := s.served(t, shop, quorate)
		s.follow(t, "Choose a group", "Go back")
		if host := s.served(t, shop, pacemaker); host == holder {
			t.Fatalf("shop stayed on %s, which could write even if the disk were still reserved", host)
		}
	})
	s.run(t, `everywhere 1 'test -e /run/systemd/system/shop.service.d/zz-quorate.conf'`)
	s.run(t, `[ "$(ssh node-a cibadmin --query --scope constraints | grep -c '<rsc_')" = 3 ]`)
}

// foreignKeys registers each host and reserves the disk for all registrants, as fence_scsi does. The next handover clears that.
func (s scene) foreignKeys(t *testing.T) {
	s.run(t, `for host in $hosts; do ssh $host sg_persist --out --register-ignore --param-sark=5c51000${host#node-} $disks; done`)
	s.run(t, `ssh node-a sg_persist --out --reserve --param-rk=5c51000a --prout-type=5 $disks`)
	keys := s.run(t, "keys")
	s.mistakenOnline(t, shop, "shop-disk", "5c51000a")
	s.run(t, shopPlaceable)
	s.sameKeys(t, keys)
}

func (s scene) handBothOver(t *testing.T) {
	s.handShopOver(t)
	s.undisturbed(t, shop, func() {
		s.run(t, chooseWWW)
		s.follow(t, handOver)
		s.served(t, www, quorate)
	})
	s.judge(t, shop, pacemaker, quorate, pacemaker, quorate)
	s.judge(t, www, pacemaker, quorate)
}

// doubleRun has Pacemaker start www on a second host, by forbidding its probe on Quorate's. It also mounts shop's disk twice.
func (s scene) doubleRun(t *testing.T) {
	// In maintenance, the agents only report the second copies. Otherwise they would stop them.
	const maintenance = `kubectl patch clusters.quorate.io prod --type merge -p '{"spec": {"maintenance": %t}}'`
	s.run(t, fmt.Sprintf(maintenance, true))
	s.forget()
	s.run(t, `ssh node-a cibadmin --modify --scope configuration --xml-pipe <<EOF
<configuration><resources>$(sed s/Stopped/Started/ www.xml)</resources><constraints>
<rsc_location id="no-probe" rsc="www" node="`+s.served(t, www, quorate)+`" score="-INFINITY" resource-discovery="never"/>
</constraints></configuration>
EOF`)
	s.awaitEvidence(t, www, "is answered by the second server", func(e evidence) bool {
		return slices.ContainsFunc(e.answers, func(a answer) bool { return a.Host != e.answers[0].Host })
	})
	s.run(t, `ssh node-a 'crm_resource --resource www --meta --set-parameter target-role --parameter-value Stopped && crm_resource --wait'`)
	s.run(t, `ssh `+lab.Client+` ip neighbour flush all`)
	s.served(t, www, quorate)
	s.requireViolations(t, www, "both products", "replaced server answers", "second address", "second process", "two hosts")

	owner := s.served(t, shop, quorate)
	other := hosts[(slices.Index(hosts, owner)+1)%len(hosts)]
	s.run(t, "ssh "+other+" mount -o loop,ro,noload /array/disk-1.img /srv/shop")
	s.awaitEvidence(t, shop, "has a second mount", func(e evidence) bool { return len(e.current()) > shop.parts })
	s.run(t, "ssh "+other+" umount /srv/shop")
	s.served(t, shop, quorate)
	s.requireViolations(t, shop, "both products", "second mount", "two hosts")
	s.run(t, fmt.Sprintf(maintenance, false))
	s.forget()
}

func (s scene) requireViolations(t *testing.T, g group, want ...string) {
	t.Helper()
	if got := kindsOf(s.of(g).violations()); !slices.Equal(got, want) {
		t.Fatalf("%s: found %s; want %s", g.name, strings.Join(got, ", "), strings.Join(want, ", "))
	}
}

// probe shows why the guide deletes a group from the CIB: www is there with target-role=Stopped, and may be probed again.
func (s scene) probe(t *testing.T) {
	running := s.of(www).current()
	process := running[slices.IndexFunc(running, func(p part) bool { return p.kind == "process" })]
	s.run(t, `ssh node-a "cibadmin --delete --xml-text '<rsc_location id=\"no-probe\"/>' && crm_resource --wait"`)
	s.awaitEvidence(t, www, "loses its process", func(e evidence) bool { return !slices.Contains(e.current(), process) })
	s.run(t, `ssh node-a cibadmin --delete --xml-pipe <www.xml && ssh node-a crm_resource --wait`)
	s.served(t, www, quorate)
}

// installPAF installs an empty package with the name of PAF's, and its dependency on Pacemaker.
const installPAF = `ssh node-c 'cd $(mktemp -d) && install -d -m 755 paf paf/DEBIAN && cat >paf/DEBIAN/control &&
	dpkg-deb --build paf && dpkg --install paf.deb' <<EOF
Package: resource-agents-paf
Version: 1
Architecture: all
Maintainer: Quorate
Depends: pacemaker, corosync
Description: stand-in
EOF`

func (s scene) removePacemaker(t *testing.T) {
	s.bothUndisturbed(t, func() {
		s.run(t, installPAF)
		s.refused(t, "Remove Pacemaker")
		s.run(t, `everywhere 0 'test -e /usr/sbin/pacemakerd' && ssh node-c dpkg --purge resource-agents-paf`)
		s.follow(t, "Remove Pacemaker")
	})
	s.run(t, `everywhere 1 'pgrep "corosync|pacemaker" || test -e /usr/sbin/pacemakerd || test -e /usr/sbin/crm_resource'`)
}

// failover cuts the power of each group's host. The OCF agent has to start www on a host without Pacemaker.
func (s scene) failover(t *testing.T) {
	host := s.served(t, www, quorate)
	if s.served(t, shop, quorate) != host {
		s.run(t, "kubectl quorate move shop "+host+" --yes")
	}
	_, err := s.lab.Kill(t.Context(), host)
	beside.Must(t, err)
	for _, g := range groups {
		s.served(t, g, quorate, host)
		s.judge(t, g, quorate)
	}
}
