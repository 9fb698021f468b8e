package onhost

import (
	"errors"
	"fmt"
	"os"
	"time"
)

// supervisor runs a pod's agent, or the previous one if the pod's has failed.
type supervisor struct {
	launcher
	groupName string
	last      *lastLine
	// marks is marksDir, or nil in a container without it.
	marks *os.Root
	// previous is the way back. It is nil unless the pod's agent is new and not yet established.
	own, previous *agent
	// reported says that the pod's agent has passed its checks at least once.
	reported, ready bool
}

func (s *supervisor) run() (int, error) {
	s.mark(readyMark, "")
	s.previous = runningAgent(s.groupName)
	defer s.forgetPrevious()
	if s.previous != nil && s.previous.equals(s.own) {
		s.forgetPrevious()
	}
	if s.previous != nil && s.marked(rejectedMark) {
		// The restart gives the previous agent this pod's credentials, because its own have ended with its pod.
		s.say("running the previous agent, because this pod's has failed")
		return s.keep(s.previous)
	}
	s.mark(rejectedMark, "")
	if s.previous != nil {
		if err := checkSamePlaces(s.previous.argv, s.own.argv); err != nil {
			return 1, s.reject(err)
		}
	}
	return s.keep(s.own)
}

// keep runs an agent, and again when it dies.
func (s *supervisor) keep(a *agent) (int, error) {
	for {
		p, err := s.start(a)
		if err == nil && a == s.own {
			err = s.watch(p)
		}
		if onTrial := a == s.own && s.previous != nil; onTrial && err != nil {
			if s.returnToPrevious() {
				return 1, s.reject(err)
			}
			s.say("the previous agent does not start either")
			s.forgetPrevious()
			continue
		}
		if err != nil {
			return 0, err
		}
		code, again := p.wait()
		if refused := a == s.own && !s.reported; refused || !again {
			return code, nil
		}
		s.say(fmt.Sprintf("the agent exited (%s); restarting it", p.cmd.ProcessState))
	}
}

// watch returns when the pod's agent has exited, with an error if it has failed its trial.
func (s *supervisor) watch(p *process) error {
	t := trial{deadline: p.begun.Add(startLimit)}
	for {
		var overdue <-chan time.Time
		if s.previous != nil {
			overdue = time.After(time.Until(t.deadline))
		}
		select {
		case r := <-p.reports:
			s.reported = true
			if passed := t.passes(r, time.Now()) || s.previous == nil; passed && !s.ready {
				s.ready = s.mark(readyMark, "ready")
			}
			if r == Established {
				s.forgetPrevious()
			}
		case <-overdue:
			_ = p.cmd.Process.Kill() // which stops no resource
			p.exitsWithin(lastWords)
			return errors.New("the new agent hangs or has no quorum")
		case <-p.exited:
			if s.previous == nil || p.cmd.ProcessState.Success() {
				return nil
			}
			return fmt.Errorf("the new agent has exited (%s)", p.cmd.ProcessState)
		}
	}
}

// returnToPrevious reports whether the previous agent runs, after starting it if it has already let go.
func (s *supervisor) returnToPrevious() bool {
	if still := runningAgent(s.groupName); still != nil {
		defer still.close()
		if still.sameProcessImage(s.previous) {
			return true
		}
	}
	p, err := s.start(s.previous)
	return err == nil && !p.exitsWithin(lastWords)
}

// reject keeps the pod from trying again. The container then exits, so that the pod's status shows the cause.
func (s *supervisor) reject(cause error) error {
	err := fmt.Errorf("%w; the previous agent runs instead; roll back, or delete this pod to try again", cause)
	// The probe repeats the agent's error in Events, because the kubelet may discard the status of an exited container.
	time.Sleep(lastWords / 4)
	s.mark(rejectedMark, s.last.String()+err.Error())
	return err
}

func (s *supervisor) forgetPrevious() {
	s.previous.close()
	s.previous = nil
}

func (s *supervisor) say(text string) { _, _ = fmt.Fprintln(s.log, "quorate-on-host:", text) }

// mark writes a file for Ready, or removes it if the text is empty. It reports whether that worked.
func (s *supervisor) mark(name, text string) bool {
	switch {
	case s.marks == nil:
		return false
	case text == "":
		return s.marks.Remove(name) == nil
	}
	return s.marks.WriteFile(name, []byte(text), 0o600) == nil
}

func (s *supervisor) marked(name string) bool {
	if s.marks == nil {
		return false
	}
	_, err := s.marks.Stat(name)
	return err == nil
}
