package nodeagent

import (
	"context"
	"errors"
	"strings"

	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/internal/override"
)

// Operations of the agent's socket about quorum, beside OpQuorumStatus.
const (
	// OpQuorumForce takes a QuorumForce.
	OpQuorumForce = "quorum/force"
	// OpQuorumPrevent takes a QuorumPrevent.
	OpQuorumPrevent = "quorum/prevent"
)

// maxReason bounds an operator's words.
const maxReason = 512

// QuorumForce asks this node to go on without a majority (WSFC's /FQ, A40, A42).
type QuorumForce struct {
	// Reason says why the operator is sure that no other node of the cluster acts. It is logged.
	Reason string `json:"reason"`
}

// QuorumPrevent tells this node to form no quorum but to join others (WSFC's /PQ, A41), or takes that back.
type QuorumPrevent struct {
	Off    bool   `json:"off,omitempty"`
	Reason string `json:"reason,omitempty"`
}

func (a *agent) serveQuorum(server *localapi.Server) {
	localapi.Query(server, OpQuorumStatus, a.quorumStatus)
	localapi.Act(server, OpQuorumForce, a.quorumForce)
	localapi.Act(server, OpQuorumPrevent, a.quorumPrevent)
	localapi.Query(server, hostview.OpSurvey, a.survey)
	localapi.Act(server, hostview.OpForceWithout, a.forceWithout)
	localapi.Act(server, hostview.OpAcceptCheckpoint, a.acceptCheckpoint)
}

func (a *agent) survey(ctx context.Context, q *hostview.SurveyRequest) (*hostview.Survey, error) {
	survey, err := override.Survey(ctx, a.member.Snapshot, q.Probe)
	if err != nil {
		return nil, err
	}
	survey.Checkpoints = a.checkpoints.Waiting()
	return survey, nil
}

func (a *agent) forceWithout(ctx context.Context, caller localapi.Caller, q *hostview.ForceWithout) (Nothing, error) {
	if err := override.CheckGone(a.member.Snapshot(), q.Gone); err != nil {
		return Nothing{}, err
	}
	return a.quorumForce(ctx, caller, &QuorumForce{Reason: q.Reason})
}

func (a *agent) acceptCheckpoint(_ context.Context, _ localapi.Caller, q *hostview.CheckpointConsent) (Nothing, error) {
	a.checkpoints.Consent(q.UID, q.Accept)
	return Nothing{}, nil
}

func (a *agent) quorumForce(ctx context.Context, _ localapi.Caller, q *QuorumForce) (Nothing, error) {
	reason := strings.TrimSpace(q.Reason)
	if reason == "" || len(reason) > maxReason {
		return Nothing{}, localapi.Invalid("a reason of 1 to %d characters is required: state how you know that no other node of the cluster is active", maxReason)
	}
	err := a.member.Force(ctx)
	if errors.Is(err, membership.ErrQuorate) {
		return Nothing{}, localapi.Refused("this node is in a quorate view; there is nothing to force")
	}
	if err == nil {
		a.log.Info("Quorum was forced on this node", "reason", reason)
	}
	return Nothing{}, err
}

func (a *agent) quorumPrevent(ctx context.Context, _ localapi.Caller, q *QuorumPrevent) (Nothing, error) {
	if len(q.Reason) > maxReason {
		return Nothing{}, localapi.Invalid("the reason is longer than %d characters", maxReason)
	}
	return Nothing{}, a.member.Prevent(ctx, !q.Off)
}
