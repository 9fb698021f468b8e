package guest

import (
	"context"
	"sync"

	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/test/vm/internal/target"
)

// Serialized wraps a single path to the LUN so that racing hosts send one PERSISTENT RESERVE OUT command at a time. Their
// commands still arrive in any order.
//
// The Linux SCSI target (LIO, seen in 6.1) does not serialize these commands itself. A preempt busy-waits in
// __core_scsi3_free_registration until the victim's own command drops its reference to the registration. On the guest's
// single CPU that command never runs again, and the kernel locks up.
func (l *LUN) Serialized(path reservation.Device) reservation.Device {
	if target.NVMe() {
		return path
	}
	return serialized{path, l.commands}
}

type serialized struct {
	reservation.Device
	lun *sync.Mutex
}

func (s serialized) Register(ctx context.Context, old, key reservation.Key) error {
	s.lun.Lock()
	defer s.lun.Unlock()
	return s.Device.Register(ctx, old, key)
}

func (s serialized) RegisterIgnore(ctx context.Context, key reservation.Key) error {
	s.lun.Lock()
	defer s.lun.Unlock()
	return s.Device.RegisterIgnore(ctx, key)
}

func (s serialized) Reserve(ctx context.Context, key reservation.Key) error {
	s.lun.Lock()
	defer s.lun.Unlock()
	return s.Device.Reserve(ctx, key)
}

func (s serialized) Release(ctx context.Context, key reservation.Key) error {
	s.lun.Lock()
	defer s.lun.Unlock()
	return s.Device.Release(ctx, key)
}

func (s serialized) PreemptAbort(ctx context.Context, key, victim reservation.Key) error {
	s.lun.Lock()
	defer s.lun.Unlock()
	return s.Device.PreemptAbort(ctx, key, victim)
}
