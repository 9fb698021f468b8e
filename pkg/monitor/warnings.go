package monitor

import (
	"cmp"
	"errors"
	"slices"
	"sync"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/lifecycle"
)

// The sources of an online resource's warnings.
const (
	fromType = iota
	fromApplication
	warningSources
)

// warnings has its own lock, so that a group that waits for a disk delays no report.
type warnings struct {
	mu        sync.Mutex
	byChecker map[*checker][]v1alpha1.AgentProblem
}

// warn replaces the warning of one source. nil clears it.
func (c *checker) warn(source int, warning error) {
	c.group.mu.Lock()
	defer c.group.mu.Unlock()
	c.warnings[source] = warning
	all := errors.Join(c.warnings[:]...)
	note := lifecycle.Noted{UID: c.uid, Serial: c.serial}
	if all != nil {
		note.Message = all.Error()
	}
	c.group.monitor.warnings.set(c, problem.Warnings(c.group.id.Namespace+"/"+c.inst.Resource.Name, all))
	c.group.step(note)
}

func (w *warnings) set(c *checker, list []v1alpha1.AgentProblem) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(list) == 0 {
		delete(w.byChecker, c)
		return
	}
	if w.byChecker == nil {
		w.byChecker = map[*checker][]v1alpha1.AgentProblem{}
	}
	w.byChecker[c] = list
}

// Warnings returns the problems of the online resources, sorted by resource.
func (m *Monitor) Warnings() []v1alpha1.AgentProblem {
	m.warnings.mu.Lock()
	defer m.warnings.mu.Unlock()
	var all []v1alpha1.AgentProblem
	for c, list := range m.warnings.byChecker {
		select {
		case <-c.ended:
			delete(m.warnings.byChecker, c)
		default:
			all = append(all, list...)
		}
	}
	slices.SortStableFunc(all, func(a, b v1alpha1.AgentProblem) int { return cmp.Compare(a.Object, b.Object) })
	return all
}
