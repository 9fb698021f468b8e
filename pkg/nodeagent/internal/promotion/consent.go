package promotion

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion/roles"
)

// consent is a forced promotion that root has requested on this host.
type consent struct {
	force roles.Force
	until time.Duration
}

func (c consent) at(now time.Duration) roles.Force {
	if now >= c.until {
		return roles.Force{}
	}
	return c.force
}

// Consent forces the promotion of this node's instances from the given record versions, for a limited time.
//
// Only the node that an annotation names ever reads it, so no other member needs to learn of this request. It is never
// stored, so a restored or restarted host cannot apply it a second time (O43).
func (s *Service) Consent(versions map[string]string, user string, lasts time.Duration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for uid := range versions {
		if s.workers[uid] == nil {
			return fmt.Errorf("this host knows no promotable resource with the uid %q", uid)
		}
	}
	for uid, version := range versions {
		w := s.workers[uid]
		force := roles.Force{Node: s.cfg.NodeName, Version: version, User: clip(user, maxUser)}
		w.consent = consent{force: force, until: s.cfg.Now() + lasts}
		w.post(func() { w.machine.Wake() })
		time.AfterFunc(lasts, func() { signal(w.wake) })
	}
	return nil
}
