package fencing

import (
	"context"
	"maps"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/fenceplan"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/replica"
)

// inSession reports whether w reads a journal through which the members share their fencing records.
func (f *Fencer) inSession(w *apicache.Reader) bool {
	if !w.FromJournal {
		return false
	}
	cluster, err := w.Cluster(f.cfg.Cluster)
	return err == nil && replica.Extended(cluster)
}

// execute begins the orders. In a session it first claims each target, and begins once the journal has the claim (J16).
// A claim is dropped when the plan no longer has its order.
func (f *Fencer) execute(ctx context.Context, w *apicache.Reader, orders []fenceplan.Order) {
	session := f.inSession(w)
	self, _ := w.Node(f.cfg.NodeName) // without it no claim is granted
	claims := map[string]v1alpha1.AgentFencing{}
	for _, order := range orders {
		if claim := f.claimFor(order); session && !autonomy.Granted(&claim, self) {
			claims[order.Node] = claim
			continue
		}
		f.begin(ctx, order)
	}
	f.setClaims(claims)
}

// claimFor returns the claim that was made for the order, or a new one.
func (f *Fencer) claimFor(order fenceplan.Order) v1alpha1.AgentFencing {
	f.mu.Lock()
	defer f.mu.Unlock()
	if claim, found := f.claims[order.Node]; found && memberOf(claim.NodeID, claim.Generation) == order.Target {
		return claim
	}
	claim := f.recordOf(order)
	claim.State, claim.Level, claim.Driver, claim.Message = v1alpha1.FencingRunning, 0, "", order.Reason
	claim.Time = new(metav1.NewMicroTime(f.cfg.Now().Truncate(time.Microsecond)))
	return claim
}

func (f *Fencer) setClaims(claims map[string]v1alpha1.AgentFencing) {
	f.mu.Lock()
	same := maps.EqualFunc(f.claims, claims, func(a, b v1alpha1.AgentFencing) bool { return a.Time == b.Time })
	f.claims = claims
	f.mu.Unlock()
	if !same {
		f.cfg.OnChange()
	}
}
