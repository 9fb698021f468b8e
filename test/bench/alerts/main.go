// Command alerts measures the delay, the number and the cost of notifications on a lab of three hosts.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/test/internal/inbox"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

var (
	bin    = flag.String("bin", "bin", "directory with the programs")
	window = flag.Duration("cpu", time.Minute, "length of each measurement of the agents' CPU use; 0 skips it")
	idle   = flag.Duration("idle", 20*time.Minute, "time to wait for false alarms; 0 skips it")
	load   = flag.Bool("load", true, "keep all cores busy during that time")
	groups = flag.Int("groups", 1000, "number of groups that fail over together; 0 skips all failures")
)

var hosts = []string{"node-a", "node-b", "node-c"}

type bench struct {
	*lab.Lab
	api   *observe.Cluster
	inbox *inbox.Inbox
}

func main() {
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	b := &bench{}
	options := lab.Options{Name: fmt.Sprint("alerts-", os.Getpid()), BinDir: *bin, Manifests: "config/samples/demo"}
	if b.Lab, err = lab.Up(ctx, options, nil); err != nil {
		return err
	}
	defer b.Down(context.WithoutCancel(ctx))
	if b.api, err = observe.New(b.AdminKubeconfig(), "demo"); err != nil {
		return err
	}
	if b.inbox, err = inbox.Start(ctx, b.Lab); err != nil {
		return err
	}
	for _, step := range []func(context.Context) error{b.cost, b.falseAlarms, b.delays, b.massFailover} {
		if err := b.api.WaitNodes(ctx, time.Minute, v1alpha1.NodeUp, hosts...); err != nil {
			return err
		}
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) cost(ctx context.Context) error {
	if err := b.printCPU(ctx, "without a receiver"); err != nil {
		return err
	}
	add := proc.Command{
		Path: filepath.Join(*bin, "kubectl-quorate"),
		Args: []string{"--kubeconfig", b.AdminKubeconfig(), "alerts", "add", "hook", "--webhook", b.inbox.URL},
	}
	if _, err := proc.Output(ctx, add); err != nil {
		return err
	}
	return b.printCPU(ctx, "with a receiver")
}

func (b *bench) printCPU(ctx context.Context, what string) error {
	const script = `cat /proc/$(pgrep -of 'quorate-agent run')/task/*/schedstat | awk '{n += $1} END {print n / 1e9}'`
	if err := tick.Sleep(ctx, 15*time.Second); err != nil || *window == 0 {
		return err
	}
	used := make([]float64, len(hosts))
	for _, sign := range []float64{-1, 1} {
		for i, host := range hosts {
			out, err := b.Exec(ctx, host, "sh", "-c", script)
			seconds, parseErr := strconv.ParseFloat(strings.TrimSpace(out), 64)
			if err := cmp.Or(err, parseErr); err != nil {
				return err
			}
			used[i] += sign * 100 * seconds / window.Seconds()
		}
		if sign < 0 {
			tick.Sleep(ctx, *window)
		}
	}
	fmt.Printf("idle agents %s, in %% of a core: %.2f\n", what, used)
	return nil
}

func (b *bench) falseAlarms(ctx context.Context) error {
	if *idle == 0 {
		return nil
	}
	began := time.Now()
	for _, host := range hosts {
		if err := cmp.Or(b.KillProcess(ctx, host, "agent"), tick.Sleep(ctx, 5*time.Second)); err != nil {
			return err
		}
	}
	busy, cancel := context.WithTimeout(ctx, *idle)
	defer cancel()
	for range runtime.NumCPU() {
		go func() {
			for *load && busy.Err() == nil {
				runtime.Gosched()
			}
		}()
	}
	<-busy.Done()
	b.printMessages(fmt.Sprintf("a restart of each agent and %s of idling", *idle), began)
	return ctx.Err()
}

func (b *bench) printMessages(what string, since time.Time) {
	messages := b.inbox.Since(since)
	fmt.Printf("messages for %s: %d\n", what, len(messages))
	for _, m := range messages {
		fmt.Printf("  after %s: %.70q\n", m.Received.Sub(since).Round(time.Second), m.Alerts)
	}
}

// delays cuts the power of node-a, which is the sender.
func (b *bench) delays(ctx context.Context) error {
	if *groups == 0 {
		return nil
	}
	if err := b.delay(ctx, "with the API"); err != nil {
		return err
	}
	return cmp.Or(b.StopAPI(ctx), b.delay(ctx, "without the API"), b.StartAPI(ctx))
}

func (b *bench) delay(ctx context.Context, what string) error {
	began := time.Now()
	if _, err := b.Kill(ctx, hosts[0]); err != nil {
		return err
	}
	_, at, err := b.inbox.Await(ctx, began, "firing NodeDown")
	if err := cmp.Or(err, b.Start(ctx, hosts[0])); err != nil {
		return err
	}
	fmt.Printf("from a host's death to the message, %s: %.1f s\n", what, at.Sub(began).Seconds())
	_, _, err = b.inbox.Await(ctx, began, "resolved NodeDown")
	b.printMessages("that death and the return", began)
	return err
}

func (b *bench) massFailover(ctx context.Context) error {
	if *groups == 0 {
		return nil
	}
	for i := range *groups {
		name := metav1.ObjectMeta{Namespace: "demo", Name: fmt.Sprint("g", i)}
		g := &v1alpha1.ResourceGroup{ObjectMeta: name}
		g.Spec = v1alpha1.ResourceGroupSpec{ClusterName: "demo", PreferredOwners: []string{hosts[2], hosts[i%2]}}
		r := &v1alpha1.Resource{ObjectMeta: name}
		r.Spec = v1alpha1.ResourceSpec{GroupName: g.Name, Type: v1alpha1.TypeGenericApplication}
		r.Spec.GenericApplication = &v1alpha1.GenericApplication{Command: []string{"/usr/bin/sleep", "86400"}}
		if err := cmp.Or(b.api.Create(ctx, g), b.api.Create(ctx, r)); err != nil {
			return err
		}
	}
	if err := b.settle(ctx, ""); err != nil {
		return err
	}
	began := time.Now()
	if _, err := b.Kill(ctx, hosts[2]); err != nil {
		return err
	}
	err := b.settle(ctx, hosts[2])
	b.printMessages(fmt.Sprintf("the failover of %d groups", *groups), began)
	return err
}

// settle waits until all groups are online, none on the lost host, and no message can be due any more.
func (b *bench) settle(ctx context.Context, lost string) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	for tick.Sleep(ctx, 10*time.Second) == nil {
		var list v1alpha1.ResourceGroupList
		err := b.api.List(ctx, &list)
		settled := !slices.ContainsFunc(list.Items, func(g v1alpha1.ResourceGroup) bool {
			return g.Status.State != v1alpha1.GroupOnline || g.Status.Owner == lost
		})
		if err == nil && settled {
			return tick.Sleep(ctx, 70*time.Second)
		}
	}
	return fmt.Errorf("the groups have not come online: %w", ctx.Err())
}
