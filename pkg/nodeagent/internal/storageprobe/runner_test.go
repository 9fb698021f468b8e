package storageprobe

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/internal/storagetest/probe"
	"github.com/quorate/quorate/internal/storagetest/probe/probetest"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

// host is node 1 with a running Runner.
type host struct {
	array    *probetest.Array
	request  atomic.Value
	sequence int32
	inUse    atomic.Bool
	runner   *Runner
	stop     func()
}

func (h *host) Node() *v1alpha1.Node {
	n := &v1alpha1.Node{Status: v1alpha1.NodeStatus{ID: 1}}
	text, _ := h.request.Load().(string)
	n.Annotations = map[string]string{v1alpha1.StorageTestAnnotation: text}
	return n
}

func (h *host) CheckUnused(string) error {
	if h.inUse.Load() {
		return probe.Unfit("in use")
	}
	return nil
}

func (h *host) Open(_ string, id int32, node model.NodeID) (*probe.Disk, error) {
	return h.array.Open(id, node), nil
}

func (h *host) start(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	h.runner, h.stop = New(Config{Host: h, OnChange: func() {}}), cancel
	go h.runner.Run(ctx)
	synctest.Wait()
}

func (h *host) annotate(text string) {
	h.request.Store(text)
	h.runner.ObjectChanged(nil)
	synctest.Wait()
}

func (h *host) ask(t *testing.T, step storagetest.Step, want v1alpha1.ValidationResult) {
	t.Helper()
	h.sequence++
	h.annotate(storagetest.Request{ID: 7, Sequence: h.sequence, Device: "/dev/test", Step: step}.String())
	if got := h.runner.Report(); got == nil || got.Sequence != h.sequence || got.Result != want {
		t.Fatalf("%s: %+v, want %s", step, got, want)
	}
}

// TestCleansUp reserves the disk, and then ends the test in each way that it can end.
func TestCleansUp(t *testing.T) {
	for name, end := range map[string]func(*testing.T, *host){
		"on request":         func(t *testing.T, h *host) { h.ask(t, storagetest.Cleanup, v1alpha1.ValidationPass) },
		"annotation removed": func(_ *testing.T, h *host) { h.annotate("") },
		"annotation corrupt": func(_ *testing.T, h *host) { h.annotate("{") },
		"command killed":     func(*testing.T, *host) { time.Sleep(idleTimeout) },
		"agent stopped":      func(_ *testing.T, h *host) { h.stop() },
		"agent killed":       func(t *testing.T, h *host) { h.start(t) }, // the first runner never learns of anything again
		"disk fails for a time": func(t *testing.T, h *host) {
			end := time.Now().Add(time.Minute)
			h.array.Target.Before = func(string, reservation.Service) error {
				if time.Now().Before(end) {
					return reservation.ErrPath
				}
				return nil
			}
			h.ask(t, storagetest.Cleanup, v1alpha1.ValidationUnknown)
			time.Sleep(time.Minute + retryInterval)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := &host{array: probetest.New()}
				h.start(t)
				h.ask(t, storagetest.Inspect, v1alpha1.ValidationPass)
				h.ask(t, storagetest.Reserve, v1alpha1.ValidationPass)
				if h.array.Pristine() || !h.runner.Report().Active {
					t.Fatal("the disk is not reserved")
				}
				end(t, h)
				synctest.Wait()
				if report := h.runner.Report(); !h.array.Pristine() || report != nil && report.Active {
					t.Errorf("status %+v, report %+v", h.array.Target.Status(), report)
				}
			})
		})
	}
}

// TestNoStepWithoutInspection checks that the agent does not rely on the command for safety.
func TestNoStepWithoutInspection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &host{array: probetest.New()}
		h.start(t)
		h.ask(t, storagetest.Reserve, v1alpha1.ValidationUnknown)
		h.ask(t, storagetest.Inspect, v1alpha1.ValidationPass)
		h.inUse.Store(true)
		h.ask(t, storagetest.Reserve, v1alpha1.ValidationFail)
		h.ask(t, storagetest.Inspect, v1alpha1.ValidationFail)
		h.inUse.Store(false)
		h.ask(t, storagetest.Reserve, v1alpha1.ValidationUnknown)
		if log := h.array.Target.Log; len(log) > 0 {
			t.Errorf("commands were sent: %v", log)
		}
	})
}
