package standalone

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/internal/barehosts"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const rotateCA = "quorate certificates rotate-ca --yes"

// startWorkload runs nginx on a host, and returns a check that it has not restarted since.
func (p hostPair) startWorkload(host string) (unchanged func()) {
	p.Helper()
	h := p.Host(host)
	h.Run("quorate create service web --unit nginx --address 10.77.2.101 --hold 0s; quorate move web $1", host)
	before := h.Run("cat /run/nginx.pid")
	return func() {
		p.Helper()
		h.Run(`test "$(cat /run/nginx.pid)" = $1; curl -fsS -m 5 http://10.77.2.101`, before)
	}
}

func newPairWithArbiter(t *testing.T) hostPair {
	e2etest.Long(t)
	c := e2etest.TwoServers(t, "").Within(3 * time.Minute)
	return hostPair{c, c.Host("node-a"), c.Host("node-b")}
}

func TestUpkeepRotation(t *testing.T) {
	p := newPairWithArbiter(t)
	p.OnFailure(func(c *e2etest.Test) {
		c.Log(c.Host("node-a").Try("journalctl -u quorate-save -n 9; grep -h ^time= /run/quorate/logs/*server.log | tail"))
	})
	const withOld = "KUBECONFIG=/root/old quorate kubectl get qnode"
	const heartbeatKeys = "quorate get node-b -o jsonpath={.status.agent.heartbeatKeys[*]}"
	// interruptAt kills the command when it announces a step.
	const interruptAt = rotateCA + ` >/tmp/rotation 2>&1 &
		until grep -q ^$1 /tmp/rotation; do kill -0 $!; sleep 0.1; done; kill -9 $!`
	p.b.Run("quorate kubeconfig >/root/old; sync -f /root; " + withOld)
	oldKey := p.b.Run(heartbeatKeys)
	p.b.Refuses(rotateCA+" --cancel", "no rotation")
	p.b.Eventually("quorate status")

	t.Log("a host that is down prevents the start")
	p.PowerCut("node-b")
	p.a.Eventually("quorate get node-b | grep Down")
	p.a.Refuses(rotateCA, "nothing was changed: the rotation needs every host, and node-b is down")
	p.PowerOn("node-b")
	p.b.Eventually("quorate status")
	unchanged := p.startWorkload("node-b")
	agent := p.b.Run(agentPID)
	p.a.Run(`etcd=$(pgrep -x etcd); kill -STOP $etcd; cp -a $1 /root/backup; kill -CONT $etcd; sync -f /root`, dataRoot)

	t.Log("the API's host loses power while the new CA is in use, and the rotation is taken back")
	p.a.Run(interruptAt, "3/4")
	p.b.Eventually(withOld + " 2>&1 | grep 'unknown authority'")
	p.b.Eventually("cmp /etc/quorate/host.key /etc/quorate/rotations/*/new/host.key")
	p.powerCycle("node-a")
	p.b.Eventually("quorate status")
	p.b.Refuses("quorate token", "during a rotation")
	t.Log(p.b.Run(rotateCA + " --cancel"))
	p.b.Run(withOld)

	t.Log("another host continues an interrupted rotation")
	token := p.b.Run("quorate kubectl create serviceaccount robot >&2; quorate kubectl create token robot")
	const withToken = `curl -ksS -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $1" https://$2:6443/api | grep $3`
	p.b.Run(withToken, token, barehosts.APIAddress, "200")
	p.b.Run(interruptAt, "1/4")
	typeSection(p.Test, "credentials.md", "Rotate the CA")
	wantRevoked := func() {
		p.b.Refuses(withOld, "unknown authority")
		p.b.Refuses(withOld+" --insecure-skip-tls-verify", "must be logged in")
		p.b.Run(withToken, token, barehosts.APIAddress, "401")
		p.b.Run("quorate kubeconfig >/root/new; KUBECONFIG=/root/new quorate kubectl get qnode")
		p.b.Eventually("quorate status")
		unchanged()
	}
	wantRevoked()
	p.b.Eventually(heartbeatKeys+" | grep -v $1", oldKey)
	p.b.Run(`test "$(`+agentPID+`)" = $1`, agent)

	t.Log("data from before the rotation does not bring the old credentials back")
	p.restoreAfterPowerCut(restoreRoot)
	p.awaitRefusal()
	p.a.Run(rollForward)
	wantRevoked()
}

// The survivor's copies must be usable as soon as the rotation has ended.
func TestUpkeepRebuildAfterRotation(t *testing.T) {
	p := newPairWithArbiter(t)
	unchanged := p.startWorkload("node-b")
	p.a.Run(rotateCA)
	p.PowerCut("node-a")
	p.b.Eventually("quorate status | grep 'node-a .*Down'")
	t.Log(p.b.Run("quorate control-plane rebuild --yes --timeout 3m"))
	p.b.Run("quorate kubectl get qnode")
	unchanged()
	p.PowerOn("node-a")
}

func TestUpkeepHosts(t *testing.T) {
	p := newPairWithArbiter(t)
	unchanged := p.startWorkload("node-b")
	p.b.Refuses("quorate token --replace node-a", "not Down")
	p.b.Refuses("quorate token --replace node-x", "no node")
	p.a.Run("quorate kubectl delete qnode node-b --dry-run=server 2>&1 | grep 'revokes the kubeconfigs'")

	typeSection(p.Test, "standalone.md", "Change a host's address")
	p.a.Eventually("quorate-agent status | grep 'node-b on lan: Up'; grep 10.77.2.22 /etc/quorate/kubeconfig")
	p.b.Eventually("quorate status")
	unchanged()

	// The rebuild below restores the Secrets from this host's last save, and the arbiter's may be under a minute old.
	p.b.Run("quorate control-plane save")

	t.Log("the package is removed, installed again and purged")
	p.a.Run("apt-get remove -y quorate")
	p.Install("quorate", "node-a")
	p.b.Eventually("quorate status")
	p.a.Run("systemctl disable quorate-agent; sync -f /etc")
	p.powerCycle("node-a")
	p.a.Run(`apt-get purge -y quorate 2>&1 | grep Secrets; test "$(ls /etc/quorate)" = standalone.json`)
	p.Install("quorate", "node-a")
	p.a.Run("quorate reset --yes")
	p.b.Refuses("quorate token --replace node-a", "quorate control-plane rebuild")
	p.b.Refuses("quorate quorum force --gone node-a --yes", "a host answers at its address")
	p.b.Run("quorate control-plane rebuild --yes")

	typeSection(p.Test, "standalone.md", "Replace a dead host")
	p.b.Eventually("quorate status")
	unchanged()

	t.Log("join notices a firewall that blocks TCP in one direction")
	p.a.Run("quorate leave --yes")
	p.a.Run(`nft 'add table inet wall; add chain inet wall in { type filter hook input priority 0; }
		add rule inet wall in tcp dport 3343 drop'`)
	join := p.b.Run("sleep 2; quorate token")
	p.a.Refuses(join, "TCP to or from node-b is blocked")
	p.a.Run("nft delete table inet wall; " + join)
	unchanged()
}

// TestKubernetesUpgrade begins with the servers of the previous minor version, and upgrades one host at a time.
func TestKubernetesUpgrade(t *testing.T) {
	e2etest.Long(t)
	need.Test(t, need.Built("packages/previous/kube-apiserver", "previous-kubernetes"))
	// The control plane restarts when /usr/bin/quorate is replaced, as it is by a package.
	const installPrevious = `cp --remove-destination /opt/packages/previous/* /usr/lib/quorate
		cp /usr/bin/quorate /usr/bin/quorate.new; mv /usr/bin/quorate.new /usr/bin/quorate`
	const upgrade = "apt-get install -y --reinstall /opt/packages/quorate_*.deb"
	const installed = "/usr/lib/quorate/kube-apiserver --version | cut -d' ' -f2"
	const serves = `quorate kubectl get --raw /version | grep -F "$1"; quorate kubectl get secret kept`
	const moveAPI = "quorate move -n quorate-system control-plane $1 --yes"
	p := newHostPair(t)
	current := p.a.Run(installed)
	p.RunOnAll(installPrevious)
	previous := p.a.Run(installed)
	t.Logf("from Kubernetes %s to %s", previous, current)
	p.b.Run(joinLineIn(p.a.Run(initLine + " --disk " + barehosts.LUN)))
	unchanged := p.startWorkload("node-b")
	p.b.Run("quorate kubectl create secret generic kept --from-literal=a=b; "+serves, previous)

	p.a.Run(upgrade)
	p.b.Eventually(serves, current)
	p.a.Run(`grep -F "$1" $2/before-upgrade/settings.json`, previous, dataRoot)
	unchanged()

	t.Log("the host with the older version refuses the data, and the API returns")
	p.b.Eventually(moveAPI+" --wait=false", "node-b")
	t.Log(p.b.Eventually("grep -h 'was written by Kubernetes' /run/quorate/logs/*server.log"))
	p.Within(3*time.Minute).Host("node-b").Eventually(serves, current)

	p.b.Run(upgrade)
	p.Within(3*time.Minute).Host("node-b").Eventually(moveAPI, "node-b")
	p.awaitReady("control-plane", "node-b")
	p.b.Eventually(serves, current)
	unchanged()

	t.Log("status explains a downgrade of all hosts, and the newer package repairs it")
	p.RunOnAll(installPrevious)
	t.Log(p.b.Eventually("quorate status | grep 'was written by Kubernetes'"))
	p.RunOnAll(upgrade)
	p.Within(3*time.Minute).Host("node-b").Eventually(serves, current)
	unchanged()
}
