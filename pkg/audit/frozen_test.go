package audit

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/snapshot"
)

// A postponed stop excuses only processes that the kernel has frozen, and only until it is due.
func TestFrozenHost(t *testing.T) {
	for name, tc := range map[string]struct {
		frozen  bool
		expired time.Duration
		suspect bool
	}{
		"frozen":           {frozen: true, expired: 20 * time.Second},
		"running":          {expired: 20 * time.Second, suspect: true},
		"frozen too long":  {frozen: true, expired: 50 * time.Second, suspect: true},
		"not frozen, soon": {expired: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			h := w.hosts["a"]
			h.Lease = &Lease{Left: -tc.expired, SelfFence: time.Second, Witness: 45 * time.Second}
			for i := range h.Processes {
				h.Processes[i].Frozen = tc.frozen
			}
			s := newScene(&Look{Hosts: []Host{*h}, Objects: &snapshot.Objects{Cluster: &w.cluster}}, Options{})
			if got := len(withoutQuorum(s)) > 0; got != tc.suspect {
				t.Errorf("suspected: %t, want %t", got, tc.suspect)
			}
		})
	}
}
