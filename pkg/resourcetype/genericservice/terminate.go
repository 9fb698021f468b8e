package genericservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/systemd"
)

const (
	// again is the pause between two looks at a unit that is being killed, and so what its ExecStopPost= starts; it grows to rarely, so that
	// the questions do not keep systemd from its work.
	again, rarely = 5 * time.Millisecond, 100 * time.Millisecond
	// asking is how long systemd may take to say how the unit fares, when all that is known to be of it is dead; it may be reading its units
	// again. Where time is short, as the guardian's, it is a third of what is left.
	asking = 10 * time.Second
)

// bounded bounds a question to systemd in the middle of a kill.
func bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	patience := asking
	if end, limited := ctx.Deadline(); limited {
		patience = min(patience, time.Until(end)/3)
	}
	return context.WithTimeout(ctx, patience)
}

// Terminate kills everything in the unit's control group, at once and without systemd's help, and sees that nothing runs in it any more. That
// systemd does not start the unit again is the drop-in's doing, which was in force before the unit was started.
func (t *Type) Terminate(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil || !s.record.Begun {
		return err
	}
	return s.terminate(ctx)
}

func (s *subject) terminate(ctx context.Context) error {
	_ = s.revokePermit() // nothing may prevent the kill; remove reports the error
	told, err := s.end(ctx)
	if err != nil {
		return err
	}
	if told {
		if err := s.remove(); err != nil {
			return err
		}
		// A unit that has failed stays loaded, with the drop-in, until somebody says that it may be forgotten. This can wait for the next start.
		asked, cancel := bounded(ctx)
		defer cancel()
		for _, one := range append(s.parts(), s) {
			_ = s.units.ResetFailed(asked, one.unit)
		}
	}
	return s.forget()
}

// end kills until nothing of the unit is left and systemd says so (told), or does not answer.
func (s *subject) end(ctx context.Context) (told bool, err error) {
	parts := s.parts()
	for pause := again; ; pause = min(2*pause, rarely) {
		if err := s.killAll(ctx, killProcesses); err != nil {
			return false, fmt.Errorf("killing %s: %w", s.unit, err)
		}
		left, told, err := s.left(ctx)
		if left == "" && err == nil {
			left, told, err = s.servicesLeft(ctx)
		}
		// The umbrella's stop may be waiting for a part, so each part is ended whatever is left of the umbrella.
		for i := 0; i < len(parts) && told && err == nil; i++ {
			var ofPart string
			ofPart, told, err = parts[i].left(ctx)
			left = cmp.Or(ofPart, left)
		}
		switch {
		case err != nil:
			return told, fmt.Errorf("killing %s: %w", s.unit, err)
		case !told:
			return false, s.endAlone(ctx, left)
		case left == "":
			return true, nil
		}
		if err := tick.Sleep(ctx, pause); err != nil {
			return told, fmt.Errorf("killing %s: %w: %s", s.unit, err, left)
		}
	}
}

// killAll applies kill to every control group of the resource.
func (s *subject) killAll(ctx context.Context, kill func(context.Context, string) error) error {
	err := s.killServices(ctx, kill)
	for _, part := range s.parts() {
		err = errors.Join(err, kill(ctx, part.record.Cgroup))
	}
	return errors.Join(err, kill(ctx, s.record.Cgroup))
}

// endAlone ends a unit while systemd does not answer, and may still act. Without its control group nothing more of the unit can be started:
// systemd makes one only for a unit that starts, and the drop-in, which stays, keeps it from starting this one again. (Freezing the control group
// would be simpler, and hang a systemd that starts something in it.)
func (s *subject) endAlone(ctx context.Context, why string) error {
	s.inst.Log.Info("Killing the processes of a unit without systemd", "unit", s.unit, "reason", why)
	for {
		err := s.killAll(ctx, killAndRemove)
		if err == nil {
			break
		}
		if tick.Sleep(ctx, again) != nil {
			return fmt.Errorf("killing %s: %w", s.unit, err)
		}
	}
	if !s.record.Started {
		return fmt.Errorf("%s was being started, and may still start: %s", s.unit, why)
	}
	return nil
}

// left says what is left of the unit; told is whether systemd has said how it fares. What it is still to do is called off.
func (s *subject) left(ctx context.Context) (what string, told bool, err error) {
	asked, cancel := s.questionContext(ctx)
	defer cancel()
	// Look before asking: systemd itself removes the cgroup of a unit that stops after the answer.
	_, missing := os.Lstat(s.record.Cgroup)
	u, err := s.units.Unit(asked, s.unit)
	if err != nil {
		return "systemd is not responding: " + err.Error(), false, nil
	}
	if u.Job != 0 {
		// A start that waits for something must not come after the kill.
		_ = s.units.Cancel(asked, s.unit)
		return fmt.Sprintf("systemd has a job for it (it is %s)", u.Active), true, nil
	}
	if u.ControlGroup != "" {
		mount, err := s.mount(s.inst.CgroupRoot)
		if err != nil {
			return "", true, err
		}
		if err := killProcesses(ctx, filepath.Join(mount, u.ControlGroup)); err != nil {
			return "", true, err
		}
	}
	if immuneToKill := s.isTrigger() || u.Sub == "exited"; u.Runs() && immuneToKill {
		err := s.units.Cancel(asked, s.unit)
		return "systemd has yet to stop it", !systemd.Unanswered(err), nil
	}
	if u.Runs() {
		_ = s.units.Kill(asked, s.unit, int32(unix.SIGKILL))
		if stuck := u.Active == "deactivating" && errors.Is(missing, fs.ErrNotExist); stuck {
			if err := s.hurry(ctx); err != nil {
				// The unit is as endAlone leaves it: without a cgroup, and with the drop-in that prevents a restart.
				return "systemd cannot finish its stop: " + err.Error(), false, nil
			}
		}
		return "systemd reports it as " + u.Active + ", " + u.Sub, true, nil
	}
	populated, err := hasProcesses(s.record.Cgroup)
	if err != nil || !populated {
		return "", true, err
	}
	return "a new process was started in its cgroup", true, nil
}

// hurry ends a stop that waits for nothing. endAlone takes the control group away, and with it the word that it is empty, for which systemd
// then waits as long as the unit's TimeoutStopSec= allows: hours, perhaps. It goes by a new one as soon as it has read it.
func (s *subject) hurry(ctx context.Context) error {
	if s.hurried {
		return nil
	}
	if end, limited := ctx.Deadline(); limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(end)/2) // the rest is for endAlone
		defer cancel()
	}
	content, err := s.dropIn()
	if err != nil {
		return err
	}
	s.hurried = true
	if err := s.writeDropIn(content + "TimeoutStopSec=1ms\n"); err != nil {
		return err
	}
	return s.units.Reload(ctx)
}
