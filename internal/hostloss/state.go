package hostloss

import (
	"context"
	"io"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// State is one observation of the cluster.
type State struct {
	Objects *snapshot.Objects
	// Node is the host on which the command runs, or else the one on which quorum would be forced.
	Node   string
	Quorum bool
	// Situation says which hosts ran last. It may be empty.
	Situation string
	// Doubt says why the statuses in Objects may be out of date. It is empty if they are current.
	Doubt string
	// Silent are the nodes that Node does not hear. Answers has those that are alive, each with the evidence.
	Silent  []string
	Answers map[string]string
	// Checkpoints has the resources that wait for a newer checkpoint, by identity, each with the version within reach.
	Checkpoints map[string]string
	// Local says that the requests go to the agent of Node, and so reach no other host.
	Local bool
	// APIDown says that a standalone cluster's API does not listen. Rebuilding says that its rebuild on Node was interrupted.
	APIDown, Rebuilding bool
}

// doubtOldView marks statuses whose view has a host that is silent now. An API server that has just started shows the
// cluster as it was before the loss, with every group online.
func (s *State) doubtOldView() {
	view := s.Objects.View()
	for _, name := range s.Silent {
		n := s.Objects.Node(name)
		if n == nil || view == nil || s.Doubt != "" {
			continue
		}
		if _, member := view.Generation(model.NodeID(n.Status.ID)); member {
			s.Doubt = "the statuses still show " + name + " as a member"
		}
	}
}

// Cluster observes a cluster and carries out requests. Each request refers to the latest observation, and may be repeated.
type Cluster interface {
	// Observe also tries to connect to the nodes in probe, if it can.
	Observe(ctx context.Context, probe []string) (*State, error)
	ForceQuorum(ctx context.Context, gone []string, reason string) error
	ConfirmOff(ctx context.Context, node *v1alpha1.Node, reason string) error
	// AcceptCheckpoint takes a value of v1alpha1.AcceptCheckpointAnnotation.
	AcceptCheckpoint(ctx context.Context, r *v1alpha1.Resource, accept string) error
	// Promote lets an instance be promoted from the record version that it reports.
	Promote(ctx context.Context, r *v1alpha1.Resource, node, version string) error
	// Start asks for the group to run on the node.
	Start(ctx context.Context, g *v1alpha1.ResourceGroup, node string) error
	RebuildAPI(ctx context.Context, out io.Writer) error
	// Withdraw takes back the consents to a loss of data, so that none takes effect later.
	Withdraw(ctx context.Context) error
}

// RefusedError says that the command has changed nothing, because of its arguments or because a host is not gone.
type RefusedError struct{ error }

func (e RefusedError) Unwrap() error { return e.error }
