package cluster

import (
	"testing"
	"time"
)

// The hosts fail a group over during an API outage, so the new owner's published status does not show the group.
// When the API server returns, the owner needs a few seconds to publish. It holds up the journal meanwhile, but nothing
// is down.
func TestStatusFromBeforeAnOutageExcludesNobody(t *testing.T) {
	for _, kind := range []string{"fulldisk", "hungdisk", "tcp"} {
		playOnce(t, kind, autonomous(4), func(s *stage) {
			owner := s.n(3)
			s.api.setDown(true)
			s.pass(3 * time.Second)
			s.inject("powerout", s.n(4))
			s.awaitOnline(owner)
			s.pass(2 * time.Second)

			s.inject(kind, owner)
			owner.writesRefused = true
			s.api.setDown(false)
			s.keepsServing(9*time.Second, "g0")

			owner.writesRefused = false
			s.keepsServing(10*time.Second, "g0")
		})
	}
}
