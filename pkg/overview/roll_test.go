package overview

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestUnfinishedRollIsShown(t *testing.T) {
	o := &snapshot.Objects{Cluster: &v1alpha1.Cluster{}}
	if found := rollFindings(o); found != nil {
		t.Errorf("without a roll: %v", found)
	}
	o.Cluster.Annotations = map[string]string{RollAnnotation: "{}"}
	if found := rollFindings(o); len(found) != 1 || found[0].Reason != "RollUnfinished" {
		t.Errorf("with a roll: %v", found)
	}
}
