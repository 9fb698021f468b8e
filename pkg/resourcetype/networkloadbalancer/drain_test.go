package networkloadbalancer

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/sharefilter"
)

// busyMember is a hub and a filter with one connection that never ends.
type busyMember struct {
	Hub
	sharefilter.Filter
	withdrawn bool
}

func (*busyMember) Leave(context.Context, string) error          { return nil }
func (*busyMember) Connections(ctx context.Context) (int, error) { return 1, ctx.Err() }
func (*busyMember) CutConnections(context.Context) error         { return nil }

func (m *busyMember) Withdraw(string, func() error) error {
	m.withdrawn = true
	return nil
}

func draining(t *testing.T) (*Type, *resourcetype.Instance, *busyMember) {
	t.Helper()
	member := &busyMember{}
	typ := New(nil, member, nil)
	typ.filters["id"] = member
	inst := &resourcetype.Instance{Spec: json.RawMessage(`{"networkLoadBalancer":{"clusterIP":"192.0.2.1/24","drainTimeout":"10m"}}`)}
	if err := inst.Save(record{Config: sharefilter.Config{ID: "id"}}); err != nil {
		t.Fatal(err)
	}
	return typ, inst, member
}

func TestExitingAgentDoesNotEndTheDrain(t *testing.T) {
	typ, inst, member := draining(t)
	ctx, exit := context.WithCancelCause(t.Context())
	exit(proc.ErrDetached)
	if err := typ.Offline(ctx, inst); !errors.Is(err, proc.ErrDetached) || member.withdrawn {
		t.Errorf("Offline() = %v, withdrawn: %v", err, member.withdrawn)
	}
}

func TestDrainOutlastsAShortPendingTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		typ, inst, _ := draining(t)
		began := time.Now()
		reported := began
		inst.PendingTimeout = 2 * time.Second
		inst.Progress = func(string) {
			if pause := time.Since(reported); pause >= inst.PendingTimeout {
				t.Fatalf("no progress was reported for %s", pause)
			}
			reported = time.Now()
		}
		if err := typ.Offline(t.Context(), inst); err != nil || time.Since(began) < 10*time.Minute {
			t.Errorf("Offline() = %v after %s", err, time.Since(began))
		}
	})
}

// uncountable is a filter whose connections cannot be listed.
type uncountable struct{ sharefilter.Filter }

func (uncountable) Connections(context.Context) (int, error) { return 0, errors.ErrUnsupported }

func TestFailedCountDoesNotEndTheDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		typ, inst, member := draining(t)
		typ.filters["id"] = uncountable{member}

		began := time.Now()
		err := typ.Offline(t.Context(), inst)
		if took := time.Since(began); err != nil || took < 10*time.Minute || !member.withdrawn {
			t.Errorf("Offline() = %v after %s, withdrawn: %t", err, took, member.withdrawn)
		}
	})
}
