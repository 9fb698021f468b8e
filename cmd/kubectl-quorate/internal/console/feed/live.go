package feed

import (
	"context"
	"fmt"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// minPause is the shortest time between two states. A failover causes hundreds of changes.
	minPause = 20 * time.Millisecond
	// leaseInterval is the time between checks that the manager, the agents and the API server are alive.
	leaseInterval = 500 * time.Millisecond
)

// Live follows a cluster on the API server, with the user's credentials.
type Live struct {
	Publisher
	*permissions
	// API is the client through which the console makes changes.
	API client.Client

	env    *cli.Env
	mirror *load.Mirror
	// cluster is the name of the cluster. It is empty until a Cluster exists, unless --cluster is set.
	cluster string
	silence overview.Silence
	// host is the local agent's state while a standalone cluster's API is down.
	host *hostview.State
}

// Connect returns once it has read all objects, and follows them until the context ends.
func Connect(ctx context.Context, env *cli.Env) (*Live, error) {
	host := env.Outage()
	env.IgnoreOutage()
	api, err := env.Client()
	if err != nil {
		return nil, err
	}
	l := &Live{API: api, permissions: newPermissions(api), env: env, cluster: env.Cluster, mirror: load.NewMirror(env.Namespace, true)}
	if l.host = host; host != nil {
		l.mirror.RetryAlways()
	}
	failed := make(chan error, 1)
	go func() { failed <- l.mirror.Run(ctx, env) }()
	for host == nil && l.mirror.Err() != nil {
		select {
		case err := <-failed:
			return nil, err
		case <-l.mirror.Changed:
		}
	}
	if err := l.checkCluster(); err != nil {
		return nil, err
	}
	leases := &load.Source{Env: env}
	if err := leases.CheckFreshness(ctx, existing(l.mirrored())...); err != nil {
		return nil, err
	}
	l.silence = leases.Fresh.Silence(l.cluster)
	l.Publish(l.state())
	silences := make(chan overview.Silence)
	go l.pollLeases(ctx, leases.Fresh, silences)
	go l.publish(ctx, silences)
	return l, nil
}

// checkCluster refuses a start with an ambiguous or misspelt cluster. Without any Cluster, the console offers to create one.
func (l *Live) checkCluster() error {
	names := l.mirror.Inventory().Clusters
	if len(names) == 0 {
		return nil
	}
	if len(names) > 1 && l.cluster == "" {
		return fmt.Errorf("found several Clusters; select one with --cluster: %s", strings.Join(names, ", "))
	}
	_, err := l.mirror.Clusters(l.cluster)
	return err
}

// pollLeases runs apart from publish, because a poll blocks during the outages that the console must show without delay.
func (l *Live) pollLeases(ctx context.Context, fresh *load.Freshness, silences chan<- overview.Silence) {
	for {
		state, _ := l.Current()
		fresh.Track(ctx, existing(state))
		fresh.Poll(ctx, map[string]bool{})
		select {
		case silences <- fresh.Silence(state.Objects.Name):
			time.Sleep(leaseInterval)
		case <-ctx.Done():
			return
		}
	}
}

func existing(state *State) []*snapshot.Objects {
	if state.Objects.Cluster == nil {
		return nil
	}
	return []*snapshot.Objects{state.Objects}
}

func (l *Live) publish(ctx context.Context, silences <-chan overview.Silence) {
	outages := make(chan *hostview.State)
	if l.env.OnOwnHost() {
		go l.pollHost(ctx, outages)
	}
	for {
		select {
		case <-ctx.Done():
			return
		case host := <-outages:
			l.takeHost(host)
		case <-l.mirror.Changed:
		case silence := <-silences:
			if silence == l.silence {
				continue
			}
			l.silence = silence
		}
		began := time.Now()
		l.Publish(l.state())
		time.Sleep(max(minPause, time.Since(began)))
	}
}

func (l *Live) mirrored() *State {
	state := &State{Objects: &snapshot.Objects{Name: l.cluster}, Namespace: l.env.Namespace, Silence: l.silence}
	if err := l.mirror.Err(); err != nil {
		state.Disconnected = err.Error()
	}
	// The only error is that the Cluster does not exist, which the state shows.
	if found, err := l.mirror.Clusters(l.cluster); err == nil {
		state.Objects, l.cluster = found[0], found[0].Name
	}
	all := l.mirror.Inventory()
	state.Orphans = all.Orphans()
	o := state.Objects
	for _, q := range all.Quorums {
		if q.Name != o.Name {
			o.OtherQuorums = append(o.OtherQuorums, q)
		}
	}
	if o.Cluster != nil {
		o.Fresh = o.Cluster.Status.Quorate
		if view := o.Cluster.Status.Membership; view != nil {
			o.Reporter = view.Reporter
		}
	}
	var err error
	if state.Events, err = l.mirror.Events(); err != nil {
		state.EventsProblem = err.Error()
	}
	return state
}
