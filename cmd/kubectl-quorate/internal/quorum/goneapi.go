package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/internal/hostloss"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/forcing"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// apiCluster implements hostloss.Cluster with the annotations of the API. Each needs its own RBAC verb, as it does by hand.
type apiCluster struct {
	source *load.Source
	gone   []string
	// survivor is the node on which the operator wants quorum forced, or "".
	survivor string

	// last is the latest observation.
	last     *hostloss.State
	consents operation.Consents
}

// Observe implements hostloss.Cluster. It probes nothing, because this machine may not share a network with the hosts.
func (a *apiCluster) Observe(ctx context.Context, _ []string) (*hostloss.State, error) {
	o, err := a.read(ctx)
	if err != nil {
		return nil, withAgentHint(err, a.gone)
	}
	if o.Cluster == nil || o.Quorum == nil {
		return nil, cli.BadInput(fmt.Errorf("there is no Cluster %q with a QuorumConfig", o.Name))
	}

	s := &hostloss.State{Objects: o, Quorum: o.View() != nil, Answers: map[string]string{}, Checkpoints: waitingCheckpoints(o.Resources)}
	if o.JournalPending() {
		s.Doubt = withAgentHint(errors.New("no manager has recorded what the hosts decided"), a.gone).Error()
	}
	if a.survivor != "" {
		if _, err := load.FindNode(o, a.survivor); err != nil {
			return nil, cli.BadInput(err)
		}
	}

	if s.Quorum {
		s.Node = a.survivor
		noteMembers(s)
	} else if err := a.noteSurvivor(s); err != nil {
		return nil, err
	}
	a.last = s
	return s, nil
}

// read returns the objects. The manager trusts the last view for some seconds after a host has reported the loss of its
// peers, and status may already advise this command. The first read therefore waits for the manager's verdict.
func (a *apiCluster) read(ctx context.Context) (*snapshot.Objects, error) {
	for limit := time.Now().Add(inventory.MaxSilence); ; {
		limited, cancel := context.WithTimeout(ctx, observeTimeout)
		o, err := a.source.ReadLive(limited)
		cancel()

		disputed := err == nil && o.View() != nil && forcing.Survivor(o) != nil
		if !disputed || a.last != nil || time.Now().After(limit) || tick.Sleep(ctx, time.Second) != nil {
			return o, err
		}
	}
}

// noteMembers records the nodes that are in the view, or that a member hears.
func noteMembers(s *hostloss.State) {
	for _, m := range s.Objects.View().Members {
		n := s.Objects.NodeByID(int32(m.ID))
		if n == nil {
			continue
		}
		s.Answers[n.Name] = "it is a member of the cluster"
		if !m.ReachesAPI { // its report may be old
			continue
		}
		for _, heard := range forcing.SidesOf(s.Objects, n).With {
			s.Answers[heard] = cmp.Or(s.Answers[heard], n.Name+" receives its heartbeats")
		}
	}
}

// noteSurvivor chooses the node on which to force quorum, and records whom it hears. Its agent checks that again when it acts.
func (a *apiCluster) noteSurvivor(s *hostloss.State) error {
	n := a.chooseSurvivor(s.Objects)
	if n == nil {
		return cli.BadInput(errors.New("flag --gone names every node: at least one must survive"))
	}

	sides := forcing.SidesOf(s.Objects, n)
	s.Node, s.Silent = n.Name, sides.Without
	for _, heard := range sides.With {
		s.Answers[heard] = n.Name + " last reported that it receives its heartbeats"
	}
	s.Situation = forcing.Situation(s.Objects, n)
	return nil
}

// chooseSurvivor prefers a node that misses exactly the gone ones, and among those one that was in the last view.
func (a *apiCluster) chooseSurvivor(o *snapshot.Objects) *v1alpha1.Node {
	if a.survivor != "" {
		n, _ := load.FindNode(o, a.survivor) // Observe has checked the name
		return n
	}

	isGone := func(name string) bool { return slices.Contains(a.gone, name) }
	var best *v1alpha1.Node
	bestRank := -1
	for _, n := range o.Nodes {
		if isGone(n.Name) || n.Status.ID == 0 {
			continue
		}
		rank, sides := 0, forcing.SidesOf(o, n)
		if !slices.ContainsFunc(sides.With, isGone) {
			rank += 2
		}
		if o.LastView().Has(model.NodeID(n.Status.ID)) {
			rank++
		}
		if rank > bestRank {
			best, bestRank = n, rank
		}
	}
	return best
}

// ForceQuorum implements hostloss.Cluster.
func (a *apiCluster) ForceQuorum(ctx context.Context, _ []string, reason string) error {
	api, err := a.source.Client()
	if err != nil {
		return err
	}
	p, err := planForce(a.last.Objects, a.last.Node, reason, "kubectl-"+rand.String(8), a.source.Now())
	if err != nil {
		return err
	}
	if err := p.submit(ctx, api, false); err != nil {
		return err
	}
	if err := p.await(ctx, api, io.Discard, forcing.Patience); err != nil {
		return withAgentHint(err, a.gone)
	}
	return nil
}

// ConfirmOff implements hostloss.Cluster.
func (a *apiCluster) ConfirmOff(ctx context.Context, node *v1alpha1.Node, reason string) error {
	api, err := a.source.Client()
	if err != nil {
		return err
	}
	confirmed := node.DeepCopy()
	metav1.SetMetaDataAnnotation(&confirmed.ObjectMeta, v1alpha1.ConfirmOffAnnotation, strconv.FormatInt(node.Status.Generation, 10))
	metav1.SetMetaDataAnnotation(&confirmed.ObjectMeta, v1alpha1.ConfirmOffReasonAnnotation, reason)
	metav1.SetMetaDataAnnotation(&confirmed.ObjectMeta, v1alpha1.ConfirmOffByAnnotation, a.source.UserName(ctx))
	return api.Patch(ctx, confirmed, client.MergeFrom(node))
}

// AcceptCheckpoint implements hostloss.Cluster.
func (a *apiCluster) AcceptCheckpoint(ctx context.Context, r *v1alpha1.Resource, accept string) error {
	return a.consent(ctx, r, v1alpha1.AcceptCheckpointAnnotation, accept)
}

// Promote implements hostloss.Cluster.
func (a *apiCluster) Promote(ctx context.Context, r *v1alpha1.Resource, node, version string) error {
	return a.consent(ctx, r, v1alpha1.ForcePromotionAnnotation, node+"/"+version+"/"+a.source.UserName(ctx))
}

func (a *apiCluster) consent(ctx context.Context, r *v1alpha1.Resource, annotation, value string) error {
	api, err := a.source.Client()
	if err != nil {
		return err
	}
	return a.consents.Give(ctx, api, r, annotation, value)
}

// Start implements hostloss.Cluster.
func (a *apiCluster) Start(ctx context.Context, g *v1alpha1.ResourceGroup, node string) error {
	api, err := a.source.Client()
	if err != nil {
		return err
	}
	if snapshot.Assignment(g.Status.Assignment).Node == node {
		return operation.SetGroupState(g, v1alpha1.DesiredOnline).Apply(ctx, api)
	}
	return operation.Move(g, node, a.source.Now()).Apply(ctx, api)
}

// RebuildAPI implements hostloss.Cluster. No observation through the API calls for it.
func (*apiCluster) RebuildAPI(context.Context, io.Writer) error {
	return errors.New("the API is running, so there is nothing to rebuild")
}

// Withdraw implements hostloss.Cluster.
func (a *apiCluster) Withdraw(ctx context.Context) error { return a.consents.Withdraw(ctx) }
