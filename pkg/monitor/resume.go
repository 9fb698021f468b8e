package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// leasePoll is how often a resumed start asks whether the node may act again.
const leasePoll = 50 * time.Millisecond

// needsPreparation reports whether the monitor restores a checkpoint or promotes an instance before it calls Online. The group is locked.
func (g *group) needsPreparation(r *resource) bool {
	return hasCheckpoints(r.record.Spec) || g.monitor.opts.Types.Promotable(r.record.Type, r.record.Spec) != nil
}

// handover is how far the previous agent had got with a resource.
type handover struct {
	starting bool
	// resumable says that this agent can continue the start. promoting says that it continues with the promotion.
	resumable, promoting bool
	// migrated says that the start resumes a memory image, which Online can always continue.
	migrated bool
}

// handoverOf reads the handover from the record. A start whose checkpoint may not be restored is not resumable. The group is locked.
func (g *group) handoverOf(r *resource) handover {
	if r == nil || r.record.Machine.Phase != lifecycle.PhaseOnlining {
		return handover{}
	}
	if r.record.Migrated {
		return handover{starting: true, resumable: true, migrated: true}
	}
	t, _ := g.monitor.opts.Types.Get(r.record.Type) // an unknown type does not resume
	_, resumes := t.(resourcetype.Resumer)
	prepared := r.record.Prepared || !g.needsPreparation(r)
	return handover{starting: true, resumable: resumes && (prepared || !hasCheckpoints(r.record.Spec)), promoting: !prepared}
}

// markPrepared records that the checkpoint is restored and the instance promoted. The next agent must repeat neither under a
// process that has started.
func (g *group) markPrepared(uid string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	r := g.resources[uid]
	if g.closed || r == nil || !g.needsPreparation(r) {
		return nil
	}
	r.record.Prepared = true
	return g.putResource(r.record)
}

// prepare does what must precede the Online of a type.
func (g *group) prepare(ctx context.Context, inst *resourcetype.Instance, found handover) error {
	if inst.Migrated {
		return awaitLease(ctx, inst) // the image brings the checkpoint's files
	}
	if inst.Resumed {
		if err := awaitLease(ctx, inst); err != nil || !found.promoting {
			return err
		}
	}
	if err := g.checkpointer().Restore(ctx, inst); err != nil {
		return err
	}
	if err := g.promote(ctx, inst); err != nil {
		return err
	}
	if err := g.markPrepared(inst.Resource.UID); err != nil {
		return err
	}
	return inst.MayStart()
}

// awaitLease waits until the node may act (O8). A new agent may lack its lease for a moment, and a denied start would be
// terminated. If the lease does not return, the loss of quorum cancels ctx.
func awaitLease(ctx context.Context, inst *resourcetype.Instance) error {
	for inst.MayStart() != nil {
		if err := tick.Sleep(ctx, leasePoll); err != nil {
			return err
		}
	}
	return nil
}

// adopt takes over a resource from the previous agent. It returns true with an error if the resource is still starting, and this
// agent can continue that start.
func (g *group) adopt(ctx context.Context, t resourcetype.Type, inst *resourcetype.Instance, found handover) (resume bool, err error) {
	if err := g.monitor.leftFrozen(inst); err != nil {
		return false, err
	}
	if found.migrated {
		return true, errors.New("its live migration is under way")
	}
	if found.resumable && found.promoting {
		return true, errors.New("its promotion is under way")
	}
	err = t.Adopt(ctx, inst)
	if err == nil && found.starting {
		err = g.withProbe(t.IsAlive, thorough)(ctx, inst) // a resource that was starting is online only if it serves
	}
	if err != nil && found.resumable {
		return g.adopted(inst, false, nil) == nil, err
	}
	g.checkProviders(ctx, inst.Resource.UID, err)
	return false, g.adopted(inst, found.starting && !found.resumable, err)
}

func hasCheckpoints(spec json.RawMessage) bool {
	var fields struct {
		Checkpoints []json.RawMessage `json:"checkpoints"`
	}
	return json.Unmarshal(spec, &fields) == nil && len(fields.Checkpoints) > 0
}
