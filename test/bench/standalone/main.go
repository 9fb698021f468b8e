// Command standalone follows docs/standalone.md on bare hosts, and measures the set-up, the outages after power cuts and the
// memory. It fails if a figure is over its budget. `make bench-standalone` runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/test/internal/barehosts"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

func main() {
	cuts := flag.Int("repetitions", 5, "number of power cuts")
	flag.Parse()
	if err := run(max(*cuts, 1)); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

type bench struct {
	barehosts.Cluster
	overBudget []error
}

func run(cuts int) (err error) {
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	l, err := lab.Up(ctx, barehosts.Options(fmt.Sprint("bench-", os.Getpid()), 4), nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.Down(context.Background())) }()
	b := &bench{Cluster: barehosts.Cluster{Lab: l, Members: []string{"node-a", "node-b"}}}
	fmt.Printf("%-52s %8s %8s %8s\n", "", "median", "worst", "budget")
	if err := b.setUp(ctx); err != nil {
		return err
	}
	if err := b.cutPower(ctx, cuts); err != nil {
		return err
	}
	return errors.Join(b.overBudget...)
}

func (b *bench) report(name string, budget float64, values ...float64) {
	slices.Sort(values)
	worst := slices.Max(values)
	fmt.Printf("%-52s %8.3g %8.3g %8.3g\n", name, values[len(values)/2], worst, budget)
	if worst > budget {
		b.overBudget = append(b.overBudget, fmt.Errorf("over budget: %s", name))
	}
}

func (b *bench) setUp(ctx context.Context) error {
	guide, err := barehosts.NewGuide(".", b.Lab, io.Discard)
	if err != nil {
		return err
	}
	if err := guide.Type(ctx, barehosts.Install); err != nil {
		return err
	}
	installed := time.Now()
	if err := guide.Type(ctx, barehosts.Form, barehosts.AddArbiter, barehosts.AddService); err != nil {
		return err
	}
	served, err := barehosts.AwaitWeb(ctx, b.Lab)
	if err != nil {
		return err
	}
	b.report("commands, with package installations", 8, float64(guide.Typed))
	b.report("installed packages to a served request (s)", 120, served.Sub(installed).Seconds())

	if err := guide.Type(ctx, barehosts.StoreOnDisk); err != nil {
		return err
	}
	if err := barehosts.Connect(ctx, b.Lab, "node-a"); err != nil {
		return err
	}
	if b.API, err = observe.New(b.Lab.Kubeconfig(), "default"); err != nil {
		return err
	}
	b.Writer, err = barehosts.StartWriter(ctx, b.Lab.Kubeconfig())
	return err
}

func (b *bench) cutPower(ctx context.Context, cuts int) error {
	web, api := make([]float64, cuts), make([]float64, cuts)
	controlPlane, arbiter := make([]float64, cuts), make([]float64, cuts)
	for i := range cuts {
		host, err := b.Settle(ctx)
		if err != nil {
			return err
		}
		controlPlane[i], err = b.megabytes(ctx, host, "quorate", "etcd", "kube-apiserver", "kube-controller", "quorate-manager")
		if err != nil {
			return err
		}
		if arbiter[i], err = b.megabytes(ctx, barehosts.Arbiter, "quorate-arbiter"); err != nil {
			return err
		}
		outages, err := b.CutPower(ctx)
		if err != nil {
			return err
		}
		web[i], api[i] = outages.Web.Seconds(), outages.API.Seconds()
	}
	b.report("power cut of the API's host: nginx answers (s)", 2, web...)
	b.report("power cut of the API's host: the API writes (s)", 15, api...)
	b.report("control plane, with the manager (MB, PSS)", 500, controlPlane...)
	b.report("arbiter (MB, PSS)", 20, arbiter...)
	return nil
}

// megabytes adds up proportional set sizes, which count the pages of a shared binary once. Process names have at most 15 characters.
func (b *bench) megabytes(ctx context.Context, host string, processes ...string) (total float64, err error) {
	const script = `awk '$1 == "Pss:" { print $2 }' "/proc/$(pgrep --oldest --exact "$0")/smaps_rollup"`
	for _, name := range processes {
		out, err := b.Lab.Exec(ctx, host, "sh", "-ec", script, name)
		if err != nil {
			return 0, fmt.Errorf("memory of %s on %s: %w", name, host, err)
		}
		kibibytes, err := strconv.ParseFloat(strings.TrimSpace(out), 64)
		if err != nil {
			return 0, err
		}
		total += kibibytes * 1024 / 1e6
	}
	return total, nil
}
