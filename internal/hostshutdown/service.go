package hostshutdown

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/quorate/quorate/pkg/systemd"
)

// Timeout bounds a planned shutdown. It equals TimeoutStopSec= of both units.
const Timeout = 30 * time.Minute

// queryTimeout is how long systemd may take to tell a stop from a restart. It does not answer during a daemon-reload.
const queryTimeout = 10 * time.Second

// Service is the systemd unit that runs this agent.
type Service struct{ unit, notifySocket string }

// OwnService returns the unit that $QUORATE_UNIT names, or nil. Call it before starting any process: it removes the unit's variables
// from the environment, so that resources do not inherit them.
func OwnService() *Service {
	s := &Service{unit: os.Getenv("QUORATE_UNIT"), notifySocket: os.Getenv("NOTIFY_SOCKET")}
	_ = os.Unsetenv("QUORATE_UNIT")
	_ = os.Unsetenv("NOTIFY_SOCKET")
	if s.unit == "" {
		return nil
	}
	return s
}

// DelayStop is called after SIGTERM. If systemd is stopping the unit rather than restarting it, DelayStop returns true and leaves
// a status text, without which the unit's ExecStop= kills the agent as hung.
func (s *Service) DelayStop(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	if err := s.notify("Stopping", queryTimeout); err != nil {
		return false, err
	}
	stopping, err := systemd.New().HasStopJob(ctx, s.unit)
	if !stopping {
		return false, errors.Join(err, s.notify("", queryTimeout))
	}
	return true, s.notify("Moving groups to other nodes", Timeout)
}

// notify sets the status text, and extends the stop timeout in case an administrator's copy of the unit has a short one.
// It does not use go-systemd's SdNotify, which needs the socket's address in the environment.
func (s *Service) notify(status string, d time.Duration) error {
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Net: "unixgram", Name: s.notifySocket})
	if err == nil {
		defer func() { _ = conn.Close() }()
		_, err = fmt.Fprintf(conn, "STATUS=%s\nEXTEND_TIMEOUT_USEC=%d", status, d.Microseconds())
	}
	if err != nil {
		return fmt.Errorf("extending the stop timeout of %s, which needs NotifyAccess=main: %w", s.unit, err)
	}
	return nil
}
