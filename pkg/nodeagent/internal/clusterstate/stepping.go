package clusterstate

// SkipCatchUp makes all present access count as long-standing. A simulation calls it while its cluster forms, because
// most of a short run would otherwise pass before any status is current.
func (s *Store) SkipCatchUp() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reads.since -= CatchUp
	for id, access := range s.access {
		access.heard.since -= CatchUp
		access.publishes.since -= CatchUp
		s.access[id] = access
	}
}
