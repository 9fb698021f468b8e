package backup

import (
	"reflect"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/snapshot"
)

// inherited says for each field of a Resource's status whether it must survive a restore or a rename.
var inherited = map[string]bool{
	"OriginalUID": true, "GroupName": true, "Epoch": true, "Provisioned": true, "Checkpoint": true,

	// The agents report these again.
	"ObservedGeneration": false, "State": false, "Node": false, "Reason": false, "Message": false, "Restarts": false,
	"LastTransitionTime": false, "OnlineSince": false, "Migration": false, "Members": false,
	// The manager computes these again.
	"Instances": false, "Conditions": false, "Accepted": false,
	// An operator's consent must not take effect a second time.
	"ForeignReservation": false,
}

func TestEveryStatusFieldHasADecision(t *testing.T) {
	old := &v1alpha1.Resource{Status: *frozen.Filled[v1alpha1.ResourceStatus]()}

	renamed := &v1alpha1.Resource{}
	Inherit(renamed, old)

	restored := &v1alpha1.Resource{}
	IdentifyResource(restored, resourceOf(old))

	for name, heir := range map[string]*v1alpha1.Resource{"rename": renamed, "restore": restored} {
		status := reflect.ValueOf(heir.Status)
		for i := range status.NumField() {
			field := status.Type().Field(i).Name
			want, decided := inherited[field]
			if !decided {
				t.Fatalf("status.%s is new: decide whether Inherit must carry it, and list it here", field)
			}
			if got := !status.Field(i).IsZero(); got != want {
				t.Errorf("a %s carries status.%s: %t, want %t", name, field, got, want)
			}
		}
	}
}

func TestInheritNeverGoesBack(t *testing.T) {
	newer := v1alpha1.ResourceStatus{Epoch: 9, Provisioned: true, Checkpoint: &v1alpha1.CheckpointStatus{Version: "9.1"}}
	next := &v1alpha1.Resource{Status: *newer.DeepCopy()}
	old := &v1alpha1.Resource{}
	old.Status.Epoch = 3
	old.Status.Checkpoint = &v1alpha1.CheckpointStatus{Version: "3.7"}

	Inherit(next, old)

	if !reflect.DeepEqual(next.Status, newer) {
		t.Errorf("got %+v", next.Status)
	}
}

func TestNewClusterExpectsOnlyAMachinesCheckpoint(t *testing.T) {
	for _, machine := range []*v1alpha1.VirtualMachine{nil, {}} {
		r := &v1alpha1.Resource{}
		r.Spec.VirtualMachine = machine
		r.Status.Provisioned = true
		r.Status.Checkpoint = &v1alpha1.CheckpointStatus{Version: "3.7"}
		objects := &snapshot.Objects{Cluster: &v1alpha1.Cluster{}, Resources: []*v1alpha1.Resource{r}}

		got := ForNewCluster(New(objects, "a test", time.Time{}).Resources[0]).Status

		if !got.Provisioned || hasSave(&got) != (machine != nil) {
			t.Errorf("machine %v: got %+v", machine, got)
		}
	}
}
