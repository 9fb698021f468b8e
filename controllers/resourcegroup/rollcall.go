package resourcegroup

import (
	"context"
	"crypto/rand"
	"fmt"
	"reflect"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/chronicle"
	"github.com/quorate/quorate/controllers/internal/rollcall"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

const (
	// tokenRetry is the pause before a token that the cache does not show is written again.
	tokenRetry = time.Second
	// rivalPause delays the replacement of another manager's token, so that two leaders do not overwrite each other in a tight loop.
	rivalPause = 250 * time.Millisecond
	// prunedRetry is the pause before a token is written again to a CRD that lacks the field.
	prunedRetry = time.Minute
)

// roll is the state of one cluster's roll call (O24). Its times only pace writes: no doubt ends with a timeout.
type roll struct {
	call    *rollcall.Call
	history rollcall.History
	// shown is set once the cache has shown the call's token.
	shown bool
	// pruned is set while the API server drops the token, because the CRD is older than this manager.
	pruned    bool
	nextWrite time.Time
	// doubts are those of the last round.
	doubts map[string]*model.Doubt
}

// callRoll sets o.Doubts, and writes the token if the Cluster lacks it. It returns when it must be called again, or 0. The objects
// must come straight from the cache.
func (r *Reconciler) callRoll(ctx context.Context, o *snapshot.Objects, now time.Time) (again time.Duration, err error) {
	if o.Cluster == nil {
		r.rolls.Delete(o.Name)
		return 0, nil
	}
	stored, _ := r.rolls.LoadOrStore(o.Name, &roll{})
	state := stored.(*roll)
	r.endStaleCall(state, o, now)
	if state.call == nil && rollcall.Supported(o) {
		state.call, state.shown = rollcall.New(o.RollCallToken(rand.Text(), r.Host), o), false
	}
	if state.call != nil && o.Cluster.Status.RollCall == state.call.Token() {
		state.shown, state.pruned = true, false
	}
	if state.call != nil && !state.shown {
		if err := r.writeToken(ctx, state, o.Cluster, now); err != nil {
			return 0, err
		}
		again = state.nextWrite.Sub(now)
	}
	if state.call != nil && !state.pruned {
		o.Doubts = state.call.Doubts(o)
	}
	if !reflect.DeepEqual(o.Doubts, state.doubts) {
		r.memory(o.Name).Forget()
	}
	state.doubts = o.Doubts
	return again, nil
}

// restartRollCall makes the next round begin a new roll call.
func (r *Reconciler) restartRollCall(cluster string, now time.Time) {
	if stored, found := r.rolls.Load(cluster); found {
		state := stored.(*roll)
		state.call, state.nextWrite = nil, now
	}
}

// endStaleCall drops the call when the API server was restored, or when its token was replaced.
func (r *Reconciler) endStaleCall(state *roll, o *snapshot.Objects, now time.Time) {
	switch {
	case state.history.RolledBack(o):
		state.call, state.nextWrite = nil, now
		chronicle.Emit(r.Recorder, o.Cluster, []status.Event{{
			Warning: true, Reason: v1alpha1.ClusterReasonAPIRolledBack, Action: "Observe",
			Note: "the API server shows older objects than before, as after a restore; decisions wait until the agents have reported again",
		}})
	case state.call != nil && state.shown && o.Cluster.Status.RollCall != state.call.Token():
		state.call, state.nextWrite = nil, now.Add(rivalPause)
	case state.call != nil && !strings.HasSuffix(state.call.Token(), o.RollCallToken("", r.Host)):
		state.call, state.nextWrite = nil, now // this manager's host has become a node
	}
}

// writeToken writes the call's token to the Cluster, unless the last write is too recent.
func (r *Reconciler) writeToken(ctx context.Context, state *roll, cluster *v1alpha1.Cluster, now time.Time) error {
	if now.Before(state.nextWrite) {
		return nil
	}
	written := cluster.DeepCopy()
	written.Status.RollCall = state.call.Token()
	patch := client.MergeFrom(cluster)
	data, err := patch.Data(written)
	if err != nil {
		return fmt.Errorf("encoding the roll call of cluster %s: %w", cluster.Name, err)
	}
	written.Status.RollCall = "" // the response sets it again, unless the API server has pruned it
	if err := r.Client.Status().Patch(ctx, written, client.RawPatch(patch.Type(), data)); err != nil {
		return fmt.Errorf("starting a roll call of cluster %s: %w", cluster.Name, err)
	}
	state.pruned, state.nextWrite = written.Status.RollCall == "", now.Add(tokenRetry)
	if state.pruned {
		state.nextWrite = now.Add(prunedRetry)
		log.FromContext(ctx).Info("The Cluster CRD lacks status.rollCall, so a restore of etcd would go unnoticed; apply the CRDs of this version")
	}
	return nil
}
