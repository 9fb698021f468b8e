package member

import (
	"sync"

	"github.com/quorate/quorate/pkg/membership"
)

// newWaits holds the waits that other goroutines have set since the loop's last step.
type newWaits struct {
	mu       sync.Mutex
	bySource map[string]membership.Wait
}

// SetWait is a state.WaitFunc. Any goroutine may call it.
func (l *Loop) SetWait(source string, w membership.Wait) {
	l.waits.mu.Lock()
	defer l.waits.mu.Unlock()
	if l.waits.bySource == nil {
		l.waits.bySource = map[string]membership.Wait{}
	}
	l.waits.bySource[source] = w
}

// passWaits gives the machine the inputs of R17.
func (l *Loop) passWaits() {
	l.waits.mu.Lock()
	for source, w := range l.waits.bySource {
		l.machine.SetWait(source, w, l.cfg.Now())
	}
	clear(l.waits.bySource)
	l.waits.mu.Unlock()
	if l.cfg.Linked != nil && l.machine.NeedsLinks() {
		l.machine.SetLinks(l.cfg.Linked())
	}
}
