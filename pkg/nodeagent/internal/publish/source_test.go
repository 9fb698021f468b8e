package publish

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// fakeSource is a Source made of the functions that a test needs.
type fakeSource struct {
	observe  func() *Observation
	applied  func(string) (state.Applied, bool)
	floor    func(string) model.Epoch
	begun    func() bool
	journal  *v1alpha1.AgentJournal
	balancer func(string) (*v1alpha1.BalancerStatus, bool)
}

func (s *fakeSource) Observe() *Observation                    { return s.observe() }
func (s *fakeSource) Applied(uid string) (state.Applied, bool) { return s.applied(uid) }
func (s *fakeSource) EpochFloor(uid string) model.Epoch        { return s.floor(uid) }
func (s *fakeSource) Journal() *v1alpha1.AgentJournal          { return s.journal }
func (s *fakeSource) GenerationBegun() bool                    { return s.begun != nil && s.begun() }

func (s *fakeSource) BalancerStatus(uid string) (*v1alpha1.BalancerStatus, bool) {
	return s.balancer(uid)
}
