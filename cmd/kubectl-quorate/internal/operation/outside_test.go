package operation

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/internal/testsupport/apiseam"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/snapshot"
)

// database is an API server, and a model of the agent that runs a database's primary.
type database struct {
	client.WithWatch
	t       *testing.T
	objects *snapshot.Objects
	res     *v1alpha1.Resource
	change  restore.Change

	// agentRestarts makes the agent ignore the first consent. promotionFails makes it lose the first promotion.
	agentRestarts, promotionFails bool

	job              v1alpha1.RestoreStatus
	record, applied  int
	ignored, failure string
	// restartsAt is when the agent acts on a request to fail, and convertedAt is when the promotion ends.
	restartsAt, convertedAt time.Time
}

func (d *database) begin(t *testing.T) {
	d.t = t
	d.objects = decisiontest.Large(1, 1)
	d.res = d.objects.Resources[0]
	d.res.Spec.Type = v1alpha1.TypePostgreSQL
	d.res.Spec.ResourceParameters = v1alpha1.ResourceParameters{PostgreSQL: &v1alpha1.PostgreSQL{Version: 18}}
}

func (d *database) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	list.(*v1alpha1.NodeList).Items = []v1alpha1.Node{*d.objects.Nodes[0].DeepCopy()}
	return nil
}

func (d *database) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	switch o := o.(type) {
	case *v1alpha1.Resource:
		d.res.DeepCopyInto(o)
	case *v1alpha1.ResourceGroup:
		d.objects.Groups[0].DeepCopyInto(o)
	}
	return nil
}

func (d *database) Patch(_ context.Context, o client.Object, _ client.Patch, _ ...client.PatchOption) error {
	d.res.Annotations = clone(o).GetAnnotations()
	d.step()
	return nil
}

func (d *database) version() string { return fmt.Sprint("5.", d.record+1) }

func (d *database) confirmed() bool {
	consent := d.res.Annotations[v1alpha1.ForcePromotionAnnotation]
	return consent != d.ignored && strings.Contains(consent, restore.Version(d.version(), d.job.ID))
}

// readRequests is the agent's reaction to the annotations.
func (d *database) readRequests() {
	if _, wanted := pendingRequest(d.res); wanted.ID != d.job.ID && d.convertedAt.IsZero() {
		d.job = v1alpha1.RestoreStatus{ID: wanted.ID, Phase: v1alpha1.RestorePrepared}
	}

	if consent := d.res.Annotations[v1alpha1.ForcePromotionAnnotation]; consent != "" && d.agentRestarts {
		d.agentRestarts = false
		d.ignored = consent
	} else if consent != d.ignored {
		d.ignored = ""
	}

	if token := d.res.Annotations[v1alpha1.SimulateFailureAnnotation]; token != d.failure {
		if !d.confirmed() || !d.restartsAt.IsZero() || d.applied > 0 {
			d.t.Error("the command has restarted the database without need")
		}
		d.failure = token
		d.restartsAt = time.Now().Add(time.Second)
	}
}

func (d *database) step() {
	d.readRequests()
	if !d.restartsAt.IsZero() && time.Now().After(d.restartsAt) && d.convertedAt.IsZero() {
		d.record++
		d.convertedAt = d.restartsAt.Add(2 * repeatAfter)
	}
	if !d.convertedAt.IsZero() && time.Now().After(d.convertedAt) {
		if !d.promotionFails {
			d.applied++
			d.job.Phase = v1alpha1.RestoreApplied
		}
		d.promotionFails = false
		d.restartsAt = time.Time{}
		d.convertedAt = time.Time{}
	}
	d.publish()
}

func (d *database) publish() {
	node := d.objects.Nodes[0]
	status := v1alpha1.InstanceStatus{
		Role: v1alpha1.RolePrimary, Fit: true, InSync: true, Primary: node.Name, RecordVersion: d.version(),
		Restore: new(d.job), LastForced: &v1alpha1.ForcedPromotion{Node: node.Name},
	}
	d.res.Status.State = v1alpha1.ResourceOnline

	converting := !d.convertedAt.IsZero()
	if converting {
		status.Role = v1alpha1.RoleStopped
		d.res.Status.State = v1alpha1.ResourceOnlinePending
	}
	if converting || d.confirmed() && d.job.Phase == v1alpha1.RestorePrepared {
		status.Restore.Phase = v1alpha1.RestoreConfirmed
	}

	node.Status.Agent.Instances = []v1alpha1.AgentInstance{{UID: d.res.Identity(), InstanceStatus: status}}
	d.res.Status.Instances = replication.Of(d.objects).Instances(d.objects.Groups[0], d.res, nil)
}

func (d *database) plan() (*Plan, error) {
	d.step()
	wanted := restore.Request{ID: rand.Text(), Change: d.change}
	return UpgradeDatabase(d.objects, d.res.DeepCopy(), "", "admin", wanted, time.Now())
}

func (d *database) command(run *outsidetest.Run) error {
	model := func(context.Context, outside.Call) (any, error) {
		d.step()
		return nil, outsidetest.ErrReal
	}
	p, err := d.plan()
	if err != nil {
		return err
	}

	api := apiseam.Wrap(d)
	run.Start("command", model).Do(func(ctx context.Context) {
		if err = p.Apply(ctx, api); err == nil {
			err = p.Await(ctx, api, io.Discard, 20*time.Minute)
		}
	})
	return err
}

func TestOutsideCallsOfUpgradeDatabase(t *testing.T) {
	for name, c := range map[string]struct {
		database
		pause time.Duration
	}{
		"repeated-at-once":    {database{change: restore.Upgrade}, 0},
		"repeated-while-down": {database{change: restore.Upgrade}, 5 * time.Second},
		"agent-restarts":      {database{change: restore.Upgrade, agentRestarts: true}, time.Hour},
		"rollback-fails-once": {database{change: restore.Rollback, promotionFails: true}, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			outsidetest.Explore(t, outsidetest.Options{Repeats: 1}, func(t *testing.T, run *outsidetest.Run) {
				d := c.database
				d.begin(t)
				err := d.command(run)
				if _, _, struck := run.Struck(); err != nil && !struck {
					t.Fatal(err)
				}

				run.Heal()
				time.Sleep(c.pause)
				if d.applied == 0 || d.res.Annotations[v1alpha1.PrepareRestoreAnnotation] != "" {
					if err := d.command(run); err != nil {
						t.Fatal(err)
					}
				}

				delete(d.res.Annotations, v1alpha1.SimulateFailureAnnotation)
				if d.applied != 1 || len(d.res.Annotations) > 0 {
					t.Errorf("the change was applied %d times, and has left %v", d.applied, d.res.Annotations)
				}
			})
		})
	}
}

func TestUpgradeReplacesOnlyItsOwnKindOfRequest(t *testing.T) {
	for left, refused := range map[string]bool{"old/upgrade": false, "old/rollback": true, "old/latest": true, "nonsense": true} {
		d := &database{change: restore.Upgrade}
		d.begin(t)
		d.res.Annotations = map[string]string{v1alpha1.PrepareRestoreAnnotation: "node-01/" + left}

		p, err := d.plan()

		if (err != nil) != refused || err == nil && strings.Contains(p.Changes[0].To, "old") {
			t.Errorf("%s: got %v and %+v", left, err, p)
		}
	}
}
