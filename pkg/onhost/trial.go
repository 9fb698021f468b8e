package onhost

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

// Report is what an agent tells its pod, at least every few seconds.
type Report byte

// The reports.
const (
	// Unwell says that the agent lacks the quorum that its predecessor had.
	Unwell Report = 'u'
	Well   Report = 'w'
	// Established says that the previous agent must not return any more.
	Established Report = 'e'
)

const (
	// startLimit is how long a new agent may take for its checks and its first report.
	startLimit = time.Minute

	// marksDir lasts as long as the pod, also when its container restarts.
	marksDir     = "/dev/shm"
	readyMark    = "quorate-ready"
	rejectedMark = "quorate-rejected"
)

// trial judges an agent that differs from the one that it replaces.
type trial struct {
	// deadline is when the agent is rejected, unless it reports that it is well.
	deadline            time.Time
	firstReport, wellAt time.Time
}

// passes takes a report, and says whether the rollout may go on to the next host.
func (t *trial) passes(r Report, now time.Time) bool {
	if t.firstReport.IsZero() {
		t.firstReport = now
		t.deadline = now.Add(settled)
	}
	if r == Unwell {
		t.wellAt = time.Time{}
		return false
	}
	if t.wellAt.IsZero() {
		t.wellAt = now
	}
	t.deadline = now.Add(settled)
	return r == Established || now.Sub(t.wellAt) >= settled
}

// Ready is the pod's startup probe. Unlike a readiness probe, it cannot fail later on all hosts at once, after which
// Kubernetes would replace all pods together.
func Ready() error {
	if why, err := os.ReadFile(marksDir + "/" + rejectedMark); err == nil {
		return fmt.Errorf("%s", why)
	}
	if _, err := os.Stat(marksDir + "/" + readyMark); err != nil {
		return errors.New("the agent has not shown yet that it works")
	}
	return nil
}

// lastLine keeps the error with which an agent has exited.
type lastLine struct{ line atomic.Pointer[string] }

func (l *lastLine) Write(log []byte) (int, error) {
	for line := range bytes.Lines(log) {
		if bytes.HasPrefix(line, []byte(agentName+": ")) {
			l.line.Store(new(string(line)))
		}
	}
	return len(log), nil
}

func (l *lastLine) String() string { return *cmp.Or(l.line.Load(), new("")) }
