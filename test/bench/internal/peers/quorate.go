package peers

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const group = "shop"

// heartbeat holds the Cluster's heartbeat settings. The zero value selects the defaults.
type heartbeat struct {
	Interval  time.Duration
	Threshold int
}

func (h heartbeat) String() string {
	return fmt.Sprintf("`interval: %s`, `threshold: %d`", h.Interval, h.Threshold)
}

// quorate has an agent on each host, managers on the first two, and an API server on a host of its own.
type quorate struct {
	workload  workload
	heartbeat heartbeat
	cluster   *observe.Cluster
	// generation is the victim's, when the cluster last settled.
	generation int64
}

func (q *quorate) prepare(options *lab.Options, dir string) error {
	manifests, err := render("quorate.yaml.tmpl", struct {
		Hosts     []string
		Heartbeat heartbeat
		FullStack bool
	}{hosts, q.heartbeat, q.workload == fullStack})
	if err != nil {
		return err
	}
	options.Manifests = filepath.Join(dir, "quorate.yaml")
	return os.WriteFile(options.Manifests, []byte(manifests), 0o600)
}

func (q *quorate) start(_ context.Context, l *lab.Lab) (err error) {
	q.cluster, err = observe.New(l.Kubeconfig(), "demo")
	return err
}

// rejoin only waits, because the lab starts the agent at boot. Until the generation changes, the state Up may be from before the
// power cut.
func (q *quorate) rejoin(ctx context.Context) error {
	return observe.Wait(ctx, timeout, victim+" has a new generation", func(ctx context.Context) (bool, string, error) {
		n, err := q.cluster.Node(ctx, victim)
		if err != nil {
			return false, "", err
		}
		return n.Status.Generation > q.generation, fmt.Sprint("generation ", n.Status.Generation), nil
	})
}

func (q *quorate) settle(ctx context.Context) (owner string, err error) {
	if err := q.cluster.WaitNodes(ctx, timeout, v1alpha1.NodeUp, hosts...); err != nil {
		return "", err
	}
	n, err := q.cluster.Node(ctx, victim)
	if err != nil {
		return "", err
	}
	q.generation = n.Status.Generation
	err = q.cluster.WaitGroup(ctx, timeout, group, "is online", func(g *v1alpha1.ResourceGroup) bool {
		owner = g.Status.Owner
		_, moving := g.Annotations[v1alpha1.MoveToAnnotation]
		return !moving && g.Status.State == v1alpha1.GroupOnline && g.Status.Assignment != nil && g.Status.Assignment.Node == owner
	})
	return owner, err
}

func (q *quorate) move(ctx context.Context, _ string) error {
	return q.moveTo(ctx, victim)
}

func (q *quorate) moveTo(ctx context.Context, host string) error {
	return q.cluster.Annotate(ctx, group, v1alpha1.MoveToAnnotation, host)
}
