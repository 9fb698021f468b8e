// Package peers compares Quorate with Debian's Pacemaker and keepalived in one run. Every product gets a lab of the same shape, the
// same server, the same client and the same faults. docs/performance.md describes the method.
package peers

import (
	"context"
	"embed"
	"fmt"
	"strings"
	"text/template"
	"time"

	"github.com/quorate/quorate/test/lab"
)

// The heartbeat settings of tuned Quorate: the fastest that docs/concepts/quorum.md recommends.
const (
	tunedInterval  = 20 * time.Millisecond
	tunedThreshold = 6
)

// Names of the configurations, for --products and in the tables.
const (
	quorateDefault    = "quorate"
	quorateTuned      = "quorate-tuned"
	pacemakerDefault  = "pacemaker"
	pacemakerTuned    = "pacemaker-tuned"
	keepalivedDefault = "keepalived"
	keepalivedFast    = "keepalived-0.1s"
	keepalivedTuned   = "keepalived-tuned"
)

// workload is what a product moves between hosts.
type workload string

const (
	// addressOnly is a virtual IP. The server runs on every host, outside the product's control.
	addressOnly workload = "address only"
	// fullStack is a shared disk, a virtual IP, and a server that depends on both.
	fullStack workload = "disk, address and process"
)

var workloads = []workload{addressOnly, fullStack}

const (
	// victim is the host that loses power, and the target of every planned move. It never runs Quorate's manager or Pacemaker's
	// designated controller.
	victim = "node-c"
	// survivor is the host on which administrative commands run.
	survivor = "node-a"
	// virtualIP is the address that the client uses.
	virtualIP = "10.77.2.101"
	// timeout bounds every wait for a product.
	timeout = time.Minute
)

var hosts = []string{survivor, "node-b", victim}

// product is a cluster manager that runs one workload in one lab.
type product interface {
	// prepare adds the product's needs to the options of its lab. It may write files to dir.
	prepare(options *lab.Options, dir string) error
	// start forms the cluster.
	start(ctx context.Context, l *lab.Lab) error
	// rejoin starts the product on the victim, after the victim has been powered on.
	rejoin(ctx context.Context) error
	// settle waits until all hosts are members and the workload runs on exactly one, which it returns.
	settle(ctx context.Context) (owner string, err error)
	// move requests a planned move from the owner to the victim.
	move(ctx context.Context, owner string) error
}

// configuration is a product with its settings.
type configuration struct {
	name, settings string
	// baseline names the configuration of Quorate that ratios refer to.
	baseline string
	// period is the cycle of the failure detector. Faults are spread evenly over it.
	period time.Duration
	// runs is the default number of runs of each workload that the product supports.
	runs map[workload]int
	// loaded says that the configuration takes part in the test under CPU load.
	loaded bool
	create func(workload) product
}

// configurations lists everything that is measured. The numbers of runs keep the benchmark within 25 minutes.
func configurations(tuned heartbeat) []configuration {
	return []configuration{
		{
			name: quorateDefault, settings: "defaults", baseline: quorateDefault, period: 250 * time.Millisecond,
			runs:   map[workload]int{addressOnly: 10, fullStack: 20},
			create: func(w workload) product { return &quorate{workload: w} },
		},
		{
			name: quorateTuned, settings: tuned.String(), baseline: quorateTuned, period: tuned.Interval, loaded: true,
			runs:   map[workload]int{addressOnly: 20, fullStack: 5},
			create: func(w workload) product { return &quorate{workload: w, heartbeat: tuned} },
		},
		{
			// An idle ring holds its token for about a fifth of the token timeout, which is 3,650 ms for three nodes.
			name: pacemakerDefault, settings: "defaults", baseline: quorateDefault, period: 700 * time.Millisecond,
			runs:   map[workload]int{addressOnly: 3, fullStack: 3},
			create: func(w workload) product { return &pacemaker{workload: w} },
		},
		{
			name: pacemakerTuned, settings: "`token: 300`, `token_coefficient: 0`, `knet_ping_timeout: 2000`", baseline: quorateTuned,
			period: 60 * time.Millisecond, runs: map[workload]int{addressOnly: 5, fullStack: 5}, loaded: true,
			create: func(w workload) product { return &pacemaker{workload: w, token: 300} },
		},
		{
			name: keepalivedDefault, settings: "defaults, priorities 100, 90, 80", baseline: quorateDefault, period: time.Second,
			runs:   map[workload]int{addressOnly: 3},
			create: func(workload) product { return &keepalived{advert: time.Second, priority: 100} },
		},
		{
			name: keepalivedFast, settings: "`advert_int 0.1`, priorities 100, 90, 80", baseline: quorateTuned, period: 100 * time.Millisecond,
			runs:   map[workload]int{addressOnly: 10},
			create: func(workload) product { return &keepalived{advert: 100 * time.Millisecond, priority: 100} },
		},
		{
			// A backup waits for (256 - priority) / 256 of an interval before it takes over, so high priorities are faster.
			name: keepalivedTuned, settings: "`advert_int 0.1`, priorities 250, 240, 230, real-time scheduling", baseline: quorateTuned,
			period: 100 * time.Millisecond, runs: map[workload]int{addressOnly: 10}, loaded: true,
			create: func(workload) product {
				return &keepalived{advert: 100 * time.Millisecond, priority: 250, realtime: true}
			},
		},
	}
}

//go:embed files
var files embed.FS

var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"virtualIP": func() string { return virtualIP },
	// The lab's networks are hb (1) and lan (2).
	"address": func(network, host int) string { return fmt.Sprintf("10.77.%d.%d", network, 11+host) },
}).ParseFS(files, "files/*"))

// render fills in one of the templates in the directory files.
func render[T any](name string, values T) (string, error) {
	var text strings.Builder
	err := templates.ExecuteTemplate(&text, name, values)
	return text.String(), err
}

// runScript runs a template as a shell script on a host.
func runScript[T any](ctx context.Context, l *lab.Lab, host, name string, values T) error {
	script, err := render(name, values)
	if err != nil {
		return err
	}
	var problems strings.Builder
	if err := l.ExecStreams(ctx, lab.Streams{In: strings.NewReader(script), Err: &problems}, host, "sh", "-e"); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, problems.String())
	}
	return nil
}
