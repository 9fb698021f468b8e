package peers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/test/lab"
)

// loopsPerCore is the number of busy loops for each core in the test under load.
const loopsPerCore = 2

// measureLoad runs the configurations side by side, with an address only, while busy loops use all cores.
func (o Options) measureLoad(ctx context.Context, configs []configuration, r *results) {
	clients := map[*cluster]*lab.Probe{}
	var anyLab *lab.Lab
	for _, config := range configs {
		c, err := o.startCluster(ctx, config, addressOnly)
		if err != nil {
			r.fail(config.name+", under load", err)
			continue
		}
		defer func() { r.fail(config.name+", under load", o.stopCluster(c, nil)) }()
		clients[c], anyLab = nil, c.lab
	}
	for c := range clients {
		client, err := c.startClient(ctx, slowRequests)
		if clients[c] = client; err != nil {
			r.fail(c.configuration.name+", under load", err)
			delete(clients, c)
		}
	}
	if len(clients) == 0 {
		return
	}
	fmt.Fprintf(o.Progress, "full CPU load for %s\n", o.Load)
	busy, loadErr := burn(ctx, anyLab, o.Load)
	r.fail("the CPU load", loadErr)
	r.busy = busy
	for c, client := range clients {
		report, err := client.Stop()
		r.fail(c.configuration.name+", under load", err)
		if err == nil && loadErr == nil {
			r.loaded[c.configuration.name] = report
		}
	}
}

// burn runs the busy loops, and returns the percentage of the time in which the machine's cores were busy. Each loop has a session
// of its own, because the kernel may share the CPU between sessions first.
func burn(ctx context.Context, l *lab.Lab, length time.Duration) (float64, error) {
	const timedOut = 124 // the exit code of timeout(1)
	idleBefore, totalBefore, err := cpuTicks()
	if err != nil {
		return 0, err
	}
	loops, ctx := errgroup.WithContext(ctx)
	for range loopsPerCore * runtime.NumCPU() {
		loops.Go(func() error {
			_, err := l.Exec(ctx, lab.Client, "setsid", "--wait", "timeout", fmt.Sprint(length.Seconds()), "sh", "-c", "while :; do :; done")
			if exit, ok := errors.AsType[*lab.ExitError](err); ok && exit.Code == timedOut {
				return nil
			}
			return errors.Join(errors.New("a busy loop has ended early"), err)
		})
	}
	if err := loops.Wait(); err != nil {
		return 0, err
	}
	idle, total, err := cpuTicks()
	return 100 * (1 - (idle-idleBefore)/(total-totalBefore)), err
}

// cpuTicks reads the machine's idle and total CPU time.
func cpuTicks() (idle, total float64, err error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, 0, err
	}
	var user, nice, system, ioWait, irq, softIRQ float64
	_, err = fmt.Sscanf(string(stat), "cpu %f %f %f %f %f %f %f", &user, &nice, &system, &idle, &ioWait, &irq, &softIRQ)
	return idle + ioWait, user + nice + system + idle + ioWait + irq + softIRQ, err
}
