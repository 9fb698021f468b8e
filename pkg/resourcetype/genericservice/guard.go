package genericservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/systemd"
)

// The guard is a drop-in with a condition: the unit starts only while the permit exists. The guard is the same on all nodes, so a
// failover changes only the permit, which needs no reload. systemd skips a start whose condition fails and reports success, so
// package scripts do not fail.
const (
	// guardName is also known to the removal scripts of the agent's packages.
	guardName = "zz-quorate-guard.conf"
	// permitName appears in the output of systemctl status. systemd ignores the file, because its name does not end in .conf.
	permitName = "quorate-runs-it-on-this-node"
	// guardRepairInterval is how often guards that have not changed are compared with the files.
	guardRepairInterval = time.Minute
	// reloadLimit is how long a reload may go unanswered before it is requested again.
	reloadLimit = 3 * time.Minute
)

const guardTemplate = `# Written by Quorate, which starts this unit on the node that owns its group.
# To start it by hand, put the group into maintenance. Without an agent, delete this file and run systemctl daemon-reload.
[Unit]
ConditionPathExists=%s
`

// guards is the state of the guards of all units.
type guards struct {
	// persistent is where guards survive a reboot. It is used only if packageFile exists: nothing else would remove the guards
	// together with the agent.
	persistent, packageFile string

	// permits is the result of permitsFor from which the guards were last written.
	permits atomic.Pointer[map[string]string]

	mu sync.Mutex
	// units were guarded at the time checked.
	units   map[string]bool
	checked time.Time
	// unloaded is set while files have changed that no reload covers, whether finished or in progress.
	unloaded bool
	// reloading delivers the result of the last reload. It is nil once a call has received that result.
	reloading chan error
}

// PreventStrays implements resourcetype.StrayPreventer.
func (t *Type) PreventStrays(ctx context.Context, specs []*v1alpha1.ResourceSpec) error {
	units := map[string]bool{}
	for _, spec := range specs {
		if service := spec.GenericService; service != nil && nameFits(service.Unit) == nil {
			units[service.Unit] = true
		}
	}
	g := &t.guards
	g.mu.Lock()
	defer g.mu.Unlock()
	if maps.Equal(units, g.units) && time.Since(g.checked) < guardRepairInterval {
		return nil
	}
	if _, err := os.Stat(t.dropIns); errors.Is(err, fs.ErrNotExist) {
		return nil // the host has no systemd, and creating the directory would suggest otherwise
	}
	g.checked = time.Time{}
	guarded, err := t.permitsFor(ctx, units)
	if err == nil {
		err = t.removeGuardsExcept(guarded)
	}
	for unit, permit := range guarded {
		err = errors.Join(err, t.writeGuard(unit, permit))
	}
	err = errors.Join(err, t.loadGuards(ctx))
	if err == nil {
		g.units, g.checked = units, time.Now()
		g.permits.Store(&guarded)
	}
	return err
}

// loadGuards returns when systemd has read the guards that have changed. The caller holds the lock of the guards.
//
// A reload may take longer than ctx allows, and systemd finishes it regardless. The next call therefore waits for the same
// reload. If each call requested a new one, systemd would never answer anything else: no unit could be stopped, and the
// agent would reset the host.
func (t *Type) loadGuards(ctx context.Context) error {
	g := &t.guards
	for g.unloaded || g.reloading != nil {
		if g.reloading == nil {
			g.unloaded, g.reloading = false, t.beginReload(ctx)
		}

		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for systemd to reload its configuration: %w", ctx.Err())
		case err := <-g.reloading:
			g.reloading = nil
			if err != nil {
				g.unloaded = true
				return err
			}
		}
	}
	return nil
}

// beginReload requests a reload that outlasts ctx, and returns the channel for its result.
func (t *Type) beginReload(ctx context.Context) chan error {
	result := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reloadLimit)
		defer cancel()
		result <- t.units.Reload(ctx)
	}()
	return result
}

// permitsFor returns every unit to guard, with the unit whose permit lets it start. A part that a Resource names keeps
// its own permit, because that Resource may run on another host. After an error, some services and parts are missing.
func (t *Type) permitsFor(ctx context.Context, named map[string]bool) (map[string]string, error) {
	permits := map[string]string{}
	for name := range named {
		permits[name] = name
	}

	for _, name := range slices.Sorted(maps.Keys(named)) {
		u, err := t.units.Unit(ctx, name)
		if err != nil {
			return permits, err
		}
		if service := serviceOf(u); service != "" {
			permits[service] = service
		}
		if isAlias := u.Name != name; isAlias {
			continue // it never gets a permit
		}

		parts, err := u.AllParts(ctx, t.units.Unit)
		if err != nil {
			return permits, err
		}
		for _, part := range parts {
			if permits[part.Name] == "" && nameFits(part.Name) == nil {
				permits[part.Name] = name
			}
		}
	}
	return permits, nil
}

func (t *Type) removeGuardsExcept(units map[string]string) (err error) {
	for _, dir := range []string{t.guards.persistent, t.dropIns} {
		paths, _ := filepath.Glob(filepath.Join(dir, "*.d", guardName)) // the pattern is valid
		for _, path := range paths {
			if units[strings.TrimSuffix(filepath.Base(filepath.Dir(path)), ".d")] != "" {
				continue
			}
			t.guards.unloaded = true
			err = errors.Join(err, os.Remove(path))
			_ = os.Remove(filepath.Dir(path)) // others may have theirs there
		}
	}
	return err
}

// writeGuard falls back to a guard that lasts until the next boot, for example if /etc is read-only.
func (t *Type) writeGuard(unit, permit string) error {
	if _, err := os.Stat(t.guards.packageFile); err == nil && t.writeGuardIn(t.guards.persistent, unit, permit) == nil {
		return nil
	}
	if err := t.writeGuardIn(t.dropIns, unit, permit); err != nil {
		return fmt.Errorf("guarding %s: %w", unit, err)
	}
	return nil
}

func (t *Type) writeGuardIn(dir, unit, permit string) error {
	path, content := filepath.Join(dir, unit+".d", guardName), fmt.Sprintf(guardTemplate, t.permitPath(permit))
	if old, err := os.ReadFile(path); err == nil && string(old) == content {
		return nil
	}
	if err := writeInUnitDir(path, content, durable.Replace); err != nil {
		return err
	}
	t.guards.unloaded = true
	return nil
}

// needsOtherPermit reports whether the unit's guard requires a permit that this resource does not grant.
//
// After an edit from an umbrella to one of its parts, or back, the guard is from the former spec until the next call of
// PreventStrays. Unless the guards are known to include the present spec, it therefore waits for that call.
func (s *subject) needsOtherPermit(ctx context.Context, u *systemd.Unit) (bool, error) {
	at := slices.IndexFunc(u.DropIns, func(path string) bool { return filepath.Base(path) == guardName })
	if at < 0 {
		return false, nil
	}

	named := cmp.Or(s.umbrella, s.unit)
	for limit := time.Now().Add(2 * timing.StrayInterval); ; {
		permits := s.guards.permits.Load()
		guard, err := outside.ReadFile(u.DropIns[at])
		switch {
		case errors.Is(err, fs.ErrNotExist), strings.Contains(string(guard), s.permitPath(named)):
			return false, nil
		case err != nil:
			return false, err
		case permits != nil && (*permits)[named] == named, time.Now().After(limit):
			return true, nil
		}
		if err := tick.Sleep(ctx, lookPause); err != nil {
			return false, err
		}
	}
}

// isGuarded reports whether systemd has loaded the unit's guard.
func isGuarded(u *systemd.Unit) bool {
	return slices.ContainsFunc(u.DropIns, func(path string) bool { return filepath.Base(path) == guardName })
}

// isGuardedAtBoot reports whether the unit's guard survives a reboot, so that being enabled has no effect.
func (t *Type) isGuardedAtBoot(u *systemd.Unit) bool {
	return slices.Contains(u.DropIns, filepath.Join(t.guards.persistent, u.Name+".d", guardName))
}

func (t *Type) permitPath(unit string) string { return filepath.Join(t.dropIns, unit+".d", permitName) }

// grantPermit lets the unit start on this node. The drop-in's directory exists.
func (s *subject) grantPermit() error {
	path := s.permitPath(s.fileName())
	if err := outside.Change("create", path, func() error { return os.WriteFile(path, nil, 0o644) }); err != nil {
		return fmt.Errorf("permitting the start of %s: %w", s.unit, err)
	}
	if service := s.service(s.record); service != nil {
		return service.grantPermit()
	}
	return nil
}

// lacksPermit reports whether the permit is known to be missing.
func (s *subject) lacksPermit() bool {
	_, err := outside.Stat(s.permitPath(s.fileName()))
	return errors.Is(err, fs.ErrNotExist)
}

// revokePermit comes before every stop, so that nothing can start the unit again behind it.
func (s *subject) revokePermit() error {
	if service := s.service(s.record); service != nil {
		if err := service.revokePermit(); err != nil {
			return err
		}
	}
	if err := outside.Remove(s.permitPath(s.fileName())); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("revoking the permit to start %s: %w", s.unit, err)
	}
	return nil
}
