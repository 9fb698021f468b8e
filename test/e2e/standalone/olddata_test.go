package standalone

import (
	"testing"

	"github.com/quorate/quorate/test/internal/barehosts"
)

const (
	rollForward = "quorate control-plane roll-forward --yes --timeout 3m"
	acceptOld   = "quorate control-plane accept-old --yes --timeout 3m"
	newWorkload = "pgrep -xf '/bin/sleep 8888'"
)

// newOldDataPair gives node-b the only vote, so that it keeps its groups without node-a.
func newOldDataPair(t *testing.T, flags string) hostPair {
	p := newHostPair(t)
	p.b.Run(joinLineIn(p.a.Run(initLine + flags)))
	p.a.Run(systemKubectl + `patch qnode node-a --type merge -p '{"spec":{"votes":0}}'`)
	p.a.Eventually(systemKubectl + `get qnode node-b -o 'jsonpath={.status.agent.voters}' | grep -Fx '[2]'`)
	return p
}

// backUpThenChange copies a directory on node-a, and then creates a Secret and a workload. It returns the process id.
func (p hostPair) backUpThenChange(dir string) string {
	p.Helper()
	p.a.Run(`etcd=$(pgrep -x etcd); kill -STOP $etcd; cp -a "$1" /root/backup; kill -CONT $etcd; sync -f /root`, dir)
	p.b.Run(`quorate kubectl create secret generic newer --from-literal=a=b; echo "$1" | quorate kubectl apply -f -`, `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: web}
spec: {clusterName: quorate, preferredOwners: [node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: web}
spec: {groupName: web, type: GenericApplication, genericApplication: {command: [/bin/sleep, "8888"]}}`)
	p.awaitReady("web", "node-b")
	p.a.Eventually(`grep -q '"newer"' /var/lib/quorate/api-saved.json && quorate-agent backup | grep -q 8888`)
	p.b.Run("quorate control-plane save")
	return p.b.Run(newWorkload)
}

// restoreAfterPowerCut runs a script on node-a between a power cut and the start of its agent.
func (p hostPair) restoreAfterPowerCut(script string) {
	p.Helper()
	p.a.Run("systemctl disable quorate-agent; sync -f /etc")
	p.powerCycle("node-a")
	p.a.Run(script + "; systemctl enable --now quorate-agent")
}

func (p hostPair) awaitRefusal() {
	p.Helper()
	p.b.Eventually("{ timeout 20 quorate status 2>&1 || true; } | grep roll-forward")
	out, _ := p.b.Try("exec 2>&1; quorate status || quorate-agent status")
	p.Log(out)
	p.refuses(p.b, "quorate status", "accept-old")
	p.refuses(p.b, "quorate control-plane save", "older than")
	p.refuses(p.b, acceptOld, "not refusing")
}

func (p hostPair) rollForwardOn(host, pid string) {
	p.Helper()
	p.Host(host).Run(rollForward)
	p.awaitReady("control-plane", host)
	p.awaitReady("web", "node-b")
	p.b.Eventually("quorate kubectl get secret newer")
	if now := p.b.Run(newWorkload); now != pid {
		p.Errorf("the workload has restarted: process %s, then %s", pid, now)
	}
}

const restoreRoot = "rm -r " + dataRoot + "; cp -a /root/backup " + dataRoot

func TestHostOldData(t *testing.T) {
	p := newOldDataPair(t, "")
	pid := p.backUpThenChange(dataRoot)
	p.refuses(p.a, acceptOld, "not refusing")
	p.refuses(p.a, rollForward, "is running")

	t.Log("a restored directory is refused, and rolled forward")
	p.restoreAfterPowerCut(restoreRoot)
	p.awaitRefusal()
	p.rollForwardOn("node-a", pid)
	p.a.Run("quorate-agent kept list | grep 'was rebuilt'")

	t.Log("data from before that rebuild is refused too, and accepted")
	p.restoreAfterPowerCut(restoreRoot)
	p.awaitRefusal()
	p.b.Run(newWorkload)
	p.a.Run(acceptOld)
	p.b.Eventually("! " + newWorkload)
	p.a.Run("grep -q 8888 " + dataRoot + "/kept/*/0-newer-objects.json")
	// The API restarts once, because the rebuild has replaced its own Resource.
	p.b.Eventually(`quorate control-plane save; grep -q '"newer"' ` + dataRoot + "/kept/*/0-saved.json")

	t.Log("the accepted data starts again without a question")
	p.powerCycle("node-a")
	p.b.Eventually(writeToAPI)
}

// Only node-b knows the newer state.
func TestHostOldDataAndCopies(t *testing.T) {
	p := newOldDataPair(t, "")
	p.a.Run("systemctl stop quorate-save.timer") // so that its kubeconfig lacks node-b until after the power cut
	p.a.Run("mkdir /root/copies; cp -a /var/lib/quorate/api-saved.json /var/lib/quorate/journal* /root/copies")
	pid := p.backUpThenChange(dataRoot)
	p.restoreAfterPowerCut(restoreRoot + "; cp -a /root/copies/* /var/lib/quorate")
	p.awaitRefusal()
	p.rollForwardOn("node-b", pid)
}

func TestHostOldDataOnDisk(t *testing.T) {
	p := newOldDataPair(t, " --disk "+barehosts.LUN)
	const data = dataRoot + "/disk/data"
	pid := p.backUpThenChange(data)
	p.a.Run(`cp -a /root/backup $1.old; mv $1 $1.new; mv $1.old $1; kill -9 $(pgrep -x etcd)`, data)
	p.awaitRefusal()
	p.rollForwardOn("node-a", pid)
}
