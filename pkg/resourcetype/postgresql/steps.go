package postgresql

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// outputPoll is how often the output of a step is read.
const outputPoll = 250 * time.Millisecond

type stepName string

const (
	stepCreate stepName = "create"
	stepRewind stepName = "rewind"
	stepClone  stepName = "clone"
	stepFetch  stepName = "fetch"
	stepReplay stepName = "replay"
)

// step is a long run of a program, which outlives the agent. It has what the next agent needs in order to use the result.
type step struct {
	Name stepName `json:"name"`
	// Source, SourceHistory and Why describe a rewind or a clone.
	Source        upstream `json:"source,omitzero"`
	SourceHistory string   `json:"sourceHistory,omitempty"`
	Why           string   `json:"why,omitempty"`
	// Restore describes a fetch or a replay.
	Restore restorePlan `json:"restore,omitzero"`
}

// restorePlan is what a restore has found out before its replay.
type restorePlan struct {
	Request string `json:"request"`
	// LiveTimeline is that of restoreJob.history, and Target is the history to recover.
	LiveTimeline uint32           `json:"liveTimeline,omitempty"`
	Target       timeline.History `json:"target,omitzero"`
	BackupTime   time.Time        `json:"backupTime,omitzero"`
	Archived     lineage.Point    `json:"archived,omitzero"`
}

var stepFile = durable.JSON[step]{Format: 1, Volatile: true}

// job runs the server's steps, one at a time. Its Kill also ends the short tools.
func (s *server) job() proc.Job {
	return proc.Job{Dir: s.runPath("job"), Cgroup: cgroupOf(s.inst, toolsCgroup)}
}

// stepPath is in the job's directory, so that the step is forgotten with the job.
func (s *server) stepPath() string { return filepath.Join(s.job().Dir, "step.json") }

// startedStep returns the step that runs or whose result has not been forgotten, or the zero value.
func (s *server) startedStep() step {
	if !s.job().Started() {
		return step{}
	}
	started, _ := stepFile.Read(s.stepPath())
	return started
}

// runStep runs a program, or waits for it if a step of that name has been started. It returns the output, without the middle if it
// is long. onOutput, if not nil, is regularly called with the output so far. The caller forgets the job when it has used the result.
func (s *server) runStep(ctx context.Context, next step, onOutput func(string), name string, args ...string) (string, error) {
	job := s.job()
	command, err := s.command(job.Cgroup, name, args...)
	if err == nil && s.startedStep().Name != next.Name {
		err = s.recordStep(next)
	}
	if err != nil {
		return "", err
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	watching, stop := context.WithCancel(ctx)
	defer stop()
	watcher.Go(func() {
		for onOutput != nil && tick.Sleep(watching, outputPoll) == nil {
			onOutput(job.Output())
		}
	})
	output, err := job.Run(ctx, command)
	return output, s.explainTool(ctx, name, output, err)
}

func (s *server) recordStep(next step) error {
	if err := s.job().Forget(); err != nil {
		return err
	}
	if err := os.Mkdir(s.job().Dir, 0o700); err != nil {
		return err
	}
	return stepFile.Write(s.stepPath(), next)
}
