package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/test/internal/machineguest"
	"github.com/quorate/quorate/test/internal/machinelab"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	source = machinelab.Source
	target = machinelab.Target
	// settle lets a host finish its boot, or a guest its move, before the next measurement.
	settle = 5 * time.Second
)

// guest is the counter guest with 256 MiB, which both products run.
type guest struct {
	*machinelab.Machine
	lab      *lab.Lab
	listener *machineguest.Listener
}

// newGuest writes the guest's disk. The caller closes the listener.
func newGuest(l *lab.Lab) (g *guest, err error) {
	g = &guest{Machine: machinelab.Counter(1, 256), lab: l}
	if err := g.WriteCounter(l, 0); err != nil {
		return nil, err
	}
	g.listener, err = machinelab.Listen(l)
	return g, err
}

func (g *guest) reports() []machineguest.Report { return g.listener.Reports(g.ID) }

// await returns the arrival of the first report of a kind after a time.
func (g *guest) await(ctx context.Context, kind machineguest.Kind, since time.Time) (at time.Time, err error) {
	err = observe.Wait(ctx, patience, "the guest reports", func(context.Context) (bool, string, error) {
		reports := g.reports()
		i := slices.IndexFunc(reports, func(r machineguest.Report) bool { return r.Kind == kind && r.At.After(since) })
		if i >= 0 {
			at = reports[i].At
		}
		return i >= 0, fmt.Sprintf("no report %c", kind), nil
	})
	return at, err
}

// resumptions receives the output of virsh event, and passes on when libvirt reports that a guest's CPUs run.
type resumptions chan time.Time

func (r resumptions) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte("Resumed")) && len(r) < cap(r) {
		r <- time.Now()
	}
	return len(text), nil
}

// cutPower returns the times from the death of source until QEMU runs on target, and until the guest's first write.
func (g *guest) cutPower(ctx context.Context) (runs, writes time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	resumed := make(resumptions, 1)
	go g.lab.ExecStreams(ctx, lab.Streams{Out: resumed}, target, "virsh", "event", "--event", "lifecycle", "--loop")
	if _, err := g.await(ctx, machineguest.Wrote, time.Now().Add(settle)); err != nil {
		return 0, 0, err
	}
	kill, err := g.lab.Kill(ctx, source)
	if err != nil {
		return 0, 0, err
	}
	cut := kill.Cut.Wall
	booted, err := g.await(ctx, machineguest.Booted, cut)
	if err != nil {
		return 0, 0, err
	}
	select {
	case at := <-resumed:
		return at.Sub(cut), booted.Sub(cut), nil
	case <-ctx.Done():
		return 0, 0, errors.New("libvirt has not reported the guest's start")
	}
}

// failovers returns the median time until QEMU runs. home must bring the guest to source, once that has power.
func (g *guest) failovers(ctx context.Context, product string, home func() error) (time.Duration, error) {
	var untilRunning, untilWriting []time.Duration
	for range *repetitions {
		if err := home(); err != nil {
			return 0, err
		}
		runs, writes, err := g.cutPower(ctx)
		if err != nil {
			return 0, err
		}
		untilRunning = append(untilRunning, runs)
		untilWriting = append(untilWriting, writes)
		if err := errors.Join(g.lab.Start(ctx, source), tick.Sleep(ctx, settle)); err != nil {
			return 0, err
		}
	}
	median := printTimes(product+", power cut until QEMU runs", untilRunning)
	printTimes(product+", power cut until the guest writes", untilWriting)
	_, err := machineguest.Check(g.reports())
	return median, err
}
