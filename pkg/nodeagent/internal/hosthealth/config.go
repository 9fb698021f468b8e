package hosthealth

import (
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/runstate"
)

// Config configures a Watcher.
type Config struct {
	Log              logr.Logger
	StateDir, RunDir string
	// LogBlockedFor, if set, returns how long the pending write to Log has taken.
	LogBlockedFor func() time.Duration
	// OnStateProbed, if set, is called whenever a probe of the state directory has returned.
	OnStateProbed func()
	// OnRestored, if set, is called after the run state was restored, so that other components write their files again.
	OnRestored func()
	Store      *runstate.Store
	Problems   *state.Problems
	State      *clusterstate.Store
	Membership Membership
	Lease      Lease
	Monitor    Monitor
}

// Membership is the membership loop.
type Membership interface {
	// WriteError returns the error of the last write to the state directory, or nil.
	WriteError() error
}

// Lease is the node's lease file.
type Lease interface {
	// Restore recreates the file if it was deleted, and reports whether it did.
	Restore() (bool, error)
}

// Monitor owns the records of the running resources.
type Monitor interface {
	RewriteRecords()
}
