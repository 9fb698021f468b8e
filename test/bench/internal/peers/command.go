package peers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// Options select what the benchmark measures.
type Options struct {
	// Name is the prefix of the labs' names.
	Name string
	// Products are names of configurations.
	Products []string
	// Workload is "address", "disk", or empty for both.
	Workload string
	// Repetitions replaces each configuration's number of runs, unless it is negative.
	Repetitions int
	// Idle and Load are the lengths of those measurements. Zero skips one.
	Idle, Load time.Duration
	// IdleCore reserves a core for the client and the servers of the workload "address".
	IdleCore bool
	// Logs is a directory that receives the logs of every lab, or empty.
	Logs string
	// Chart is a file that receives a chart of the medians, or empty.
	Chart         string
	Out, Progress io.Writer
	tuned         heartbeat
	// idleCore is the number of the reserved core, or empty.
	idleCore string
}

// Command is `quorate-lab bench peers`.
func Command() *cobra.Command {
	var o Options
	command := &cobra.Command{
		Use:   "peers",
		Short: "Compare failovers, moves and idle cost with Pacemaker and keepalived, at defaults and tuned",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			o.Out, o.Progress = c.OutOrStdout(), c.ErrOrStderr()
			c.SilenceUsage = true
			return o.run(c.Context())
		},
	}
	flags := command.Flags()
	flags.StringVar(&o.Name, "name", "peers", "prefix of the labs' names")
	flags.StringSliceVar(&o.Products, "products", allNames(), "configurations to measure")
	flags.StringVar(&o.Workload, "workload", "", `measure only "address" (address only) or "disk" (disk, address and process)`)
	flags.IntVar(&o.Repetitions, "repetitions", -1, "host deaths and planned moves per product and workload; -1 selects 3 to 20, by product")
	flags.DurationVar(&o.Idle, "idle", 10*time.Second, "length of each measurement of idle cost; 0 skips them")
	flags.DurationVar(&o.Load, "load", 10*time.Minute, "length of the test for false failovers under full CPU load; 0 skips it")
	flags.BoolVar(&o.IdleCore, "idle-core", false, "keep the products off one core, which then runs only the client and the address's servers")
	flags.StringVar(&o.Logs, "logs", "", "directory that receives the logs of every lab")
	flags.StringVar(&o.Chart, "chart", "", "SVG file that receives a chart of the medians")
	flags.DurationVar(&o.tuned.Interval, "tuned-interval", tunedInterval, "heartbeat.interval of "+quorateTuned)
	flags.IntVar(&o.tuned.Threshold, "tuned-threshold", tunedThreshold, "heartbeat.threshold of "+quorateTuned)
	return command
}

func allNames() (names []string) {
	for _, config := range configurations(heartbeat{}) {
		names = append(names, config.name)
	}
	return names
}

// selection returns the configurations and workloads that the flags select.
func (o Options) selection() ([]configuration, []workload, error) {
	for _, name := range o.Products {
		if !slices.Contains(allNames(), name) {
			return nil, nil, fmt.Errorf("flag --products: unknown name %q: choose from %s", name, strings.Join(allNames(), ", "))
		}
	}
	selected, known := map[string][]workload{"": workloads, "address": {addressOnly}, "disk": {fullStack}}[o.Workload]
	if !known {
		return nil, nil, fmt.Errorf(`flag --workload: use "address" or "disk", not %q`, o.Workload)
	}
	if o.tuned.Interval <= 0 {
		return nil, nil, errors.New("flag --tuned-interval: use a positive duration")
	}
	return slices.DeleteFunc(configurations(o.tuned), func(c configuration) bool { return !slices.Contains(o.Products, c.name) }), selected, nil
}

// run measures one configuration after another. It prints whatever it has measured, also after errors or an interrupt.
func (o Options) run(ctx context.Context) error {
	configs, selected, err := o.selection()
	if err != nil {
		return err
	}
	if o.IdleCore {
		if o.idleCore, err = reserveCore(ctx); err != nil {
			return err
		}
	}
	began, r := time.Now(), newResults(configs, o.Load)
	for _, config := range configs {
		supported := slices.DeleteFunc(slices.Clone(selected), func(w workload) bool { return config.runs[w] == 0 })
		for i, w := range supported {
			if ctx.Err() == nil {
				r.fail(fmt.Sprintf("%s, %s", config.name, w), o.measure(ctx, config, w, i == len(supported)-1 && o.Idle > 0, r))
			}
		}
	}
	if o.Chart != "" {
		r.fail("chart", os.WriteFile(o.Chart, []byte(r.chart()), 0o644))
	}
	if o.Load > 0 && ctx.Err() == nil {
		fmt.Fprintf(o.Progress, "Results before the test under load:\n\n%s\n", r.timings())
		o.measureLoad(ctx, slices.DeleteFunc(slices.Clone(configs), func(c configuration) bool { return !c.loaded }), r)
	}
	fmt.Fprintf(o.Out, "%s\nThe run took %s on %d cores. %s\n", r, time.Since(began).Round(time.Second), runtime.NumCPU(), peerVersions())
	return errors.Join(append(r.failures, ctx.Err())...)
}

// measure gives a configuration a lab of its own for one workload.
func (o Options) measure(ctx context.Context, config configuration, w workload, idle bool, r *results) (err error) {
	runs := o.Repetitions
	if runs < 0 {
		runs = config.runs[w]
	}
	if runs == 0 && !idle {
		return nil
	}
	progress := func(text string) {
		fmt.Fprintf(o.Progress, "%s %s, %s: %s\n", time.Now().Format(time.TimeOnly), config.name, w, text)
	}
	defer func() {
		if err != nil {
			progress(err.Error())
		}
	}()
	progress("starting")
	c, err := o.startCluster(ctx, config, w)
	if err != nil {
		return err
	}
	defer func() { err = o.stopCluster(c, err) }()
	if idle {
		progress("idle")
		r.idle[config.name], err = c.measureIdle(ctx, o.Idle)
	}
	if runs == 0 {
		return err
	}
	return errors.Join(err, c.timeEvents(ctx, runs, func(e event, took time.Duration) {
		progress(fmt.Sprintf("%s %s", e, milliseconds(took)))
		key := series{config.name, e, w}
		r.times[key] = append(r.times[key], took)
	}))
}

// peerVersions names the installed packages of the peers.
func peerVersions() string {
	out, _ := exec.Command("dpkg-query", "--show", "--showformat", "${Package} ${Version}, ", "pacemaker", "corosync", "keepalived").Output()
	if len(out) == 0 { // dpkg-query also fails if only some are missing
		return ""
	}
	return "Debian packages: " + strings.TrimSuffix(string(out), ", ") + "."
}
