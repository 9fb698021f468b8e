package systemd

import (
	"context"

	"github.com/coreos/go-systemd/v22/dbus"
)

// ShutdownUnit is the unit that delays a shutdown of the host until the agent has stopped its groups.
const ShutdownUnit = "quorate-shutdown.service"

// ShuttingDown reports whether a reboot, halt or power-off of the host has begun.
func (m *Manager) ShuttingDown(ctx context.Context) (bool, error) {
	return ask(ctx, m, question("shutdown", "the state of the host"), shuttingDown)
}

func shuttingDown(ctx context.Context, conn *dbus.Conn) (bool, error) {
	state, err := conn.SystemStateContext(ctx)
	return err == nil && state.Value.Value() == "stopping", err
}

// HasStopJob reports whether systemd is stopping the unit with no start to follow. It is false during a restart.
func (m *Manager) HasStopJob(ctx context.Context, name string) (bool, error) {
	return ask(ctx, m, question("stop job", name), func(ctx context.Context, conn *dbus.Conn) (bool, error) {
		units, err := conn.ListUnitsByNamesContext(ctx, []string{name})
		return len(units) == 1 && units[0].JobType == "stop", err
	})
}

// stopUnit queues a stop job. During a host shutdown the unit already has one, which waits for ShutdownUnit, which waits for the agent.
// The mode ignore-dependencies lets that job run now.
func stopUnit(conn *dbus.Conn, ctx context.Context, name, mode string, done chan<- string) (int, error) { //nolint:revive // the order of type begin
	stopping, err := shuttingDown(ctx, conn)
	if err != nil {
		return 0, err
	}
	if stopping {
		mode = "ignore-dependencies"
	}
	return conn.StopUnitContext(ctx, name, mode, done)
}
