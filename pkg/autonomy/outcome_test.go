package autonomy

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// When the API server dies with a group's owner, the failover can end before the probes have timed out.
func TestOutcomeIsRecordedWhenTheAPIProvesDead(t *testing.T) {
	w := unmanaged(t)
	w.install(9, 1, 2)
	w.pass(time.Second)
	a := w.assignment(1)
	running := v1alpha1.AgentGroup{UID: "u", Epoch: a.Epoch, Generation: 1}
	online := v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Node: a.Node, Epoch: a.Epoch}
	w.machines[model.NodeID(a.NodeID)].Report(&Report{
		Serial:    w.serial + 1,
		Agent:     &v1alpha1.AgentStatus{NodeID: a.NodeID, Generation: 1, Groups: []v1alpha1.AgentGroup{running}},
		Resources: []ResourceReport{{UID: "r", Status: online}},
	})
	stateWithoutNewReports := func() v1alpha1.GroupState {
		for range 20 {
			w.now += resend
			w.observe()
			w.carry()
		}
		return w.machines[1].Objects().Groups[0].Status.State
	}
	if stateWithoutNewReports() == v1alpha1.GroupOnline {
		t.Fatal("the session recorded the outcome although the API server was reachable")
	}
	w.reach(false)
	if state := stateWithoutNewReports(); state != v1alpha1.GroupOnline {
		t.Errorf("the journal has the group as %s", state)
	}
}
