package groups

import (
	"context"
	"hash/crc32"
	"maps"
	"reflect"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
)

// specKey identifies a Node or a Cluster.
type specKey struct {
	kind reflect.Type
	name string
}

// Inputs returns the changes that the reconciler depends on.
func (rec *Reconciler) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{
		Membership: rec.WakeUp,
		Object:     rec.Touch,
		API: func(reachable bool) {
			if reachable {
				rec.Touch(nil)
			}
		},
		Assignments: func(changed []*v1alpha1.ResourceGroup) {
			if changed == nil {
				rec.Touch(nil)
			}
			for _, g := range changed {
				rec.Touch(g)
			}
			rec.WakeUp() // the groups that it could not reconcile are still queued
		},
		Group: func(r *monitor.GroupReport) {
			rec.MigrationReported(r)
			if r.Gone || r.Running == 0 {
				rec.WakeUp() // it may be the last group, and then the guardian need not watch any more
			}
		},
	}
}

// Touch queues the groups that a changed object affects. nil stands for all objects.
func (rec *Reconciler) Touch(obj kube.Object) {
	rec.shared.mu.Lock()
	switch o := obj.(type) {
	case *v1alpha1.ResourceGroup:
		rec.shared.dirty[kube.KeyOf(o)] = true
	case *v1alpha1.Resource:
		rec.shared.dirty[kube.Key{Namespace: o.Namespace, Name: o.Spec.GroupName}] = true
	case *v1alpha1.Node, *v1alpha1.Cluster:
		// Their statuses change often and say nothing about groups; their specs may (maintenance, timing).
		name := specKey{reflect.TypeOf(o), o.GetName()}
		rec.shared.all = rec.shared.all || rec.shared.specs[name] != o.GetGeneration()
		rec.shared.specs[name] = o.GetGeneration()
		if c, isCluster := o.(*v1alpha1.Cluster); isCluster { // checkpoints become active when the functional level rises
			level := specKey{reflect.TypeOf(c.Status), c.Name}
			rec.shared.all = rec.shared.all || rec.shared.specs[level] != int64(c.Status.FunctionalLevel)
			rec.shared.specs[level] = int64(c.Status.FunctionalLevel)
		}
		if n, isNode := o.(*v1alpha1.Node); isNode && n.Name == rec.cfg.NodeName { // its problems decide which alternatives apply
			problems, digest := specKey{reflect.TypeOf(n.Status), n.Name}, problemDigest(n.Status.Agent)
			rec.shared.all = rec.shared.all || rec.shared.specs[problems] != digest
			rec.shared.specs[problems] = digest
		}
	case nil:
		rec.shared.all = true
	}
	rec.shared.mu.Unlock()
	rec.WakeUp()
}

// problemDigest changes with the problems that keep resources from running on the host. It is 0 if there are none.
func problemDigest(agent *v1alpha1.AgentStatus) (digest int64) {
	if agent == nil {
		return 0
	}
	for _, p := range agent.Problems {
		if p.Reason == v1alpha1.ProblemMissingImage || problem.PreventsRunning(p.Reason) {
			digest += int64(crc32.ChecksumIEEE([]byte(p.Reason + p.Object)))
		}
	}
	for _, i := range agent.Interfaces {
		if i.Reach == v1alpha1.NetworkIsolated {
			digest += int64(crc32.ChecksumIEEE([]byte(i.Network)))
		}
	}
	return digest
}

// takeDirty returns what has been touched since the last time.
func (rec *Reconciler) takeDirty() (all bool, dirty map[kube.Key]bool) {
	rec.shared.mu.Lock()
	defer rec.shared.mu.Unlock()
	all, dirty = rec.shared.all, rec.shared.dirty
	rec.shared.all, rec.shared.dirty = false, map[kube.Key]bool{}
	return all, dirty
}

// requeue has the next pass look at what this one did not.
func (rec *Reconciler) requeue(all bool, dirty map[kube.Key]bool) {
	rec.shared.mu.Lock()
	defer rec.shared.mu.Unlock()
	rec.shared.all = rec.shared.all || all
	maps.Copy(rec.shared.dirty, dirty)
}

// retry looks at a group again a little later; nil is all of them.
func (rec *Reconciler) retry(err error, key *kube.Key) {
	log := rec.cfg.Log
	if key != nil {
		log = log.WithValues("group", key)
	}
	log.Info("Failed to reconcile a group; retrying", "reason", err.Error())
	rec.shared.mu.Lock()
	defer rec.shared.mu.Unlock()
	if key == nil {
		rec.shared.all = true
	} else {
		rec.shared.dirty[*key] = true
	}
	rec.requeueAfter(time.Second)
}

const (
	// A pass of longPass or more is followed by a pause as long, up to longestPause: with a thousand groups each pass costs as much, however many
	// have changed, and what changes meanwhile shares the next one.
	longPass, longestPause = 2 * time.Millisecond, 20 * time.Millisecond
)

func (rec *Reconciler) pauseAfter(ctx context.Context, took time.Duration) {
	if took < longPass {
		return
	}
	select {
	case <-ctx.Done():
	case <-rec.cfg.Clock.After(min(took, longestPause)):
	}
}
