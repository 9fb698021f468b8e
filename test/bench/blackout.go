package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/test/lab"
)

// blackoutLength is the longest loss of all heartbeats that the defaults are meant to ride out.
const blackoutLength = 30 * time.Second

// blackout cuts all heartbeats, and measures the time from their return to the first answer.
func (b *bench) blackout(ctx context.Context) error {
	each := func(change func(context.Context, lab.Link) error) (err error) {
		for _, host := range stockHosts[1:] {
			err = errors.Join(err, change(ctx, lab.Link{A: host, B: "all"}))
		}
		return err
	}
	if err := each(b.lab.Cut); err != nil {
		return err
	}
	time.Sleep(blackoutLength)
	waiting, cancel := context.WithTimeout(ctx, recovery)
	defer cancel()
	probe, err := b.lab.Probe(waiting, lab.ProbeOptions{URL: shopURL})
	if err != nil {
		return err
	}
	defer probe.Stop()
	begin := time.Now()
	if err := each(b.lab.Heal); err != nil {
		return err
	}
	if err := probe.Answered(waiting); err != nil {
		return fmt.Errorf("after a blackout: %w", err)
	}
	b.add("blackout of 30 s: network back to first answer", "1 s", time.Since(begin))
	return nil
}
