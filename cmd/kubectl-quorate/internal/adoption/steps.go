package adoption

import (
	"context"
	"errors"
	"fmt"
	"os"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/manual"
)

// staging is where the disk is mounted until it has the data. The Cluster allows it wherever it allows the directory.
func (a *Adoption) staging() string { return a.Directory + ".adopting" }

func (a *Adoption) removeStaging() {
	if a.Directory != "" {
		_ = os.Remove(a.staging()) // it stays if it has files
	}
}

// procedure has the steps that differ between a service and a virtual machine.
type procedure interface {
	// stage edits the new objects, so that their group starts without the workload.
	stage(objects []client.Object)
	// check finds all reasons to refuse while the workload still runs. It returns the next phase.
	check(ctx context.Context) (phase, error)
	finish(ctx context.Context, from phase) error
}

// Run creates the plan's objects, and returns when the service runs in its group.
func (a *Adoption) Run(ctx context.Context, s Session, plan *operation.Plan) error {
	return a.run(ctx, s, plan, a)
}

func (a *Adoption) run(ctx context.Context, s Session, plan *operation.Plan, steps procedure) error {
	a.Session = s
	unlock, err := a.host.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	steps.stage(plan.Created())
	if err := plan.Apply(ctx, a.API); err != nil {
		return err
	}
	a.uid = string(plan.Created()[0].GetUID())
	next, err := steps.check(ctx)
	if err != nil {
		if undoErr := a.removeGroup(ctx); undoErr != nil {
			return errors.Join(err, undoErr)
		}
		workload := "service"
		if a.Domain != "" {
			workload = "guest"
		}
		const outcome = "%w\nThe %s and its data are unchanged, and the group is removed again"
		return cli.BadInput(fmt.Errorf(outcome, err, workload))
	}
	return steps.finish(ctx, next)
}

// Continue completes an interrupted adoption. One that had changed nothing is removed instead, and is not done.
func (a *Adoption) Continue(ctx context.Context, s Session) (done bool, err error) {
	return a.resume(ctx, s, a)
}

func (a *Adoption) resume(ctx context.Context, s Session, steps procedure) (done bool, err error) {
	a.Session = s
	unlock, err := a.host.lock(ctx)
	if err != nil {
		return false, err
	}
	defer unlock()
	a.say("An earlier run of this command was interrupted.")
	if err := a.checkGroup(); err != nil {
		return false, err
	}
	if a.Phase == checking {
		if err := a.checkStaged(ctx); err != nil {
			return false, err
		}
		return false, a.removeGroup(ctx)
	}
	return true, steps.finish(ctx, a.Phase)
}

// check finds all reasons to refuse while the service still runs. It returns the next phase.
func (a *Adoption) check(ctx context.Context) (phase, error) {
	a.say("Starting the group on %s, without the service.", a.Node)
	if err := a.awaitHere(ctx); err != nil || a.Directory == "" {
		return starting, err
	}
	data, err := a.host.inspect(a.Directory)
	if data == nil || err != nil { // a directory that cannot be listed would look empty
		return "", errors.Join(err, fmt.Errorf("%s cannot be read", a.Directory))
	}
	if err := a.compareHosts(ctx, data.user); err != nil {
		return "", err
	}
	err = a.host.checkDisk(a.staging(), data)
	if data.empty && errors.Is(err, errOtherData) {
		a.say("%s is empty, so the service gets the files that are on the disk.", a.Directory)
		return starting, a.setAside(ctx)
	}
	return copying, err
}

// finish runs the phases from the given one. Each is recorded before it begins, and can be repeated.
func (a *Adoption) finish(ctx context.Context, from phase) (err error) {
	if from == copying {
		err = a.enter(ctx, copying, a.moveData)
	}
	if err == nil {
		err = a.enter(ctx, starting, a.start)
	}
	return explainFailure(ctx, err, manual.URL+"how-to/packages.md#if-the-command-fails")
}

// explainFailure tells the user how to go on after a phase has failed.
func explainFailure(ctx context.Context, err error, page string) error {
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted; no data is lost: repeat the command to finish")
	}
	if err != nil {
		return fmt.Errorf("%w\nNo data is lost. Remove the cause and repeat the command, or see %s", err, page)
	}
	return nil
}

func (a *Adoption) enter(ctx context.Context, next phase, run func(context.Context) error) error {
	a.Phase = next
	a.GroupUID = a.uid
	if err := a.editGroup(ctx, a.annotate); err != nil {
		return err
	}
	return run(ctx)
}

// moveData commits the copy by renaming the original. Until then the service may have run on the original again,
// for example after a reboot, so every attempt copies all of it. Afterwards the path may hold a blank data directory,
// which must never replace the copy.
func (a *Adoption) moveData(ctx context.Context) error {
	committed, err := a.host.isSetAside(a.Directory, a.uid)
	if err != nil {
		return err
	}
	if committed {
		return a.setAside(ctx)
	}
	if err := a.checkStaged(ctx); err != nil {
		return err
	}
	undo, err := a.undoCommands(ctx)
	if err != nil {
		return err
	}
	if err = a.copyData(ctx); err == nil {
		err = a.setAside(ctx)
	}
	if committed, unknown := a.host.isSetAside(a.Directory, a.uid); err == nil || committed || unknown != nil {
		return err
	}
	a.say("Returning %s to its original data.", a.Unit)
	for _, verb := range undo {
		if failed := a.host.systemctl(context.WithoutCancel(ctx), verb, "--", a.Unit); failed != nil {
			consequence := map[string]string{"enable": "will not start at boot", "start": "is down"}[verb]
			a.say("%s %s: run `systemctl %s %s`.", a.Unit, consequence, verb, a.Unit)
			err = errors.Join(err, failed)
		}
	}
	return err
}

// undoCommands returns the verbs of systemctl that restore the unit's present state.
func (a *Adoption) undoCommands(ctx context.Context) (verbs []string, err error) {
	state, err := a.host.unitState(ctx, a.Unit)
	if state.enabled {
		verbs = append(verbs, "enable")
	}
	if state.active {
		verbs = append(verbs, "start")
	}
	return verbs, err
}

func (a *Adoption) copyData(ctx context.Context) error {
	a.say("Stopping %s, and copying %s to the disk.", a.Unit, a.Directory)
	err := a.awaitHere(ctx)
	if err == nil {
		err = a.host.stop(ctx, a.Unit)
	}
	if err == nil {
		err = a.host.copyData(ctx, a.Directory, a.staging())
	}
	if err != nil {
		return err
	}

	state, err := a.host.unitState(ctx, a.Unit)
	if err == nil && state.active {
		err = fmt.Errorf("%s was started during the copy: stop the socket, timer or program that starts it", a.Unit)
	}
	return err
}

func (a *Adoption) setAside(ctx context.Context) error {
	if err := a.host.systemctl(ctx, "disable", "--now", "--", a.Unit); err != nil {
		return err
	}
	a.say("Keeping the original of %s: see `quorate-agent kept list`.", a.Directory)
	return a.host.setAside(a.Directory, a.group.String(), a.uid)
}

func (a *Adoption) start(ctx context.Context) error {
	if err := a.release(ctx); err != nil {
		return err
	}
	a.removeStaging()
	if err := a.addProbe(ctx); err != nil {
		return err
	}
	return a.conclude(ctx)
}

// conclude removes the record, and lets the group go where the user prefers it.
func (a *Adoption) conclude(ctx context.Context) error {
	a.say("%s is Online.", a.group)
	return a.editGroup(ctx, func(g *v1alpha1.ResourceGroup) {
		delete(g.Annotations, annotation)
		g.Spec.PreferredOwners = a.Preferred
	})
}
