package custom

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype/internal/restarttest"
)

func (b *bed) online(ctx context.Context) error  { return b.Online(ctx, b.inst) }
func (b *bed) offline(ctx context.Context) error { return b.Offline(ctx, b.inst) }

func (b *bed) restartAgent() {
	b.Type = &Type{dirs: b.dirs}
	b.inst.Resumed = true
}

func TestAgentRestartsDuringStartAndStop(t *testing.T) {
	b := newBed(t, "yes")
	start, stop := restarttest.NewGate(t), restarttest.NewGate(t)
	b.fault(`online) sleep 1000 & : >"$D/up"; ` + start.Script() + `; echo progress late >&3; echo ok >&3;;
		offline) ` + stop.Script() + `; echo ok >/dev/fd/3;;`)
	start.Interrupt(b.online)
	b.restartAgent()
	wantError(t, b.Adopt(t.Context(), b.inst), "online has not finished")
	must(t, start.Resume(b.online))
	service := b.processes()
	must(t, b.online(t.Context())) // once more, while the monitor waits for a probe
	if now := b.processes(); !slices.Equal(now, service) {
		t.Errorf("the processes %v were replaced with %v", service, now)
	}
	b.inst.Resumed = false
	stop.Interrupt(b.offline)
	b.restartAgent()
	must(t, stop.Resume(b.offline))
	b.wantNothingLeft()
}

func TestStartFailsBetweenAgents(t *testing.T) {
	b := newBed(t, "yes")
	gate := restarttest.NewGate(t)
	b.fault(`online) ` + gate.Script() + `; echo failed no licence >&3;;`)
	gate.Interrupt(b.online)
	gate.Open()
	must(t, cgroup.At(b.inst.CgroupRoot).WaitEmpty(t.Context()))
	b.fault("")
	b.restartAgent()
	wantError(t, b.online(t.Context()), "online failed: no licence")
	b.wantNothingLeft()
}

func TestTerminateKillsAnInterruptedStop(t *testing.T) {
	b := newBed(t, "no")
	gate := restarttest.NewGate(t)
	b.fault(`offline) ` + gate.Script() + `;;`)
	must(t, b.online(t.Context()))
	gate.Interrupt(b.offline)
	must(t, (&Type{dirs: b.dirs}).Terminate(t.Context(), b.inst))
	b.wantNothingLeft()
}

func TestChecksAreNotSkippedForEver(t *testing.T) {
	for contained, fails := range map[string]bool{"yes": true, "no": false} {
		t.Run(contained, func(t *testing.T) {
			b := newBed(t, contained)
			must(t, errors.Join(b.online(t.Context()), b.Maintain(t.Context(), b.inst), os.Remove(b.dir+"/d")))
			b.inst.PendingTimeout = 200 * time.Millisecond
			must(t, b.IsAlive(t.Context(), b.inst))
			wantError(t, b.Maintain(t.Context(), b.inst), "health is unknown")
			time.Sleep(b.inst.PendingTimeout)
			if err := b.IsAlive(t.Context(), b.inst); (err != nil) != fails {
				t.Errorf("IsAlive() = %v", err)
			}
		})
	}
}
