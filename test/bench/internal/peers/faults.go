package peers

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/probe"
	"github.com/quorate/quorate/test/lab/protocol"
)

// rest is the pause between a settled cluster and the next event, so that no event pays for the one before it.
const rest = 400 * time.Millisecond

// slowRequests is the time between requests if each one syncs a disk, or if the CPUs are saturated.
const slowRequests = 5 * time.Millisecond

// timeEvents repeats a power cut of the victim, and a planned move back to it. It reports each time as soon as it has it.
func (c *cluster) timeEvents(ctx context.Context, runs int, record func(event, time.Duration)) (err error) {
	interval := slowRequests
	if c.workload == addressOnly {
		interval = time.Millisecond
	}
	client, err := c.startClient(ctx, interval)
	if err != nil {
		return err
	}
	defer func() {
		_, stopErr := client.Stop()
		err = errors.Join(err, stopErr)
	}()
	for _, slot := range rand.Perm(runs) {
		// Each run has a random phase within its own share of the period, so that even a few runs cover the period.
		pause := rest + time.Duration((float64(slot)+rand.Float64())/float64(runs)*float64(c.configuration.period))
		took, err := c.timeDeath(ctx, client, pause)
		if err != nil {
			return fmt.Errorf("%s: %w", hostDeath, err)
		}
		record(hostDeath, took)
		if err := c.powerOn(ctx); err != nil {
			return fmt.Errorf("restarting %s: %w", victim, err)
		}
		if took, err = c.timeMove(ctx, client, pause); err != nil {
			return fmt.Errorf("%s: %w", plannedMove, err)
		}
		record(plannedMove, took)
	}
	if q, ours := c.product.(*quorate); ours && c.configuration.name == quorateDefault {
		return variants{cluster: c, quorate: q, client: client, record: record}.run(ctx, min(runs, maxVariantRuns))
	}
	return nil
}

// timeDeath returns the time from the power cut to the first answer of another host.
func (c *cluster) timeDeath(ctx context.Context, client *lab.Probe, pause time.Duration) (time.Duration, error) {
	if _, err := c.settleOn(ctx, victim); err != nil {
		return 0, err
	}
	if err := sleep(ctx, pause); err != nil {
		return 0, err
	}
	kill, err := c.lab.Kill(ctx, victim)
	if err != nil {
		return 0, err
	}
	handover, err := c.awaitHandover(ctx, client, kill.Cut, victim)
	return handover.First.At.Monotonic - kill.Cut.Monotonic, err
}

func (c *cluster) powerOn(ctx context.Context) error {
	if err := c.lab.Start(ctx, victim); err != nil {
		return err
	}
	if err := c.startServer(ctx, victim); err != nil {
		return err
	}
	return c.rejoin(ctx)
}

// timeMove returns the time from the old owner's last answer to the new owner's first.
func (c *cluster) timeMove(ctx context.Context, client *lab.Probe, pause time.Duration) (time.Duration, error) {
	owner, err := c.settleOn(ctx, hosts[:2]...)
	if err != nil {
		return 0, err
	}
	if err := sleep(ctx, pause); err != nil {
		return 0, err
	}
	requested := protocol.Now()
	if err := c.move(ctx, owner); err != nil {
		return 0, err
	}
	handover, err := c.awaitHandover(ctx, client, requested, owner)
	return handover.First.At.Monotonic - handover.Last.At.Monotonic, err
}

// awaitHandover returns the first handover from the owner after the given instant. It asks the product nothing, because that would
// compete with the work that is being timed.
func (c *cluster) awaitHandover(ctx context.Context, client *lab.Probe, after lab.Instant, owner string) (probe.Handover, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		select {
		case <-ctx.Done():
			return probe.Handover{}, fmt.Errorf("no other host has answered in place of %s: %w", owner, ctx.Err())
		case e, open := <-client.Events():
			if !open {
				return probe.Handover{}, errors.New("the client has exited")
			}
			h := e.Handover
			if h == nil || h.First.At.Monotonic < after.Monotonic || h.Last.Host != owner {
				continue
			}
			if c.workload == fullStack && h.First.Count <= h.Last.Count {
				return *h, fmt.Errorf("the disk has lost visits: %s answered %d, and then %s answered %d", owner, h.Last.Count, h.First.Host, h.First.Count)
			}
			return *h, nil
		}
	}
}
