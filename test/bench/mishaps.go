package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
)

const (
	moveRow   = "planned move: outage"
	rebootRow = "reboot of the owner: outage"
	// faultLength is long enough for the back-off between retries to reach its cap.
	faultLength = 35 * time.Second
	reloads     = 20
)

var stockHosts = []string{"node-a", "node-b", "node-c"}

// Mishaps measures what reboots, firewall reloads and returning networks and storage cost clients on stock hosts.
func Mishaps(ctx context.Context, options Options) (err error) {
	options.Up.Hosts, options.Up.Manifests, options.Up.Systemd = len(stockHosts), options.Samples, true
	b := &bench{Options: options}
	defer func() { err = errors.Join(err, b.stopLab()) }()
	if err := b.startLab(ctx); err != nil {
		return err
	}
	powerCut := func(ctx context.Context) error { return b.hostDeath(ctx, "power cut of the owner", "node-a") }
	steps := slices.Repeat([]func(context.Context) error{b.plannedMove, b.reboot, powerCut}, max(options.Repetitions, 1))
	for range max(options.Repetitions, 1) {
		steps = append(steps, b.gatewayLost)
	}
	// Storage comes last: a host whose disks have just returned is not yet a target for a move.
	steps = append(steps, b.blackout, b.networkReturns, b.firewallReloads, b.storageReturns)
	for i, measure := range steps {
		fmt.Fprintf(b.Progress, "measurement %d of %d\n", i+1, len(steps))
		if err = b.home(ctx); err == nil {
			err = measure(ctx)
		}
		if err != nil {
			b.print()
			return err
		}
	}
	b.print()
	fmt.Fprintf(b.Out, "\nreboot / planned move, medians: %.2f (budget 1.5)\n", b.median(rebootRow).Seconds()/b.median(moveRow).Seconds())
	return nil
}

func (b *bench) median(what string) time.Duration {
	samples := b.rows[slices.IndexFunc(b.rows, func(r *row) bool { return r.what == what })].samples
	return slices.Sorted(slices.Values(samples))[len(samples)/2]
}

// probed reports what a client of the group shop sees while action runs.
func (b *bench) probed(ctx context.Context, action func() error) (*lab.ProbeReport, error) {
	probe, err := b.lab.Probe(ctx, lab.ProbeOptions{URL: shopURL})
	if err != nil {
		return nil, err
	}
	if err = probe.Answered(ctx); err == nil {
		err = action()
	}
	time.Sleep(settle)
	report, stopErr := probe.Stop()
	return report, errors.Join(err, stopErr)
}

// reboot measures the first outage. The second one is the sample's failback, which is a planned move of its own.
func (b *bench) reboot(ctx context.Context) error {
	report, err := b.probed(ctx, func() error { return b.lab.Reboot(ctx, "node-a") })
	if err != nil {
		return err
	}
	if len(report.Outages) == 0 || !report.Outages[0].Ended {
		return fmt.Errorf("reboot: expected an outage that ends, got %v", report.Outages)
	}
	b.add(rebootRow, "1.5 x planned move", report.Outages[0].Length)
	return nil
}

// gatewayLost makes the clients' host a gateway, and cuts only the owner off from it.
func (b *bench) gatewayLost(ctx context.Context) error {
	for _, host := range stockHosts {
		if _, err := b.lab.Exec(ctx, host, "ip", "route", "replace", "192.0.2.0/24", "via", "10.77.2.250"); err != nil {
			return err
		}
	}
	time.Sleep(2 * time.Second)
	link := lab.Link{A: "node-a", B: lab.Client, Network: "lan"}
	report, err := b.probed(ctx, func() error {
		if err := b.lab.Cut(ctx, link); err != nil {
			return err
		}
		return b.cluster.WaitGroup(ctx, recovery, "shop", "has moved", func(g *v1alpha1.ResourceGroup) bool {
			return g.Status.State == v1alpha1.GroupOnline && g.Status.Owner != link.A
		})
	})
	if err != nil {
		return err
	}
	if len(report.Outages) == 0 || !report.Outages[0].Ended {
		return fmt.Errorf("lost gateway: expected an outage that ends, got %v", report.Outages)
	}
	b.add("the owner loses its gateway: outage", "10 s", report.Outages[0].Length)
	// A new agent does not distrust the network for having flapped.
	return errors.Join(b.lab.Heal(ctx, link), b.lab.Reboot(ctx, link.A))
}

func (b *bench) firewallReloads(ctx context.Context) error {
	report, err := b.probed(ctx, func() error {
		_, err := b.lab.Exec(ctx, "node-a", "sh", "-ec", fmt.Sprintf("for i in $(seq %d); do systemctl reload nftables; sleep 0.3; done", reloads))
		return err
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(b.Out, "\n%d firewall reloads: %d of %d requests failed (budget 0)\n", reloads, report.Failed, report.Sent)
	return nil
}

func (b *bench) networkReturns(ctx context.Context) error {
	shell := func(script string) func(string) error {
		return func(host string) error {
			_, err := b.lab.Exec(ctx, host, "sh", "-ec", script+"; networkctl reload; networkctl reconfigure lan0")
			return err
		}
	}
	const file = "/run/systemd/network/00-broken.network"
	return b.returns(ctx, "network returns on all hosts: outage", "10 s",
		shell(`mkdir -p /run/systemd/network; printf '[Match]\nName=lan0\n' >`+file), shell("rm "+file))
}

func (b *bench) storageReturns(ctx context.Context) error {
	return b.returns(ctx, "storage returns on all hosts: outage", "35 s",
		func(host string) error { return b.lab.DiskFail(ctx, host, 0) },
		func(host string) error { return b.lab.DiskHeal(ctx, host, 0) })
}

// returns breaks something on every host, and measures the time from the start of its repair to the first answer.
func (b *bench) returns(ctx context.Context, what, budget string, fail, repair func(host string) error) error {
	for _, host := range stockHosts {
		if err := fail(host); err != nil {
			return err
		}
	}
	time.Sleep(faultLength)
	ctx, cancel := context.WithTimeout(ctx, 2*recovery)
	defer cancel()
	probe, err := b.lab.Probe(ctx, lab.ProbeOptions{URL: shopURL})
	if err != nil {
		return err
	}
	defer probe.Stop()
	begin := time.Now()
	for _, host := range stockHosts {
		if err := repair(host); err != nil {
			return err
		}
	}
	if err := probe.Answered(ctx); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	b.add(what, budget, time.Since(begin))
	return nil
}
