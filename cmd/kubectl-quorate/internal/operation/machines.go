package operation

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

// MachineTime is how long the predicted migrations and shutdowns of virtual machines may take. A default timeout must
// grow by that much. It is their sum, because a host runs only some of its migrations at a time.
func (r *Plan) MachineTime(o *snapshot.Objects) time.Duration {
	var total time.Duration
	machines := whatif.Machines(o)
	for _, a := range r.Follows.Actions {
		if a.From == "" {
			continue
		}
		for _, machine := range machines[a.Group] {
			migration := typespec.MigrationOf(&machine.Spec)
			migrates := a.IsPlannedMove() && migration.IsLive()
			if migrates {
				total += migration.Timeout
			}
			if !migrates || migration.Policy == v1alpha1.MigrationLiveOrRestart || r.forcesDrain() {
				total += typespec.ShutdownTimeout(machine.Spec.VirtualMachine)
			}
		}
	}
	return total
}

func (r *Plan) forcesDrain() bool {
	n, isNode := r.after.(*v1alpha1.Node)
	return isNode && n.Spec.ForceDrain
}

// MovedMachines returns the virtual machines of the groups that the plan moves.
func (r *Plan) MovedMachines(o *snapshot.Objects) []*v1alpha1.Resource {
	var moved []*v1alpha1.Resource
	machines := whatif.Machines(o)
	for _, a := range r.Follows.Actions {
		if a.IsPlannedMove() {
			moved = append(moved, machines[a.Group]...)
			delete(machines, a.Group)
		}
	}
	return moved
}

// followMigrations adds the migrations of the moved machines to the plan's progress.
func (r *Plan) followMigrations(o *snapshot.Objects) {
	machines := r.MovedMachines(o)
	others := r.progress
	if len(machines) == 0 || others == nil {
		return
	}
	r.progress = func(ctx context.Context, api client.Reader) ([]await.Status, error) {
		list, err := others(ctx, api)
		if err != nil {
			return nil, err
		}
		for _, before := range machines {
			now := &v1alpha1.Resource{}
			err := api.Get(ctx, client.ObjectKeyFromObject(before), now)
			if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
				continue // the group's status still shows the outcome
			}
			if err != nil {
				return nil, err
			}
			list = append(list, migrationProgress(before, now)...)
		}
		return list, nil
	}
}

// migrationProgress never holds a wait up, because the group's status decides that. A failure that has left the guest
// on its source counts as missing, so that the command's error includes the cause.
func migrationProgress(before, now *v1alpha1.Resource) []await.Status {
	m := now.Status.Migration
	if m == nil {
		return nil
	}
	failed := m.Phase == v1alpha1.MigrationFailed
	if failed && equality.Semantic.DeepEqual(m, before.Status.Migration) {
		return nil // an earlier move's
	}
	stayed := failed && now.Status.Node == before.Status.Node &&
		typespec.MigrationOf(&now.Spec).Policy == v1alpha1.MigrationLive
	// The waiter tells its lines apart by name, and the group may be named like the machine.
	name := "machine " + now.Namespace + "/" + now.Name
	return []await.Status{{Name: name, Text: overview.DescribeMigration(m), Done: !stayed, Final: true}}
}
