package hosthealth

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/diskhealth"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

const (
	takesNoGroups = "the node keeps its groups and takes no more"
	// logBlockedAfter is how long a write to the agent's log may be pending.
	logBlockedAfter = 5 * time.Second
	// maxFloodProblems leaves room for other problems in the Node's status.
	maxFloodProblems = 8
)

// health is what the agent knows about its directories and logs.
type health struct {
	state            diskhealth.State
	stateErr, runErr error
	// membershipErr and epochsErr are from real writes, which can fail where the probe succeeds.
	membershipErr, epochsErr error
	flooding                 []string
	logBlocked               time.Duration
}

// Watcher checks the host's disks and logs every second.
type Watcher struct{ cfg Config }

// New returns a watcher.
func New(cfg Config) *Watcher { return &Watcher{cfg: cfg} }

// Run reports the problems of the host's disks and logs, and bounds the logs of resources, until ctx ends.
func (hw *Watcher) Run(ctx context.Context) {
	state, run := diskhealth.NewInChild(ctx, hw.cfg.StateDir), diskhealth.New(hw.cfg.RunDir)
	logs := outlog.NewLimiter(hw.cfg.RunDir, hw.resourceDeleted, hw.cfg.Log.WithName("logs"))
	state.OnProbed = hw.cfg.OnStateProbed
	go state.Run(ctx)
	go run.Run(ctx)
	go logs.Run(ctx)
	ticker := tick.NewTicker(time.Second)
	defer ticker.Stop()
	var before []v1alpha1.AgentProblem
	for {
		select {
		case <-ctx.Done():
			hw.restoreRunState() // the next agent needs it
			return
		case <-ticker.C:
		}
		hw.restoreRunState()
		h := health{membershipErr: hw.cfg.Membership.WriteError(), epochsErr: hw.cfg.Store.FloorsError(), flooding: logs.Flooding()}
		h.state, h.stateErr = state.State()
		_, h.runErr = run.State()
		if hw.cfg.LogBlockedFor != nil {
			h.logBlocked = hw.cfg.LogBlockedFor()
		}
		if list := h.problems(hw.cfg.StateDir, hw.cfg.RunDir); !slices.Equal(list, before) {
			hw.cfg.Log.Info("The health of the host's disks and logs changed", "problems", list)
			hw.cfg.Problems.Set("host", list)
			before = list
		}
	}
}

// resourceDeleted reports whether the API server is known to have no such Resource.
func (hw *Watcher) resourceDeleted(namespace, name string) bool {
	w := hw.cfg.State.Confirmed()
	if w == nil {
		return false
	}
	r, err := w.Resource(kube.Key{Namespace: namespace, Name: name})
	return err == nil && r == nil
}

// problems have no measurements in their messages, so that a lasting fault is written to the API server once.
func (h *health) problems(stateDir, runDir string) []v1alpha1.AgentProblem {
	var list []v1alpha1.AgentProblem
	add := func(reason, object, message string) {
		list = append(list, v1alpha1.AgentProblem{Reason: reason, Object: object, Message: message})
	}
	if reason, message := h.stateProblem(); reason != "" {
		add(reason, stateDir, message)
	}
	if h.runErr != nil {
		add(v1alpha1.ProblemRunDirectoryFull, runDir,
			fmt.Sprintf("%v; %s, and cannot restart a resource; free space on its file system, but keep the agent's files", h.runErr, takesNoGroups))
	}
	for _, resource := range h.flooding[:min(len(h.flooding), maxFloodProblems)] {
		add(v1alpha1.ProblemLogFlood, resource, "the resource prints so much that most of its output is discarded; read its log in "+runDir+"/logs")
	}
	if h.logBlocked >= logBlockedAfter {
		add(v1alpha1.ProblemLogBlocked, "", "nothing reads the agent's log, so lines may be dropped; check journald or the container runtime")
	}
	return list
}

func (h *health) stateProblem() (reason, message string) {
	const consequence = takesNoGroups + ", and the votes cannot change; repair the disk"
	switch {
	case h.state == diskhealth.Hung:
		return v1alpha1.ProblemStateNotWritable, fmt.Sprintf("writes hang for more than %s; %s", diskhealth.HungAfter, consequence)
	case h.state == diskhealth.Failing:
		return v1alpha1.ProblemStateNotWritable, fmt.Sprintf("%v; %s", h.stateErr, consequence)
	case h.membershipErr != nil:
		return v1alpha1.ProblemStateNotWritable, fmt.Sprintf("%v; %s", h.membershipErr, consequence)
	case h.state == diskhealth.Full || errors.Is(h.epochsErr, syscall.ENOSPC):
		return v1alpha1.ProblemStateDiskFull, "the file system is out of blocks or inodes; " + takesNoGroups +
			"; free space on it (df -h, df -i), but keep the agent's files"
	case h.epochsErr != nil:
		return v1alpha1.ProblemStateNotWritable, fmt.Sprintf("%v; %s; repair the disk", h.epochsErr, takesNoGroups)
	case h.state == diskhealth.Slow:
		return v1alpha1.ProblemStateDiskSlow,
			fmt.Sprintf("writes take more than %s, which delays joins and changes of the votes; check the disk and its load", diskhealth.SlowAfter)
	}
	return "", ""
}
