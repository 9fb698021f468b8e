package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/niceness"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// favour is the nice value of the agent's threads. Real-time priority was tried and taken back: the runtime makes threads that have
	// it not, and a process is as late as the slowest of its threads, which then waits behind the real-time threads of all others.
	favour = niceness.Favoured
	// favourInterval is how soon a new thread of the process is favoured too.
	favourInterval = 5 * time.Second
	// spared is the agent's score for the kernel's out-of-memory killer: it is killed after everything that can be restarted.
	// Processes that are started for resources get the ordinary score back.
	spared = -900
	// collectAt is how much garbage, in percent of what is in use, starts a collection. What is in use is small, so memory is saved
	// where it costs little CPU; heartbeats make no garbage at all.
	collectAt = 30
)

// RaisePriority protects the agent's latency: it locks its memory, lowers its OOM score and raises the priority of its
// threads. The agent runs even if the host refuses; the result goes into the Node's status.
func RaisePriority(log logr.Logger) *v1alpha1.AgentScheduling {
	setGCPercent(collectAt)
	s := &v1alpha1.AgentScheduling{Priority: v1alpha1.PriorityNice, MemoryLocked: true}
	var refused []string
	note := func(err error) bool {
		if err != nil {
			refused = append(refused, err.Error())
		}
		return err == nil
	}
	// Pages are locked as they are touched, so that nothing of the runtime's large reservations is brought in.
	if err := unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT); err != nil {
		s.MemoryLocked = note(fmt.Errorf("locking the agent's memory: %w", err))
	}
	note(spare(os.Getpid(), spared))
	note(niceness.OwnSession())
	if !note(favourThreads()) {
		s.Priority = v1alpha1.PriorityOrdinary
	}
	if s.Message = state.Truncate(strings.Join(refused, "; "), state.MaxProblemText); s.Message != "" {
		log.Info("Failed to raise the agent's priority fully; under load, other nodes may declare this node failed", "refused", s.Message)
	}
	return s
}

// KeepPriority raises the priority of new runtime threads until ctx ends. Child processes get the ordinary priority (reset
// on fork) and their own sessions.
func KeepPriority(ctx context.Context, priority v1alpha1.AgentPriority, log logr.Logger) {
	if priority == v1alpha1.PriorityOrdinary {
		return
	}
	ticker := tick.NewTicker(favourInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if err := favourThreads(); err != nil {
			log.Info("Failed to raise the priority of new threads; they run at normal priority", "reason", err.Error())
			return
		}
	}
}

// favourThreads favours the threads that are not favoured as much already, and has their children not be. It looks again as long as it finds
// some that had children be favoured (package early): they may have made others meanwhile.
func favourThreads() error {
	for range 10 { // a kernel that does not tell would have it look for ever
		if again, err := favourPresent(); err != nil || !again {
			return err
		}
	}
	return nil
}

func favourPresent() (again bool, err error) {
	threads, err := os.ReadDir("/proc/self/task")
	if err != nil {
		return false, fmt.Errorf("listing the agent's threads: %w", err)
	}
	attributes := unix.SchedAttr{
		Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL, Flags: unix.SCHED_FLAG_RESET_ON_FORK, Nice: favour,
	}
	for _, thread := range threads {
		id, err := strconv.Atoi(thread.Name())
		if err != nil {
			continue
		}
		if now, err := unix.SchedGetAttr(id, 0); err == nil && now.Policy == attributes.Policy && now.Nice == attributes.Nice {
			if now.Flags&unix.SCHED_FLAG_RESET_ON_FORK != 0 {
				continue
			}
			again = true
		}
		if err := unix.SchedSetAttr(id, &attributes, 0); err != nil && !errors.Is(err, unix.ESRCH) {
			return false, fmt.Errorf("raising the priority of the agent's threads: %w", err)
		}
	}
	return again, nil
}

// spare sets how soon the kernel kills a process when memory runs out.
func spare(pid, score int) error {
	path := filepath.Join("/proc", strconv.Itoa(pid), "oom_score_adj")
	if err := os.WriteFile(path, []byte(strconv.Itoa(score)), 0); err != nil {
		return fmt.Errorf("lowering the agent's OOM score: %w", err)
	}
	return nil
}
