package resourcetype

import "github.com/quorate/quorate/pkg/reservation"

// Sharer is a Reserver whose disks may have several writers (O50). Such a disk registers in Online, not in Reserve.
type Sharer interface {
	// Writer reports whether the Spec asks for shared writers, and returns the key of the latest start, if there was one.
	Writer(inst *Instance) (key reservation.Key, shared bool)
	// WithDevice calls f with the instance's disk. The type sends it no commands meanwhile.
	WithDevice(inst *Instance, f func(reservation.Device) error) error
}
