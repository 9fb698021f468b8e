package audit

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/reservation"
)

func TestSharedWriters(t *testing.T) {
	id, _ := reservation.WriterClusterID(clusterID, "demo", "web-app")
	number, _ := reservation.ClusterNumber(id)
	first, _ := reservation.NewKey(number, 1, 900)
	second, _ := reservation.NewKey(number, 2, 800)
	lost, _ := reservation.NewKey(number, 9, 700)
	for name, damage := range map[string]func(*reservation.Status){
		"unreserved":  func(st *reservation.Status) { st.Holder, st.Type = 0, 0 },
		"lost node":   func(st *reservation.Status) { st.Keys = append(st.Keys, lost) },
		"foreign key": func(st *reservation.Status) { st.Keys = append(st.Keys, key(t, 1, 1)) },
	} {
		w := newWorld(t)
		w.balance("a", "b", "c")
		spec := &w.of("web")[0].Spec
		spec.Type = v1alpha1.TypePhysicalDisk
		spec.ResourceParameters = v1alpha1.ResourceParameters{PhysicalDisk: &v1alpha1.PhysicalDisk{Device: "/dev/raw", SharedWriters: true}}
		w.disks["/dev/raw"] = &reservation.Status{Keys: []reservation.Key{first, second}, Holder: first, Type: reservation.WriteExclusiveRegistrantsOnly}
		w.pass(time.Minute)
		w.nothing("two writers")
		damage(w.disks["/dev/raw"])
		w.pass(time.Minute)
		if len(w.found) != 1 || w.found[0].Invariant != "S13" {
			t.Errorf("%s: found %+v", name, w.found)
		}
	}
}
