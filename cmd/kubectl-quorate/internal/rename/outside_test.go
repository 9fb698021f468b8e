package rename

import (
	"context"
	"flag"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/internal/testsupport/apiseam"
	"github.com/quorate/quorate/pkg/overview"
)

var sample = flag.Int("rename.sample", 23, "make only every n-th run of TestOutsideCalls")

// stopTime is how long the model's agent takes to stop the disk.
const stopTime = 300 * time.Millisecond

// watchedRename is a world in which the disk runs, and which checks each write of a rename.
type watchedRename struct {
	*world
	request Request
	// stopsAt is set while the disk is being stopped.
	stopsAt time.Time
	running bool
}

func (w *watchedRename) answer(ctx context.Context, call outside.Call) (any, error) {
	if w.running && !w.stopsAt.IsZero() && time.Now().After(w.stopsAt) {
		w.running = false
		w.setDiskState(ctx, v1alpha1.ResourceOffline)
	}

	object, isWrite := call.Input.(client.Object)
	if !isWrite {
		return nil, outsidetest.ErrReal
	}
	online := *desiredState(object) != v1alpha1.DesiredOffline
	switch name := object.GetName(); {
	case call.Name == "delete" && w.running:
		w.t.Errorf("%s is deleted while it runs", name)
	case name == w.request.Target.Name && online:
		w.stopsAt = time.Time{}
	case name == w.request.Target.Name && w.stopsAt.IsZero():
		w.stopsAt = time.Now().Add(stopTime)
	case name == w.request.To && online:
		w.checkMayStart(object)
	}
	return nil, outsidetest.ErrReal
}

func (w *watchedRename) checkMayStart(next client.Object) {
	if w.get(w.request.Target.Kind, w.request.Target.Name) != nil {
		w.t.Error("the new object may start while the old one exists")
	}
	if r, isResource := next.(*v1alpha1.Resource); isResource && !r.Status.Provisioned {
		w.t.Error("the new disk may start without its status")
	}
}

func (w *world) setDiskState(ctx context.Context, state v1alpha1.ResourceState) {
	disk, _ := w.get(deletion.Resource, "shop-disk").(*v1alpha1.Resource)
	disk.Status.State = state
	if err := w.api.Status().Update(ctx, disk); err != nil {
		w.t.Error(err)
	}
}

func (w *watchedRename) command(ctx context.Context) error {
	p, err := NewPlan(w.objects(), w.request, time.Now(), false)
	if err != nil {
		return err
	}
	return p.Execute(ctx, apiseam.Wrap(w.api), await.Waiter{Timeout: 5 * time.Second, Out: io.Discard})
}

// An interrupted rename leaves its workload offline by request, which alone would look healthy.
func (w *world) wantWarningIfUnfinished() {
	findings := fmt.Sprint(overview.Of(w.objects(), overview.Options{Now: time.Now()}).Findings)
	if len(Unfinished(w.objects(), "")) > 0 && !strings.Contains(findings, "is unfinished") {
		w.t.Errorf("status does not warn of the rename: %s", findings)
	}
}

func TestOutsideCalls(t *testing.T) {
	options := outsidetest.Options{Sample: *sample}
	for _, request := range []Request{groupRename, diskRename} {
		t.Run(string(request.Target.Kind), func(t *testing.T) {
			outsidetest.Explore(t, options, func(t *testing.T, run *outsidetest.Run) {
				w := &watchedRename{world: newWorld(t, nil), request: request, running: request == diskRename}
				if w.running {
					w.setDiskState(t.Context(), v1alpha1.ResourceOnline)
				}

				var err error
				command := func(ctx context.Context) { err = w.command(ctx) }
				run.Start("command", w.answer).Do(command)
				run.Heal()
				w.wantWarningIfUnfinished()
				if w.get(request.Target.Kind, request.Target.Name) != nil || len(Unfinished(w.objects(), "")) > 0 {
					if run.Start("command", w.answer).Do(command); err != nil {
						t.Fatal(err)
					}
				}

				w.wantRenamed(request)
			})
		})
	}
}

func (w *world) bringOnline(ref deletion.Ref) {
	object := w.get(ref.Kind, ref.Name)
	*desiredState(object) = v1alpha1.DesiredOnline
	if err := w.api.Update(w.t.Context(), object); err != nil {
		w.t.Fatal(err)
	}
}

func TestGroupThatServesAgainIsNotDeleted(t *testing.T) {
	w := newWorld(t, nil)
	w.rename(groupRename, w.killedAfter(2))
	w.bringOnline(groupRename.Target)

	err := w.rename(groupRename, w.api)

	if !strings.Contains(fmt.Sprint(err), "take it offline") || w.get(deletion.Group, "shop") == nil {
		t.Errorf("got %v", err)
	}
}

func TestSuccessorThatHasRunKeepsItsIdentity(t *testing.T) {
	w := newWorld(t, nil)
	w.rename(diskRename, w.killedAfter(4))
	next, _ := w.get(deletion.Resource, "data").(*v1alpha1.Resource)
	next.Status.Provisioned = true
	if err := w.api.Status().Update(t.Context(), next); err != nil {
		t.Fatal(err)
	}

	if err := w.rename(diskRename, w.api); !strings.Contains(fmt.Sprint(err), "cannot continue") {
		t.Errorf("got %v", err)
	}
}

func TestRollbackEndsEveryRecord(t *testing.T) {
	w := newWorld(t, nil)
	w.rename(diskRename, w.killedAfter(2))
	w.setDiskState(t.Context(), v1alpha1.ResourceOnline)

	err := w.rename(diskRename, w.api)

	if left := Unfinished(w.objects(), ""); !strings.Contains(fmt.Sprint(err), "rolled back") || len(left) > 0 {
		t.Errorf("got %v, and the records %v", err, left)
	}
}
