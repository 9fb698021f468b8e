package sim

import (
	"context"
	"errors"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/witness"
	"github.com/quorate/quorate/pkg/witness/disk"
)

// remove runs the real disk witness's removal of challengers against the simulated target.
func (d *witnessDisk) remove(h *Host, op membership.WitnessOp) membership.WitnessResult {
	ctx := context.Background()
	device := d.devices[h.id]
	if device == nil {
		const clusterShift = 40 // keys carry the top 24 bits of the cluster id
		var err error
		device, err = disk.New(ctx, "witness", witnessPath{disk: d, nexus: hostNexus(h.id)}, blankStorage{}, witnessCluster<<clusterShift)
		if err != nil {
			panic(err)
		}
		d.devices[h.id] = device
	}
	victims := make([]reservation.Key, 0, len(op.Victims))
	for _, v := range op.Victims {
		victims = append(victims, witnessKey(v))
	}
	switch err := device.Remove(ctx, witnessKey(op.Me), victims...); {
	case errors.Is(err, witness.ErrConflict):
		return membership.WitnessResult{Conflict: true}
	case err != nil:
		return membership.WitnessResult{Err: err.Error()}
	}
	return membership.WitnessResult{}
}

// witnessPath is one host's path to the simulated target. It implements only the commands that a removal sends.
type witnessPath struct {
	reservation.Device
	disk  *witnessDisk
	nexus string
}

func (p witnessPath) ReadStatus(context.Context) (reservation.Status, error) {
	st := p.disk.array.Status()
	st.Enforced = true
	return st, nil
}

func (p witnessPath) PreemptAbort(_ context.Context, key, victim reservation.Key) error {
	array := &p.disk.array
	if p.disk.ignoresHolderPreempt && array.Holder == p.nexus {
		array.Generation++
		return nil
	}
	_, err := array.Do(p.nexus, reservation.Command{
		Service: reservation.ServicePreemptAbort, Key: key, ServiceKey: victim, Type: reservation.WriteExclusiveRegistrantsOnly,
	})
	return err
}

// blankStorage is an empty disk. The simulation keeps the witness's content in witnessDisk.slots.
type blankStorage struct{ disk.Storage }

func (blankStorage) Size() (int64, error) { return disk.MinSize, nil }

func (blankStorage) ReadAt(p []byte, _ int64) (int, error) {
	clear(p)
	return len(p), nil
}
