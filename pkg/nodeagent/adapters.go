package nodeagent

import (
	"context"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/diagnosis"
	"github.com/quorate/quorate/pkg/runstate"
)

// A late type stands for a component of the second phase of the startup. A component of the first phase gets a pointer
// to the late type, and calls it only from loops that start after the second phase.
//
// Pass that pointer as an interface. A method value such as a.api.Reader would bind the nil that is embedded at the time.
type (
	lateStore   struct{ *runstate.Store }
	lateMonitor struct{ *monitor.Monitor }
	lateClient  struct{ *kube.Client }
	lateAPI     struct {
		*apicache.Connection
		identity     *diagnosis.Identity
		certificates *diagnosis.Certificates
		relay        *diagnosis.Relay
	}
)

// systemClock is the real groups.Clock and journal.Clock.
type systemClock struct{}

func (systemClock) Now() time.Duration                     { return runstate.BootTime() }
func (systemClock) After(d time.Duration) <-chan time.Time { return time.After(d) }
func (systemClock) Tick(d time.Duration) <-chan time.Time  { return time.Tick(d) }

func (systemClock) WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, d)
}

// guardianLock implements groups.Guardian with the lock file in the run directory.
type guardianLock struct {
	runDir string
	log    logr.Logger
}

// Invalidated counts an unreadable lock as invalidating every generation (O11).
func (g guardianLock) Invalidated(generation model.Generation) bool {
	lock, err := runstate.ReadLock(g.runDir)
	if err != nil {
		g.log.Error(err, "Failed to read the guardian's lock; not adopting running resources")
		return true
	}
	return lock.Burns(generation)
}

func (g guardianLock) Unlock() error { return runstate.RemoveLock(g.runDir) }
