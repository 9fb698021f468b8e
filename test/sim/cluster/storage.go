package cluster

import (
	"errors"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/lifecycle"
)

const (
	// pauseTimeout is the disks' storagePauseTimeout. It is short, so that storms reach it.
	pauseTimeout = 5 * time.Second
	// pausedAfter is how long the monitor waits for a disk before it reports a pause.
	pausedAfter = 2 * time.Second
	// surveyInterval is how often an agent checks the disks. A disk changes its visibility after surveyRounds equal results.
	surveyInterval = time.Second
	surveyRounds   = 3
)

// pauseIfSlow runs a call on a disk, and reports a pause if it takes long.
func (o *operation) pauseIfSlow(serial uint64, call func() error) error {
	returned := false
	o.g.agent.after(pausedAfter, func() {
		if !returned {
			o.g.step(lifecycle.Paused{UID: o.spec.UID, Serial: serial, Message: "no answer"})
		}
	})
	defer func() { returned = true }()
	return call()
}

// verifyOrPause checks a disk's reservation. A disk that does not answer is paused, and has not failed (O27).
func (o *operation) verifyOrPause(serial uint64) error {
	err := errPath
	if !o.node().disks[o.spec.UID].advancing {
		err = o.pauseIfSlow(serial, o.verify)
	}
	var in lifecycle.Input
	switch {
	case errors.Is(err, errPath):
		in = lifecycle.Paused{UID: o.spec.UID, Serial: serial, Message: err.Error()}
	case err == nil && o.g.machine.IsPaused(o.spec.UID):
		in = lifecycle.Resumed{UID: o.spec.UID, Serial: serial}
	default:
		return err
	}
	o.g.agent.after(0, func() { o.g.step(in) })
	return nil
}

// survey stands for the agent's periodic check of the disks that it could be given.
type survey struct {
	hidden map[string]bool
	// differing counts the checks in a row that contradict hidden.
	differing map[string]int
}

// surveyDisks runs until the agent ends.
func (a *agent) surveyDisks() {
	s := &a.survey
	if s.hidden == nil {
		s.hidden, s.differing = map[string]bool{}, map[string]int{}
	}
	for _, d := range a.node.c.diskList {
		silent := d.hung || a.node.ioHung
		if s.differing[d.device]++; silent == s.hidden[d.device] {
			s.differing[d.device] = 0
		}
		if s.differing[d.device] == surveyRounds {
			s.hidden[d.device], s.differing[d.device] = silent, 0
			a.State.HostChanged()
		}
	}
	unwritable := ""
	if a.node.stateDisk.Fails || a.node.stateDisk.Hangs { // as package hosthealth finds out
		unwritable = errDiskFull.Error()
	}
	a.Problems.SetOne(v1alpha1.ProblemStateNotWritable, "", unwritable)
	a.after(surveyInterval, a.surveyDisks)
}
