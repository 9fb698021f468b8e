package peers

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/protocol"
	"github.com/quorate/quorate/test/observe"
)

// maxVariantRuns keeps the benchmark within its time.
const maxVariantRuns = 10

// variants times the events that only Quorate has, or that only its design could make slower.
type variants struct {
	*cluster
	quorate *quorate
	client  *lab.Probe
	record  func(event, time.Duration)
}

func (v variants) run(ctx context.Context, runs int) error {
	for i := range runs {
		if err := v.moveAndReturn(ctx); err != nil {
			return err
		}
		if err := v.loseManager(ctx, rest+v.configuration.period*time.Duration(i)/time.Duration(runs)); err != nil {
			return fmt.Errorf("%s: %w", managerDeath, err)
		}
	}
	return nil
}

// moveAndReturn moves the workload away with a frozen API server, and back while the first host still has its closed sockets.
func (v variants) moveAndReturn(ctx context.Context) error {
	home, err := v.settle(ctx)
	if err != nil {
		return err
	}
	away := survivor
	if home == away {
		away = victim
	}
	if err := v.timeMoveTo(ctx, frozenMove, home, away); err != nil {
		return fmt.Errorf("%s: %w", frozenMove, err)
	}
	if err := v.timeMoveTo(ctx, returnMove, away, home); err != nil {
		return fmt.Errorf("%s: %w", returnMove, err)
	}
	return nil
}

func (v variants) timeMoveTo(ctx context.Context, e event, from, to string) (err error) {
	if err := v.restOn(ctx, from, rest); err != nil {
		return err
	}
	requested := protocol.Now()
	if e == frozenMove {
		defer func() { err = errors.Join(err, v.lab.ThawAPI(ctx)) }()
		err = v.moveAndFreezeAPI(ctx, to)
	} else {
		err = v.quorate.moveTo(ctx, to)
	}
	if err != nil {
		return err
	}
	handover, err := v.awaitHandover(ctx, v.client, requested, from)
	if err == nil {
		v.record(e, handover.First.At.Monotonic-handover.Last.At.Monotonic)
	}
	return err
}

// moveAndFreezeAPI holds the target's messages back until the API server is frozen. The owner keeps serving meanwhile.
func (v variants) moveAndFreezeAPI(ctx context.Context, to string) error {
	const (
		hold = "add table inet hold; add chain inet hold out { type filter hook output priority 0; }; " +
			"add rule inet hold out ip daddr { 10.77.1.11-10.77.1.13, 10.77.2.11-10.77.2.13 } meta l4proto tcp drop"
		watchDelay = 100 * time.Millisecond
	)
	if _, err := v.lab.Exec(ctx, to, "nft", hold); err != nil {
		return err
	}
	if err := v.quorate.moveTo(ctx, to); err != nil {
		return err
	}
	withdrawn := func(g *v1alpha1.ResourceGroup) bool { return g.Status.Assignment.Target == to }
	if err := v.quorate.cluster.WaitGroup(ctx, timeout, group, "is withdrawn", withdrawn); err != nil {
		return err
	}
	if err := errors.Join(sleep(ctx, watchDelay), v.lab.FreezeAPI(ctx)); err != nil {
		return err
	}
	_, err := v.lab.Exec(ctx, to, "nft", "delete table inet hold")
	return err
}

// loseManager cuts the power of a host that runs both the workload and the leading manager.
func (v variants) loseManager(ctx context.Context, pause time.Duration) error {
	leader, err := v.quorate.cluster.Leader(ctx, v1alpha1.SystemNamespace)
	if err != nil {
		return err
	}
	host, _, _ := strings.Cut(leader, "_")
	if err := v.quorate.moveTo(ctx, host); err != nil {
		return err
	}
	if err := v.restOn(ctx, host, pause); err != nil {
		return err
	}
	kill, err := v.lab.Kill(ctx, host)
	if err != nil {
		return err
	}
	handover, err := v.awaitHandover(ctx, v.client, kill.Cut, host)
	if err != nil {
		return err
	}
	v.record(managerDeath, handover.First.At.Monotonic-kill.Cut.Monotonic)
	err = observe.Wait(ctx, timeout, "the API shows the failover", func(ctx context.Context) (bool, string, error) {
		g, err := v.quorate.cluster.Group(ctx, group)
		return err == nil && g.Status.Owner == handover.First.Host, "", err
	})
	if err != nil {
		return err
	}
	return errors.Join(v.quorate.cluster.WaitNodes(ctx, timeout, v1alpha1.NodeDown, host), v.lab.Start(ctx, host), v.startServer(ctx, host))
}

func (v variants) restOn(ctx context.Context, host string, pause time.Duration) error {
	if _, err := v.settleOn(ctx, host); err != nil {
		return err
	}
	return sleep(ctx, pause)
}
