package peers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// cluster is a lab in which one product runs one workload.
type cluster struct {
	product
	configuration configuration
	workload      workload
	lab           *lab.Lab
	idleCore      string
}

// startCluster returns when the victim runs the workload. After an error, nothing is left running.
func (o Options) startCluster(ctx context.Context, config configuration, w workload) (*cluster, error) {
	c := &cluster{product: config.create(w), configuration: config, workload: w, idleCore: o.idleCore}
	dir, err := os.MkdirTemp("", "quorate-bench-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	_, variant, _ := strings.Cut(strings.ReplaceAll(config.name, ".", ""), "-") // the name of a lab has at most 20 characters
	options := lab.Options{Name: o.Name + "-" + config.name[:1] + variant, Hosts: len(hosts), Disks: 1}
	if err := c.prepare(&options, dir); err != nil {
		return nil, err
	}
	if c.lab, err = lab.Up(ctx, options, nil); err != nil {
		return nil, err
	}
	if err := c.deploy(ctx); err != nil {
		return nil, o.stopCluster(c, err)
	}
	return c, nil
}

func (c *cluster) deploy(ctx context.Context) error {
	for _, host := range hosts {
		if err := c.startServer(ctx, host); err != nil {
			return err
		}
	}
	if err := c.start(ctx, c.lab); err != nil {
		return err
	}
	owner, err := c.settle(ctx)
	if err != nil || owner == victim {
		return err
	}
	if err := c.move(ctx, owner); err != nil {
		return err
	}
	_, err = c.settleOn(ctx, victim)
	return err
}

// settleOn waits until the cluster has settled with one of the given owners. A product's status may lag behind what the client sees.
func (c *cluster) settleOn(ctx context.Context, owners ...string) (owner string, err error) {
	err = observe.Wait(ctx, timeout, "the workload runs on "+strings.Join(owners, " or "), func(ctx context.Context) (_ bool, _ string, err error) {
		owner, err = c.settle(ctx)
		return slices.Contains(owners, owner), "it is on " + owner, err
	})
	return owner, err
}

// startServer starts the server on a host, unless the product does that.
func (c *cluster) startServer(ctx context.Context, host string) error {
	if c.workload != addressOnly {
		return nil
	}
	_, err := c.lab.Exec(ctx, host, "sh", "-c", "setsid "+c.onIdleCore()+" quorate-visits --listen :80 --file /run/visits >/dev/null 2>&1 </dev/null &")
	return err
}

// startClient starts the lab's probe, which opens a new connection at each interval, and waits for its first answer.
func (c *cluster) startClient(ctx context.Context, interval time.Duration) (*lab.Probe, error) {
	client, err := c.lab.Probe(ctx, lab.ProbeOptions{URL: "http://" + virtualIP + "/", Interval: interval})
	if err != nil {
		return nil, err
	}
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := errors.Join(client.Answered(waiting), c.moveClientToIdleCore(ctx)); err != nil {
		_, stopErr := client.Stop()
		return nil, errors.Join(err, stopErr)
	}
	return client, nil
}

// stopCluster takes the lab down, even after an interrupt. It adds its own errors to the given one.
func (o Options) stopCluster(c *cluster, err error) error {
	if o.Logs != "" {
		err = errors.Join(err, c.lab.CopyLogs(o.Logs))
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	return errors.Join(err, c.lab.Down(ctx))
}

func requirePrograms(paths ...string) error {
	for _, path := range paths {
		if _, err := os.Stat(path); err != nil {
			return fmt.Errorf("%w: run make bench-peers, which installs the peers", err)
		}
	}
	return nil
}

func sleep(ctx context.Context, d time.Duration) error {
	return tick.Sleep(ctx, d)
}
