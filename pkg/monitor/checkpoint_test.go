package monitor

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// finalSaves records the resources that stopped after they were adopted.
type finalSaves struct {
	noCheckpoints
	adopted, saved sync.Map
}

func (f *finalSaves) Adopted(inst *resourcetype.Instance, _ bool) error {
	f.adopted.Store(inst.Resource.UID, true)
	return nil
}

func (f *finalSaves) Stopped(_ context.Context, uid string, _ bool) {
	if _, found := f.adopted.Load(uid); found {
		f.saved.Store(uid, true)
	}
}

func TestFinalSaveAfterAnAgentRestart(t *testing.T) {
	for name, before := range map[string]func(b *bed){
		"the resource was stopping": func(b *bed) {
			b.host.set(func() { b.host.data["hang"] = "Offline app" })
			b.moveAway()
			b.eventually("stopping", func(GroupReport) bool { return slices.Contains(b.host.log(), "Offline app") })
			b.crash()
			b.host.set(func() { b.host.data["hang"] = "" })
		},
		"the resource has died": func(b *bed) {
			b.crash()
			b.host.set(func() { b.host.instances["app"] = 0 })
		},
	} {
		t.Run(name, func(t *testing.T) {
			b, saves := newBed(t), &finalSaves{}
			b.online()
			b.checkpointer = saves
			before(b)
			b.adopt(1)
			b.eventually("saved", func(GroupReport) bool {
				_, found := saves.saved.Load("uid-app")
				return found
			})
		})
	}
}
