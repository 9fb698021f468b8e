package standalone

import (
	"testing"

	"github.com/quorate/quorate/test/internal/barehosts"
)

const (
	systemKubectl = "quorate kubectl -n quorate-system --request-timeout 10s "
	patchCluster  = systemKubectl + "patch qcl quorate --type merge -p "
	writeToAPI    = systemKubectl + "annotate --overwrite ns default written=$(date +%s%N)"
)

// rescue fills the state directory of node-a, the only host that is up, so that no group can start after its reboot.
func (p hostPair) rescue() {
	p.Helper()
	p.a.Run("fallocate -l $(df -B1 --output=avail /var/lib/quorate | tail -1) /var/lib/quorate/filler")
	p.powerCycle("node-a")
	p.a.Eventually("quorate-agent quorum status -o json | grep keepingFor")
	p.a.Run("setsid quorate control-plane start >/tmp/background.log 2>&1 &")
	p.a.Eventually("quorate backup - >/dev/null; quorate status | grep StateDiskFull")
	p.a.Run(systemKubectl + "--server https://127.0.0.1:6443 create configmap rescued; rm /var/lib/quorate/filler")
	p.a.Eventually("grep 'has taken over' /tmp/background.log")
	p.awaitReady("control-plane", "node-a")
	p.a.Run(systemKubectl + "get configmap rescued")
}

func TestHostLockoutPinned(t *testing.T) {
	p := newHostPair(t)
	p.b.Run(joinLineIn(p.a.Run(initLine)))
	p.b.Run("quorate status | grep ControlPlanePinned")

	t.Log("changes that would stop the API are refused")
	const protected, needed = "runs the API server", "cannot start without"
	for change, want := range map[string]string{
		`patch qcl quorate --type merge -p '{"spec":{"autonomy":"Disabled"}}'`:                                       "must stay Enabled",
		`patch qcl quorate --type merge -p '{"spec":{"allowedResourceTypes":null}}'`:                                 "needs the entry",
		`patch qcl quorate --type json -p '[{"op":"remove","path":"/spec/networks/0"}]'`:                             "needs the client network",
		`patch rg control-plane --type merge -p '{"spec":{"desiredState":"Offline"}}'`:                               protected,
		`patch res control-plane-server --type merge -p '{"spec":{"genericApplication":{"command":["/bin/true"]}}}'`: protected,

		"label rg control-plane quorate.io/control-plane-": protected,
		"delete rg control-plane":                          protected,
		"delete res --all":                                 protected,
		"delete qcl quorate":                               needed,
		"delete qq quorate":                                needed,
		"delete ns quorate-system":                         needed,
		"delete crd resources.quorate.io":                  needed,
		"delete qnode node-a":                              "data is on this node",
		"create deployment web --image nginx":              "could not find the requested resource",
	} {
		p.refuses(p.b, systemKubectl+change+" --dry-run=server", want)
	}
	p.refuses(p.a, "quorate leave --yes", "data is on this node")
	p.refuses(p.b, "quorate control-plane store --disk "+barehosts.LUN, "run this command there")

	t.Log("spec.access is a separate group")
	p.a.Run(patchCluster + `'{"spec":{"access":{"network":"lan","address":"10.77.2.102/24"}}}'`)
	p.a.Eventually("quorate status | grep -E 'core-quorate +Online'")
	p.a.Run(patchCluster + `'{"spec":{"access":null}}'`)

	t.Log("it is retried past the restart threshold, and cannot be taken offline meanwhile")
	p.a.Run("mv /usr/lib/quorate/etcd /usr/lib/quorate/away; kill -9 $(pgrep -x etcd)")
	p.a.Eventually("test $(grep -c 'etcd failed' /run/quorate/logs/*server.log) -gt 4")
	p.b.Eventually(`grep -q '"journal":' /run/quorate/status.json`) // five restarts can end before the agents miss the API
	p.refuses(p.b, "quorate-agent offline rg/control-plane", "cannot be taken offline")
	p.a.Run("mv /usr/lib/quorate/away /usr/lib/quorate/etcd")
	p.awaitReady("control-plane", "node-a")

	t.Log("the hosts keep the API without the client network")
	p.Must(p.CableOut(p.Ctx, "node-a", "lan", true))
	p.b.Eventually("quorate backup - >/dev/null; quorate status | grep NetworkLost")
	p.Must(p.CableOut(p.Ctx, "node-a", "lan", false))
	p.awaitReady("control-plane", "node-a")

	t.Log("it starts on a drained host, in maintenance, with its roles deleted")
	p.a.Run(systemKubectl + `patch qnode node-a --type merge -p '{"spec":{"availability":"Drained","forceDrain":true}}'`)
	p.a.Run(patchCluster + `'{"spec":{"maintenance":true}}'`)
	p.a.Eventually(`quorate-agent backup | grep '"maintenance": true'`)
	p.a.Run(systemKubectl + "delete clusterrolebinding quorate-agent quorate-manager")
	p.powerCycle("node-a")
	p.a.Eventually(patchCluster + `'{"spec":{"maintenance":false}}'`)
	p.awaitReady("control-plane", "node-a")

	t.Log("etcd reclaims its history when it exceeds its quota")
	p.a.Run("head -c 1000000 /dev/urandom >/tmp/large; " + systemKubectl + "create secret generic large --from-file /tmp/large")
	p.refuses(p.a, systemKubectl+`proxy --unix-socket /tmp/api >/dev/null 2>&1 & trap "kill $!" EXIT
		timeout 20 sh -c 'until test -e /tmp/api; do sleep 0.1; done'
		for i in $(seq 600); do
			curl -s --fail-with-body -o /tmp/reply --unix-socket /tmp/api -X PATCH -H 'Content-Type: application/merge-patch+json' \
				-d '{"metadata":{"labels":{"n":"'$i'"}}}' localhost/api/v1/namespaces/quorate-system/secrets/large || { cat /tmp/reply; exit 1; }
		done`, "database space exceeded")
	p.a.Eventually(writeToAPI)

	t.Log("a host command starts it when the agent cannot")
	p.PowerCut("node-b")
	p.rescue()
}

func TestHostLockoutOnDisk(t *testing.T) {
	p := newHostPair(t)
	p.b.Run(joinLineIn(p.a.Run(initLine + " --disk " + barehosts.LUN)))
	p.refuses(p.b, "quorate control-plane start", "already running")

	t.Log("it leaves a host whose client cable is pulled, and that host still reaches it")
	p.a.Run("quorate control-plane save")
	p.Must(p.CableOut(p.Ctx, "node-a", "lan", true))
	p.awaitReady("control-plane", "node-b")
	p.a.Eventually(`ss -Htnp state established '( dport = 6443 )' | grep -E '10.77.[13].12:6443.*quorate-agent'`)
	p.Must(p.CableOut(p.Ctx, "node-a", "lan", false))

	t.Log("it returns after its disk was full")
	p.b.Run("fallocate -l 1G " + dataRoot + "/disk/filler || true; kill -9 $(pgrep -x etcd)")
	p.b.Eventually("grep -q 'no space left' /run/quorate/logs/*server.log")
	p.b.Run("rm " + dataRoot + "/disk/filler")
	p.b.Eventually(writeToAPI)

	t.Log("it starts from cold with the mesh blocked")
	p.b.Run(`mkdir -p /etc/systemd/system/quorate-agent.service.d; echo "$1" >/etc/block.nft
		printf '[Service]\nExecStartPre=nft -f /etc/block.nft\n' >/etc/systemd/system/quorate-agent.service.d/block.conf`,
		"table inet block { chain in { type filter hook input priority 0; tcp dport 3343 drop; tcp sport 3343 drop; }; }")
	p.powerCycle("node-b", "node-a")
	p.b.Eventually("systemctl is-active quorate-agent")
	p.a.Eventually(writeToAPI)

	t.Log("a host command starts it with quorum and the reservation alone")
	p.PowerCut("node-b")
	p.awaitReady("control-plane", "node-a")
	p.rescue()
}
