package genericservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/systemd"
)

// dropInName comes last of a unit's drop-ins, which systemd sorts by name: it overrides the others.
const dropInName = "zz-quorate.conf"

// shutdownOrder keeps the unit, and the units that it is ordered after, running during a host shutdown until the agent stops it.
const shutdownOrder = "Before=" + systemd.ShutdownUnit + "\n"

// addShutdownOrder updates a drop-in that an earlier version of the agent wrote.
func (s *subject) addShutdownOrder(ctx context.Context) error {
	raw, err := outside.ReadFile(s.record.DropIn)
	if err != nil || strings.Contains(string(raw), shutdownOrder) {
		return err
	}
	if err := s.writeDropIn(strings.Replace(string(raw), "[Unit]\n", "[Unit]\n"+shutdownOrder, 1)); err != nil {
		return err
	}
	return s.units.Reload(ctx)
}

// fileName is the unit that has the drop-ins. The instances of a socket share those of their template.
func (s *subject) fileName() string { return cmp.Or(s.triggered, s.unit) }

func (s *subject) dropInPath() string {
	return filepath.Join(s.dropIns, s.fileName()+".d", dropInName)
}

// environment is what the unit sees of the cluster, in the order in which it is written.
func (s *subject) environment() []string {
	env := s.inst.Environment()
	if p := s.spec.GenericService.StartParameters; p != "" {
		env = append(env, "QUORATE_START_PARAMETERS="+p)
	}
	return env
}

// dropIn is what is changed about the unit while the cluster runs it. Restarts are the cluster's: it counts them, takes dependents down and
// up, and moves the group; and what the guardian kills must stay down.
func (s *subject) dropIn() (string, error) {
	var b strings.Builder
	b.WriteString("# Written by Quorate while its cluster runs this unit.\n" + s.mark() + "[Unit]\n" + shutdownOrder)
	if s.triggered == "" {
		b.WriteString("StartLimitIntervalSec=0\n")
	} else { // its own start limit stays: that is how a service that keeps crashing makes its socket fail
		b.WriteString("ConditionPathExists=" + s.permitPath(s.triggered) + "\n")
	}
	if s.umbrella != "" {
		b.WriteString("ConditionPathExists=" + s.permitPath(s.umbrella) + "\n")
	}
	if strings.HasSuffix(s.unit, ".timer") {
		b.WriteString(timerSettings)
	}
	if s.isTrigger() {
		return b.String(), nil
	}
	b.WriteString("[Service]\nRestart=no\nRestartForceExitStatus=\n")
	for _, e := range s.environment() {
		quoted, err := quote(e)
		if err != nil {
			return "", err
		}
		b.WriteString("Environment=" + quoted + "\n")
	}
	return b.String(), nil
}

// defaultTimeout is systemd's limit for a unit that sets none.
const defaultTimeout = 90 * time.Second

// timeoutSettings keeps systemd from cutting an explicit pendingTimeout short. A stop timeout that the unit has chosen stays,
// because some units rely on the kill that follows it.
func (s *subject) timeoutSettings(u *systemd.Unit) string {
	if s.spec.PendingTimeout == nil || s.isTrigger() || s.triggered != "" {
		return ""
	}
	settings, pending := "TimeoutStartSec=infinity\n", s.spec.PendingTimeout.Truncate(time.Second)
	// After a forced stop, systemd may still have the value of the previous drop-in.
	unitSetsNone := u.StopTimeout == defaultTimeout || u.StopTimeout == pending
	if unitSetsNone && pending > defaultTimeout {
		settings += fmt.Sprintf("TimeoutStopSec=%d\n", pending/time.Second)
	}
	return settings
}

const markPrefix = "# Resource: "

// mark is a line of the drop-in that tells whose it is.
func (s *subject) mark() string { return markPrefix + s.inst.Resource.UID + "\n" }

// writer is the resource that has written a drop-in.
type writer int

const (
	noResource writer = iota
	thisResource
	otherResource
)

// dropInOwner returns whose drop-in the unit has. After an error, that is unknown.
func (s *subject) dropInOwner() (writer, error) {
	raw, err := outside.ReadFile(s.dropInPath())
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return noResource, nil
	case err != nil:
		return noResource, fmt.Errorf("reading the drop-in of %s: %w", s.unit, err)
	case strings.Contains(string(raw), s.mark()):
		return thisResource, nil
	case strings.Contains(string(raw), markPrefix):
		return otherResource, nil
	}
	return noResource, nil
}

// quote makes one word of a value, on one line, from which systemd reads the value again (systemd.syntax(7), and % is for specifiers).
func quote(value string) (string, error) {
	for _, r := range value {
		if unicode.IsControl(r) && r != '\t' && r != '\n' || r == unicode.ReplacementChar {
			name, _, _ := strings.Cut(value, "=")
			return "", fmt.Errorf("%s contains the character %q, which systemd does not allow in a variable: remove it", name, r)
		}
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\t", `\t`, "%", "%%").Replace(value) + `"`, nil
}

// takeCharge writes the drop-in and sees to it that it is in force.
func (s *subject) takeCharge(ctx context.Context, found *systemd.Unit) error {
	content, err := s.dropIn()
	if err != nil {
		return fmt.Errorf("genericService.startParameters of %s: %w", s.inst.Resource, err)
	}
	named, err := s.prepareNetworkName(ctx)
	if err != nil {
		return fmt.Errorf("genericService.useNetworkName of %s: %w", s.inst.Resource, err)
	}
	if err := s.writeDropIn(content + s.timeoutSettings(found) + named); err != nil {
		return err
	}
	for reloaded := false; ; reloaded = true {
		u, err := s.units.Unit(ctx, s.unit)
		if err != nil {
			return err
		}
		inForce := s.hasSettings(u) && (named == "" || s.usesNetworkName(u))
		if inForce && (!u.Stale || reloaded) {
			return nil
		}
		if reloaded {
			return fmt.Errorf("%s is not in effect (Restart=%s): another file overrides the same settings of %s: %s",
				s.record.DropIn, u.Restart, s.unit, strings.Join(u.DropIns, ", "))
		}
		if err := s.units.Reload(ctx); err != nil {
			return err
		}
	}
}

// hasSettings reports whether systemd has loaded the drop-in, and no other file overrides it.
func (s *subject) hasSettings(u *systemd.Unit) bool {
	lacks := func(variable string) bool { return !slices.Contains(u.Environment, variable) }
	overridden := u.Restart != "no" || slices.ContainsFunc(s.environment(), lacks)
	return slices.Contains(u.DropIns, s.record.DropIn) && (s.isTrigger() || !overridden)
}

// writeDropIn puts a drop-in in its place as a whole; systemd goes by it when it has read its units again.
func (s *subject) writeDropIn(content string) error {
	if err := writeInUnitDir(s.record.DropIn, content, durable.ReplaceVolatile); err != nil {
		return fmt.Errorf("writing the drop-in: %w", err)
	}
	return nil
}

// writeInUnitDir creates a unit's drop-in directory and writes a file in it. The drop-in and the guard come and go independently,
// and the removal of either deletes the empty directory, so one attempt may find it gone.
func writeInUnitDir(path, content string, replace func(string, []byte, fs.FileMode) error) error {
	write := func() error {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		return replace(path, []byte(content), 0o644)
	}
	if err := write(); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return write()
}

// otherUnits returns the units beside this one that have the resource's drop-in.
func (s *subject) otherUnits() []*subject {
	if service := s.service(s.record); service != nil {
		return []*subject{service}
	}
	return s.parts()
}

// remove takes the drop-in away; what systemd has read of it stays in force until it reads the unit again.
func (s *subject) remove() error {
	if err := s.revokePermit(); err != nil {
		return err
	}
	for _, other := range s.otherUnits() {
		if err := other.remove(); err != nil {
			return err
		}
	}
	if err := outside.Remove(s.record.DropIn); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the drop-in: %w", err)
	}
	_ = os.Remove(filepath.Dir(s.record.DropIn)) // others may have theirs there
	return s.removeHelper()
}

// release takes the drop-in away, and has systemd forget it: a unit that nothing refers to is forgotten by itself.
func (s *subject) release(ctx context.Context) error {
	if err := s.remove(); err != nil {
		return err
	}
	u, err := s.units.Unit(ctx, s.unit)
	if err != nil {
		return err
	}
	if u.Active == "failed" {
		if err := s.units.ResetFailed(ctx, s.unit); err != nil {
			return err
		}
	}
	if !slices.Contains(u.DropIns, s.record.DropIn) {
		return nil
	}
	return s.units.Reload(ctx)
}
