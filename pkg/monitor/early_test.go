package monitor

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// earlyAddress runs started as its early start.
type earlyAddress struct {
	fakeAddress
	started func(*resourcetype.Instance)
}

func (e earlyAddress) StartEarly(inst *resourcetype.Instance) { e.started(inst) }

func TestEarlyStartIsRecordedFirst(t *testing.T) {
	for _, takenOver := range []bool{true, false} {
		b := newBed(t)
		calls := 0
		b.types.Register("Early", earlyAddress{fakeAddress{fakeType{b.host}}, func(inst *resourcetype.Instance) {
			calls++
			if err := inst.Save(fakeData{Started: "early"}); err != nil {
				t.Error(err)
			}

			records, _ := b.store.Resources()
			if !slices.ContainsFunc(records, func(r *runstate.Resource) bool {
				return r.Resource == inst.Resource && r.Live() && r.Epoch == 3 && string(r.Data) == `{"Started":"early"}`
			}) {
				t.Error("the guardian would not find the resource that is about to start")
			}
		}})

		d := desired(3, true)
		d.Resources[1].Type, d.Resources[1].TakenOver = "Early", takenOver
		b.apply(d)
		b.eventually("online", isOnline)

		if (calls == 1) != takenOver {
			t.Errorf("%d early starts of a resource with TakenOver %v", calls, takenOver)
		}
	}
}
