package genericservice

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
)

// withoutReload is a systemd whose reloads fail with err, or hang if that is nil.
type withoutReload struct {
	*fake
	err    error
	onKill func()
}

func (w withoutReload) Reload(ctx context.Context) error {
	w.set(func() { w.reloads++ })
	if w.err != nil {
		return w.err
	}
	<-ctx.Done()
	return ctx.Err()
}

func (w withoutReload) Kill(context.Context, string, int32) error {
	w.onKill()
	return nil
}

// The guardian fences a host on which Terminate fails, so a dead unit must not depend on a reload.
func TestTerminateNeedsNoReload(t *testing.T) {
	for name, c := range map[string]struct {
		stuck   bool
		err     error
		reloads int
	}{
		"the stop ends during the kill": {},
		"the reload hangs":              {stuck: true, reloads: 1},
		"the reload is refused":         {stuck: true, reloads: 1, err: errors.New("not enough space in /run")},
	} {
		t.Run(name, func(t *testing.T) {
			f, inst := newFake(t, cgrouptest.Root(t)), instance(t, "web.service")
			typ, group := f.typ(), cgroup.At(f.cgroup())
			must(t, typ.Online(t.Context(), inst))
			must(t, group.KillProcesses(t.Context()))
			f.ended.Wait()
			f.set(func() { f.unit.Active, f.reloads = "deactivating", 0 })
			typ.units = withoutReload{f, c.err, func() {
				must(t, group.Remove())
				if !c.stuck {
					f.set(func() { f.unit.Active = "failed" })
				}
			}}
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			must(t, typ.Terminate(ctx, inst))
			must(t, ctx.Err())
			if f.reloads != c.reloads {
				t.Errorf("%d reloads, want %d", f.reloads, c.reloads)
			}
			if _, content := f.dropInFile(); strings.Contains(content, "Restart=no") != c.stuck {
				t.Errorf("the drop-in must stay exactly while systemd may still act, and is %q", content)
			}
		})
	}
}
