package recover

import (
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
)

// Deleting the CRDs deletes every object, so the groups may stop. They return with their data. A group that another test had deleted in
// the minute before would return too, so this test comes first.
func TestRecoverFromDeletedCRDs(t *testing.T) {
	o := newOperator(bed.BeginUnaudited(t, losesEtcd))
	o.awaitCopy("ssh node-b quorate-agent backup")
	before := o.Visited(beside.Shop)
	const crds = `-f "$SAMPLES"/../../crd/bases`
	o.run(0, "kubectl delete --timeout 90s "+crds)
	o.run(0, "kubectl create "+crds+" && kubectl wait --for condition=Established "+crds)
	for _, host := range bed.Hosts {
		o.Must(bed.StopProcess(o.Ctx, host, "manager"))
		o.Must(bed.StartProcess(o.Ctx, host, "manager"))
	}
	o.run(0, "ssh node-b quorate-agent backup --previous | kubectl quorate restore --timeout 90s -", "has its identity back")
	if after := o.Served(beside.Shop, ""); after.Count <= before.Count {
		t.Errorf("the counter went from %d to %d", before.Count, after.Count)
	}
	o.Served(beside.News, "")
	o.retry("kubectl quorate status")
}

// The hosts have a journal when the new API server arrives: a failover, a command on a host and a cold start.
func TestRecoverAfterDecisions(t *testing.T) {
	o := newOperator(bed.BeginUnaudited(t, losesEtcd))
	o.Forgive()
	o.awaitCopy("ssh node-b quorate-agent backup")
	o.Must(bed.StopAPI(o.Ctx))
	o.PowerCut("node-a")
	o.retry("ssh node-b ip -o addr | grep 10.77.2.101/")
	o.PowerOn("node-a")
	o.retry("ssh node-b quorate-agent move rg/shop node-a -n demo")
	o.PowerCut(bed.Hosts...)
	o.PowerOn(bed.Hosts...)
	undisturbed := o.watch()
	o.replaceStoppedAPI(bed.Hosts...)
	o.run(0, "kubectl quorate recover --host node-b", "has its identity back")
	o.AwaitJournal(false, bed.Hosts...)
	undisturbed()
}

func TestRecoverWithHostDown(t *testing.T) {
	o := newOperator(bed.BeginUnaudited(t, losesEtcd))
	o.Forgive()
	o.awaitCopy("ssh node-b quorate-agent backup")
	o.Must(bed.StopAPI(o.Ctx))
	o.PowerCut("node-a")
	before := o.Visited(beside.Shop)
	o.replaceStoppedAPI("node-b")
	o.run(0, "kubectl quorate recover --host node-b --force --timeout 15s", "has its identity back")
	o.AwaitJournal(false, "node-b")
	o.AwaitOnline("shop", "node-b")
	o.WantSameProcess(before, o.Visited(beside.Shop))
	o.Rejoin("node-a")
	o.retry("kubectl quorate status")
}

func TestServerSideApplyAfterRecovery(t *testing.T) {
	o := newOperator(bed.BeginUnaudited(t, losesEtcd))
	apply := func(fields string) {
		o.Helper()
		o.run(0, `printf '%s\n' --- '{apiVersion: quorate.io/v1alpha1, kind: ResourceGroup, metadata: {name: applied, namespace: demo}, spec: {clusterName: demo, `+
			fields+`}}' | kubectl apply --server-side --field-manager gitops -f -`)
	}
	apply("preferredOwners: [node-a], antiAffinityClasses: [removed]")
	o.retry("ssh node-b quorate-agent backup | grep gitops")
	o.awaitCopy("ssh node-b quorate-agent backup")
	o.loseEtcd()
	o.run(0, "kubectl quorate recover --host node-b", "has its identity back")
	apply("preferredOwners: [node-b]")
	if classes := o.Group("applied").Spec.AntiAffinityClasses; len(classes) > 0 {
		t.Errorf("the removed field has stayed: %v", classes)
	}
	o.run(0, "kubectl delete rg applied -n demo")
}

// replaceStoppedAPI brings the API server back empty. The lab wipes only a running one, so no manager may record the journal meanwhile.
func (o *operator) replaceStoppedAPI(hosts ...string) {
	for _, host := range hosts {
		o.Must(bed.StopProcess(o.Ctx, host, "manager"))
	}
	o.Must(bed.StartAPI(o.Ctx))
	o.Must(bed.WipeAPI(o.Ctx))
	for _, host := range hosts {
		o.Must(bed.StartProcess(o.Ctx, host, "manager"))
	}
	o.wantEmpty()
}
