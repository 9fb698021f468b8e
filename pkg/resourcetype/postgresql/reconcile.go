package postgresql

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// Reasons of an instance that only this type has.
const (
	// reasonPendingRestart: the primary needs a restart to apply a parameter.
	reasonPendingRestart = "PendingRestart"
	// reasonNotApplied: the server runs, but not with all of the spec.
	reasonNotApplied = "SpecNotApplied"
	// reasonNotStreaming: a standby is not connected to the primary.
	reasonNotStreaming = "NotStreaming"
)

// Reconcile implements resourcetype.Promotable.
func (t *Type) Reconcile(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) (resourcetype.InstanceState, error) {
	state := resourcetype.InstanceState{Role: v1alpha1.RoleStopped}
	i, err := t.newInstance(inst, goal)
	if err == nil {
		i.resumeCopy()
		i.finishShutdown(ctx)
		state, err = i.reconcile(ctx)
		i.watchStandby(ctx, &state)
		i.reportBlockedRepair(&state)
		i.reportDamage(&state)
		i.reportDeletedWAL(&state)
		i.reportReadiness(&state)
		i.reportVersion()
		i.explain(&state)
		i.reportMissingWrites(&state)
		state.Restore = i.keepRestore()
	}
	state.Guarantee = resourcetype.GuaranteeSynchronous
	return state, err
}

func (i *instance) reconcile(ctx context.Context) (resourcetype.InstanceState, error) {
	if i.copying == nil {
		if missing := i.checkVolumes(ctx); missing != nil {
			return i.awaitVolume(ctx, missing)
		}
	}
	return i.reconcileRole(ctx)
}

func (i *instance) reconcileRole(ctx context.Context) (resourcetype.InstanceState, error) {
	observeOnly := i.goal.Promoted || i.goal.Frozen
	if i.running() && i.promoted() {
		if i.goal.Promoted && i.state.Promoted {
			return i.reconcilePrimary(ctx)
		}
		state := resourcetype.InstanceState{Role: v1alpha1.RolePrimary}
		if !i.state.Promoted {
			// The timeline shows these writes only until the next promotion, which makes them look unacknowledged.
			i.notes.update(i.server, func(n *notes) { n.Unmanaged = true })
		}
		if observeOnly {
			if !i.state.Promoted {
				i.note(v1alpha1.ProblemStrayCopy, "the standby was promoted outside Quorate's control, and is left running during maintenance")
			}
			return state, nil
		}
		if !i.state.Promoted {
			i.noteStray("the standby was promoted outside Quorate's control, and has been demoted")
		}
		if err := i.demote(ctx); err != nil {
			return state, err
		}
	}
	if state, copying := i.copyState(); copying {
		return state, nil
	}
	kind, err := i.inspect()
	if err != nil || observeOnly {
		i.noteServerInMaintenance(kind)
		state, _ := i.observe(ctx, kind)
		return state, err
	}
	return i.reconcileData(ctx, kind)
}

func (i *instance) noteServerInMaintenance(kind dataKind) {
	if i.goal.Frozen && kind == dataUsable && !i.running() && i.checkUnused() != nil {
		i.note(v1alpha1.ProblemStrayCopy, "a server was started outside Quorate's control, and is left running during maintenance")
	}
}

func (i *instance) reconcileData(ctx context.Context, kind dataKind) (resourcetype.InstanceState, error) {
	if kind != dataNone && i.goal.Discard != "" && i.goal.Discard == i.dataID() {
		if err := i.discard(ctx); err != nil {
			return resourcetype.InstanceState{Role: v1alpha1.RoleStopped}, err
		}
		kind = dataNone
	}
	if kind == dataUsable || kind == dataRewound {
		return i.reconcileStandby(ctx, kind)
	}
	return i.reconcileUnusable(ctx, kind)
}

func (i *instance) discard(ctx context.Context) error {
	i.inst.Log.Info("Discarding the data directory at an operator's request", "resource", i.inst.Resource.String(), "directory", i.spec.DataDirectory)
	return i.vacate(ctx, kept.Request{Reason: manual.Commands("replaced by kubectl quorate reinitialize")})
}

// vacate stops the server and sets its data aside. The next copy uses the same volumes.
func (i *instance) vacate(ctx context.Context, r kept.Request) error {
	if err := i.checkNoMounts(); err != nil {
		return err
	}
	if err := i.stop(ctx); err != nil {
		return err
	}
	volumes := i.usableVolumes(i.ledger.read(i.server).Volumes...)
	if err := i.setAside(ctx, i.keptStore(&i.goal), r); err != nil {
		return err
	}
	i.starts, i.failedCopy = startHistory{}, copyFailure{}
	i.recordVolumes(&i.ledger, append(i.volumes(), volumes...))
	return nil
}

// reconcileUnusable copies the primary's data if there is nothing to lose, and otherwise leaves the directory untouched.
func (i *instance) reconcileUnusable(ctx context.Context, kind dataKind) (resourcetype.InstanceState, error) {
	if i.running() { // its directory was removed or replaced
		if err := i.stop(ctx); err != nil {
			return resourcetype.InstanceState{Role: v1alpha1.RoleReplica}, err
		}
	}
	state, _ := i.observe(ctx, kind)
	if err := checkInstalled(i.spec); err != nil {
		state.Ready = false
		return state, err
	}
	switch {
	case i.goal.Restored && kind != dataNone:
		if src, _ := i.findSource(ctx, &state); src != nil {
			return i.followRestore(ctx, state, src)
		}
		return state, nil
	case kind == dataRecovering:
		return i.refuse(state, i.describeData(kind)), nil
	case kind == dataOther:
		return i.refuse(state, i.describeData(kind)+"; check postgreSQL.version and dataDirectory first"), nil
	case kind == dataUnclaimed && i.goal.Primary != "" && i.goal.Primary != i.inst.NodeName:
		state.Ready = false
		return i.refuse(state, i.describeData(kind)), nil
	case kind == dataUnclaimed:
		state.DataID = i.dataID()
		return state, nil
	}
	return i.copyFromPrimary(ctx, state, kind)
}

// copyFromPrimary fills an empty directory, or replaces what an interrupted rewind has left.
func (i *instance) copyFromPrimary(ctx context.Context, state resourcetype.InstanceState, kind dataKind) (resourcetype.InstanceState, error) {
	src, err := i.findSource(ctx, &state)
	if src == nil {
		if kind == dataDamaged {
			state.Reason, state.Message = v1alpha1.InstanceReasonNotReady, i.describeData(kind)
		} else if err != nil {
			state.Reason, state.Message = v1alpha1.InstanceReasonNotReady, err.Error()
		}
		return state, nil
	}
	return i.beginCopyJob(state, src, repair{why: i.describeData(kind)})
}

// findSource asks the goal's primary for its description. If that is not promoted yet, the request has waited and is due again at once.
func (i *instance) findSource(ctx context.Context, state *resourcetype.InstanceState) (*source, error) {
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	began := time.Now()
	src, err := askPrimary(ctx, i.server, i.goal, requestDescribe)
	if err != nil {
		state.Again = max(pollStep, promotionWait/2-time.Since(began))
	}
	return src, err
}

func (s *server) describeData(kind dataKind) string {
	switch dir := s.spec.DataDirectory; kind {
	case dataNone:
		return dir + " has no data"
	case dataOther:
		return fmt.Sprintf("%s is not empty, and is not a database of PostgreSQL %d", dir, s.spec.Version)
	case dataUnclaimed:
		return dir + " holds a database that Quorate has not created or adopted"
	case dataRecovering:
		return dir + manual.Commands(" has a recovery.signal, so someone has begun a restore by hand; use kubectl quorate restore-database instead")
	case dataDamaged:
		return "a rewind of " + dir + " was interrupted, so it needs a new copy from a primary"
	default:
		return dir + " was rewound, and needs the primary's WAL to become consistent"
	}
}

// refuse reports data that is kept until an operator decides.
func (i *instance) refuse(state resourcetype.InstanceState, what string) resourcetype.InstanceState {
	state.Reason, state.DataID, state.Again = v1alpha1.InstanceReasonForeignData, i.dataID(), 0
	state.Message = what + manual.Commands(". The data is kept. Save what you need, then move the directory away, or run kubectl quorate reinitialize, ") +
		"which sets it aside and copies the primary's data"
	return state
}
