package hostloss

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/hostrecord"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// consentTime is how long a promotion stays allowed if the command is killed before it can withdraw its consent.
const consentTime = DefaultTimeout

// Host is the cluster as the agent on this host knows it. It needs no API server.
type Host struct {
	// RunDir has the agent's socket.
	RunDir string
	// Credentials are those of a standalone host. The directory is empty or missing on any other.
	Credentials pki.Host

	// versions are the records for which a promotion was allowed, by the identity of the resource.
	versions map[string]string
}

// ThisHost returns the Host whose agent has its socket in runDir.
func ThisHost(runDir string) *Host {
	return &Host{RunDir: runDir, Credentials: pki.Host{Dir: pki.HostDir}}
}

// Survey returns what the agent observes at first hand.
func (h *Host) Survey(ctx context.Context, probe []string) (*hostview.Survey, error) {
	survey := &hostview.Survey{}
	if err := h.call(ctx, hostview.OpSurvey, hostview.SurveyRequest{Probe: probe}, survey); err != nil {
		return nil, fmt.Errorf("asking this host's agent which hosts it hears: %w", err)
	}
	return survey, nil
}

// Observe implements Cluster.
func (h *Host) Observe(ctx context.Context, probe []string) (*State, error) {
	survey, err := h.Survey(ctx, probe)
	if err != nil {
		return nil, err
	}
	known := &hostview.State{}
	if err := h.call(ctx, hostview.OpState, struct{}{}, known); err != nil {
		return nil, fmt.Errorf("asking this host's agent for its copy of the cluster: %w; if that lasts, "+
			"`quorate-agent quorum force --reason TEXT` forces only quorum", err)
	}
	known.Objects.Sort()

	s := &State{
		Objects: known.Objects, Doubt: known.Doubt, Local: true,
		Node: survey.Node, Quorum: survey.Quorum, Situation: survey.Situation,
		Silent: survey.Silent, Answers: survey.Answers, Checkpoints: survey.Checkpoints,
	}
	if !h.Credentials.HasKey() {
		return s, nil
	}

	s.APIDown = !hostview.Listens(ctx, h.Credentials.Servers())
	s.Rebuilding, err = Rebuilding(h.Credentials.Dir)
	s.Rebuilding = s.Rebuilding && !s.apiHasMoved()
	return s, err
}

// apiHasMoved reports whether the API's data is on a disk, or on another host that is up. A record of an unfinished rebuild on
// this host is then out of date.
func (s *State) apiHasMoved() bool {
	if pinned := s.Objects.ControlPlaneHost(); pinned != "" {
		return pinned != s.Node && !slices.Contains(s.Silent, pinned)
	}
	return slices.ContainsFunc(s.Objects.Resources, func(r *v1alpha1.Resource) bool {
		return snapshot.IsControlPlane(r) && (r.Spec.Promotable() || snapshot.Disk(r) != "")
	})
}

// Rebuilding reports whether `quorate control-plane rebuild` has begun and not finished on the host with these credentials.
func Rebuilding(credentialsDir string) (bool, error) {
	record, err := hostrecord.File.Read(hostrecord.Path(credentialsDir))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return record.Unfinished == hostrecord.Rebuilding, err
}

func (h *Host) act(ctx context.Context, operation string, request any) error {
	return h.call(ctx, operation, request, &struct{}{})
}

// ForceQuorum implements Cluster.
func (h *Host) ForceQuorum(ctx context.Context, gone []string, reason string) error {
	return h.act(ctx, hostview.OpForceWithout, hostview.ForceWithout{Gone: gone, Reason: reason})
}

// ConfirmOff implements Cluster.
func (h *Host) ConfirmOff(ctx context.Context, node *v1alpha1.Node, reason string) error {
	return h.act(ctx, hostview.OpConfirmOff, hostview.ConfirmOff{Node: node.Name, Reason: reason})
}

// AcceptCheckpoint implements Cluster.
func (h *Host) AcceptCheckpoint(ctx context.Context, r *v1alpha1.Resource, accept string) error {
	return h.act(ctx, hostview.OpAcceptCheckpoint, hostview.CheckpointConsent{UID: r.Identity(), Accept: accept})
}

// Promote implements Cluster. The node must be this host.
func (h *Host) Promote(ctx context.Context, r *v1alpha1.Resource, _, version string) error {
	if h.versions == nil {
		h.versions = map[string]string{}
	}
	h.versions[r.Identity()] = version
	return h.allow(ctx, map[string]string{r.Identity(): version}, consentTime)
}

func (h *Host) allow(ctx context.Context, versions map[string]string, lasts time.Duration) error {
	return h.act(ctx, hostview.OpConsent, hostview.Consent{Versions: versions, For: metav1.Duration{Duration: lasts}})
}

// Start implements Cluster.
func (h *Host) Start(ctx context.Context, g *v1alpha1.ResourceGroup, node string) error {
	return h.act(ctx, hostview.OpAsk, hostview.AskRequest{
		ID: replica.RequestPrefix + strings.ToLower(rand.Text()), Verb: replica.VerbMove, Namespace: g.Namespace, Name: g.Name, Target: node,
	})
}

// RebuildAPI implements Cluster.
func (*Host) RebuildAPI(ctx context.Context, out io.Writer) error {
	return runProgram(ctx, out, "quorate", "control-plane", "rebuild", "--yes")
}

// Withdraw implements Cluster. A consent to a checkpoint ends with the start for which it was given.
func (h *Host) Withdraw(ctx context.Context) error {
	if len(h.versions) == 0 {
		return nil
	}
	if err := h.allow(ctx, h.versions, 0); err != nil {
		return fmt.Errorf("withdrawing the consent to a promotion, which ends by itself within %s: %w", consentTime, err)
	}
	return nil
}
