package standalone

import (
	"regexp"
	"testing"

	"github.com/quorate/quorate/test/internal/barehosts"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const (
	initLine = "quorate init --address " + barehosts.APIAddress
	dataRoot = "/var/lib/quorate-control-plane"
)

// hostPair is two bare hosts with the package.
type hostPair struct {
	*e2etest.Test
	a, b e2etest.Host
}

func newHostPair(t *testing.T) hostPair {
	c := e2etest.Bare(t, 2)
	c.Install("quorate", c.Hosts...)
	c.OnFailure(func(c *e2etest.Test) {
		for _, host := range c.Hosts {
			out, _ := c.Host(host).Try(`exec 2>&1; set +e; timeout 10 quorate status; quorate-agent status; cat /tmp/background.log
				grep -hE '^(time=|quorate:)' /run/quorate/logs/*server.log /run/quorate-control-plane/*.log | tail; true`)
			c.Logf("%s:\n%s", host, out)
		}
	})
	return hostPair{c, c.Host("node-a"), c.Host("node-b")}
}

func joinLineIn(output string) string {
	return regexp.MustCompile(`(?m)^\s*quorate join .*`).FindString(output)
}

func (p hostPair) refuses(h e2etest.Host, script, want string) {
	p.Helper()
	h.Refuses(script, want)
}

func (p hostPair) awaitReady(group, host string) {
	p.Helper()
	p.Host(host).Eventually(`timeout 10 quorate status >/tmp/ready 2>&1 || true
		grep -E "/$1 +Online +$2" /tmp/ready; ! grep 'the API is down' /tmp/ready`, group, host)
}

func (p hostPair) powerCycle(hosts ...string) {
	p.Helper()
	p.PowerCut(hosts...)
	p.PowerOn(hosts...)
	for _, host := range hosts {
		p.Host(host).Eventually("systemctl is-active multi-user.target")
	}
}

// cutWhen cuts the power during a command, as soon as a condition holds.
func (p hostPair) cutWhen(host, command, condition string) {
	p.Helper()
	p.Host(host).Run(`setsid $1 >/tmp/background.log 2>&1 &
		timeout 120 sh -c "until $2; do sleep 0.02; done"; kill -STOP $!`, command, condition)
	p.powerCycle(host)
}

func TestHostLifecycle(t *testing.T) {
	p := newHostPair(t)

	t.Log("bad input changes nothing")
	const files = "find /etc/quorate /etc/default /var/lib/quorate* -type f | sort | xargs cksum"
	before := p.a.Run(files)
	p.a.Run("printf data | dd of=/array/disk-2.img bs=1M seek=30 conv=notrunc,fsync")
	p.refuses(p.a, "quorate init --address 10.77.2.11", "in use by this host")
	p.refuses(p.a, "quorate init --address 10.77.2.12", "is in use by")
	p.refuses(p.a, initLine+" --name Prod.1", "--name")
	p.refuses(p.a, initLine+" --disk /array/disk-2.img", "has data at 30 MiB")
	p.refuses(p.a, initLine+" --disk /dev/missing", "/dev/missing")
	p.refuses(p.a, "setpriv --reuid 65534 "+initLine, "as root")
	p.refuses(p.a, `python3 -c "import socket,os; s=socket.create_server(('',6443)); exit(os.system('`+initLine+`')>0)"`, "port 6443/tcp is not free")
	p.refuses(p.a, "quorate leave --yes", "not in a standalone cluster")
	if after := p.a.Run(files); after != before {
		t.Fatalf("before:\n%s\nafter:\n%s", before, after)
	}

	t.Log("init and join complete after power cuts")
	const agentConfigured = "grep -q ^QUORATE_NODE /etc/default/quorate-agent"
	withDisk := initLine + " --disk " + barehosts.LUN
	p.cutWhen("node-a", withDisk, "test -e "+dataRoot+"/data/etcd/member")
	p.refuses(p.a, initLine+" --name other", "unfinished")
	for _, condition := range []string{
		agentConfigured,
		"test -e /run/quorate/logs/*server.log",
		"test -e " + dataRoot + "/data/disk.json",
		"test -e " + dataRoot + "/disk/copying",
		"test ! -e " + dataRoot + "/data",
	} {
		p.cutWhen("node-a", withDisk, condition)
	}
	join := joinLineIn(p.a.Run(withDisk))
	p.cutWhen("node-b", join, "test -e /etc/quorate/host.key")
	p.cutWhen("node-b", join, agentConfigured)
	p.b.Run(join)
	p.a.Run(withDisk + " | grep unchanged")
	p.b.Run(join + " | grep unchanged")
	p.refuses(p.a, initLine+" --name other", "already a member")
	p.refuses(p.b, join+" --node other", "already a member")

	t.Log("the API's host leaves, and joins again")
	p.refuses(p.a, "quorate leave", "--yes")
	p.refuses(p.a, "quorate reset --yes", "quorate leave")
	p.a.Run("quorate leave --yes --timeout 2m; test ! -e /etc/quorate/admin.conf; ! systemctl is-active quorate-save-changes")
	p.awaitReady("control-plane", "node-b")
	p.a.Run(joinLineIn(p.b.Run("quorate token")))
	p.a.Run("quorate leave --yes --timeout 2m")

	t.Log("reset keeps the data, and allows a new cluster")
	p.refuses(p.b, "quorate leave --yes", "last host")
	p.b.Run("quorate reset --yes --timeout 2m")
	p.refuses(p.b, withDisk, "has data (ext4)")
	p.b.Run(initLine + " --name second")
}

func TestHostRebuild(t *testing.T) {
	p := newHostPair(t)
	p.b.Run(joinLineIn(p.a.Run(initLine)))
	p.b.Run(`quorate kubectl create secret generic kept --from-literal=a=b; quorate control-plane save; echo "$1" | quorate kubectl apply -f -`, `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: work}
spec: {clusterName: quorate, preferredOwners: [node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: work}
spec: {groupName: work, type: GenericApplication, genericApplication: {command: [/bin/sleep, "9999"]}}`)
	p.awaitReady("work", "node-b")
	const rebuild, workload = "quorate control-plane rebuild --yes --timeout 2m", "pgrep -xf '/bin/sleep 9999'"
	p.refuses(p.b, rebuild, "nothing to rebuild")
	rebuildOn := func(host string) {
		pid := p.b.Eventually(workload)
		p.Host(host).Run(rebuild)
		p.awaitReady("control-plane", host)
		p.awaitReady("work", "node-b")
		p.b.Run("quorate kubectl get secret kept")
		if now := p.b.Run(workload); now != pid {
			t.Errorf("the workload has restarted: process %s, then %s", pid, now)
		}
	}

	t.Log("etcd's data is damaged, long after an interrupted rebuild")
	p.a.Run(`sed -i 's/"node":/"unfinished":"control-plane rebuild",&/' /etc/quorate/standalone.json`)
	p.a.Eventually("quorate-agent backup | grep -q 9999")
	p.a.Run("quorate control-plane save; shred -n1 -s1M " + dataRoot + "/data/etcd/member/wal/*.wal; kill -9 $(pgrep -x etcd)")
	p.a.Eventually("grep -q 'etcd failed' /run/quorate/logs/*server.log")
	t.Log(p.a.Eventually("quorate-agent status >/tmp/status; grep -q 'damaged, run .*rebuild' /tmp/status; cat /tmp/status"))
	p.b.Eventually("quorate status | grep 'quorate control-plane rebuild'")
	p.refuses(p.b, rebuild, "node-a has the API's data and is up")
	rebuildOn("node-a")
	p.a.Run("test -e " + dataRoot + "/kept/*/0-data/etcd/member/snap/db")

	t.Log("the API's host is lost before the timer has saved a new Secret")
	p.b.Run("systemctl stop quorate-save.timer; quorate kubectl create secret generic recent --from-literal=a=b")
	p.b.Eventually(`grep -q '"recent"' /var/lib/quorate/api-saved.json`)
	p.PowerCut("node-a")
	p.b.Eventually("! " + workload)
	p.refuses(p.b, "quorate control-plane start", "data is on node-a")
	p.refuses(p.b, rebuild, "no quorum")
	p.b.Run("quorate-agent quorum force --reason 'node-a is off'")
	rebuildOn("node-b")
	p.b.Run("quorate kubectl get secret recent")

	t.Log("it returns, and does not serve its old data")
	p.PowerOn("node-a")
	p.b.Eventually("quorate status | grep -E '^node-a +Up'")
	p.awaitReady("control-plane", "node-b")
	p.a.Eventually("! pgrep -x etcd")
}
