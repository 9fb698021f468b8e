package bench

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/crowd"
	"github.com/quorate/quorate/test/observe"
)

// scale measures how long the addresses of a thousand groups are silent when their host dies: decided about by the hosts themselves, and by the
// manager through the API server.
func (b *bench) scale(ctx context.Context) error {
	if err := b.make(ctx, scaleGroups, 0); err != nil {
		return err
	}
	pid, err := b.lab.PID(lab.Client)
	if err != nil {
		return err
	}
	people, err := crowd.Open(pid)
	if err != nil {
		return err
	}
	defer people.Close()
	if err := b.death(ctx, people, v1alpha1.AutonomyEnabled); err != nil || b.Only == OnlyFailover {
		return err
	}
	if err := b.lab.Start(ctx, "node-c"); err != nil {
		return err
	}
	return b.death(ctx, people, v1alpha1.AutonomyDisabled)
}

// death measures one death of the host that has all groups, once they are there.
func (b *bench) death(ctx context.Context, people *crowd.Crowd, policy v1alpha1.AutonomyPolicy) error {
	if err := b.cluster.SetAutonomy(ctx, "demo", policy); err != nil {
		return err
	}
	if err := b.online(ctx, scaleGroups, "node-c"); err != nil {
		return err
	}
	if err := b.awaitIdleAPI(ctx); err != nil {
		return err
	}
	before, after := newSilent(scaleGroups), newSilent(scaleGroups)
	if err := observe.Wait(ctx, time.Minute, "all addresses respond before the power cut", func(ctx context.Context) (bool, string, error) {
		n, err := before.ask(ctx, people)
		return n == scaleGroups, fmt.Sprint(n, " do"), err
	}); err != nil {
		return err
	}
	began := time.Now()
	defer b.profile(ctx, "death-autonomy-"+string(policy), profiledBurst)()
	if _, err := b.lab.Kill(ctx, "node-c"); err != nil {
		return err
	}
	for time.Since(began) < crowded {
		n, err := after.ask(ctx, people)
		if err != nil {
			return err
		}
		if n == scaleGroups {
			return b.answered(ctx, policy, began)
		}
		fmt.Fprintf(b.Progress, "after %s, %d addresses respond\n", time.Since(began).Round(100*time.Millisecond), n)
	}
	return fmt.Errorf("some addresses still do not respond %s after their host failed", crowded)
}

// awaitIdleAPI waits until the conditions and Events of the groups' creation are written, so that they do not count as part of
// the failover.
func (b *bench) awaitIdleAPI(ctx context.Context) error {
	const window, idleWrites = 2 * time.Second, 10
	var last int64
	return observe.Wait(ctx, crowded, "the API server is idle", func(ctx context.Context) (bool, string, error) {
		time.Sleep(window)
		var list v1alpha1.ClusterList
		if err := b.cluster.List(ctx, &list); err != nil {
			return false, "", err
		}
		revision, err := strconv.ParseInt(list.ResourceVersion, 10, 64) // etcd counts the writes to all objects
		writes := revision - last
		last = revision
		return err == nil && writes < idleWrites, fmt.Sprint(writes, " writes"), err
	})
}

// answered adds how long it took, with what of it was detection by the record of one failover, and how much later the API shows all.
func (b *bench) answered(ctx context.Context, policy v1alpha1.AutonomyPolicy, began time.Time) error {
	took := time.Since(began)
	if err := b.onlineWhere(ctx, scaleGroups, "elsewhere", func(owner string) bool { return owner != "node-c" }); err != nil {
		return err
	}
	shown := time.Since(began)
	b.add(fmt.Sprintf("host with %d groups fails (autonomy: %s): outage", scaleGroups, policy), "detection + 4 s", took)
	g, err := b.cluster.Group(ctx, "g0")
	if err != nil {
		return err
	}
	if f := g.Status.LastFailover; f != nil && f.Phases.Detect != nil {
		b.add(fmt.Sprintf("  phase detect (%s)", policy), "", f.Phases.Detect.Duration)
	}
	b.add(fmt.Sprintf("  until the API shows all online (%s)", policy), "30 s", shown)
	return nil
}
