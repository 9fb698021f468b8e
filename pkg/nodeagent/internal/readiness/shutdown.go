package readiness

import (
	"context"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/systemd"
)

const shutdownUnitInterval = 45 * time.Second

// ShutdownUnitState returns the unit's ActiveState. It runs systemctl, because a systemd.Manager would keep a
// connection that wakes an idle agent.
func ShutdownUnitState(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, shutdownUnitInterval)
	defer cancel()
	out, err := proc.Output(ctx, proc.Command{
		Path: "systemctl", Args: []string{"show", "--value", "--property=ActiveState", systemd.ShutdownUnit},
	})
	return strings.TrimSpace(out), err
}

// WatchShutdownUnit reports a shutdown unit that two checks in a row have not found active, until ctx ends.
func WatchShutdownUnit(ctx context.Context, unitState func(context.Context) (string, error), problems *state.Problems) {
	suspected := false
	for pause := interval; tick.Sleep(ctx, pause) == nil; {
		message := describeShutdownUnit(unitState(ctx))
		if suspected {
			problems.SetOne(problem.NoShutdownUnit, systemd.ShutdownUnit, message)
		}
		suspected = message != ""
		pause = shutdownUnitInterval
		if suspected {
			pause = interval
		}
	}
}

func describeShutdownUnit(activeState string, err error) string {
	switch {
	case err != nil:
		return "cannot read the unit's state: " + err.Error()
	case activeState == "active", activeState == "deactivating": // the groups move while the unit stops
		return ""
	}
	return "the unit is " + activeState + ", so a reboot does not wait for the groups to move"
}
