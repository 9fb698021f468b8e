package gate

import (
	"errors"
	"fmt"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file calls the device mapper's ioctls (linux/dm-ioctl.h). dmsetup would wait for udev, during the guest's pause.

// The targets of a gate's table.
const closed, open = "error", "linear"

// udevFlags keep udev from scanning the guest's disk, and so from activating its volume groups and arrays on the host.
// They are DM_UDEV_DISABLE_SUBSYSTEM_RULES_FLAG, _DISK_RULES_FLAG, _OTHER_RULES_FLAG and DM_UDEV_PRIMARY_SOURCE_FLAG of
// libdevmapper.h, in the upper half of the event's cookie.
const udevFlags = (0x2 | 0x4 | 0x8 | 0x40) << 16

// swapAttempts bounds how often a table is loaded again after a signal has interrupted its activation.
const swapAttempts = 10

// device is the device mapper's name of a device.
type device string

// table is a table of one line. The zero value means that the device has none.
type table struct {
	sectors            uint64
	target, parameters string
}

// message is the argument and the result of an ioctl.
type message struct {
	header     unix.DmIoctl
	spec       unix.DmTargetSpec
	parameters [256]byte
}

func openControl() (*os.File, error) {
	control, err := os.OpenFile("/dev/mapper/control", os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, unix.ENODEV) || errors.Is(err, unix.ENXIO) {
		return nil, ErrUnavailable
	}
	return control, err
}

func isMissing(err error) bool { return errors.Is(err, unix.ENXIO) || errors.Is(err, ErrUnavailable) }

func (d device) call(request uintptr, m *message) error {
	control, err := openControl()
	if err != nil {
		return err
	}
	defer control.Close()
	m.header.Version = [3]uint32{unix.DM_VERSION_MAJOR}
	m.header.Data_size = uint32(unsafe.Sizeof(*m))
	m.header.Data_start = uint32(unsafe.Offsetof(m.spec))
	m.header.Event_nr = udevFlags
	copy(m.header.Name[:], d)
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, control.Fd(), request, uintptr(unsafe.Pointer(m))); errno != 0 {
		return errno
	}
	return nil
}

func withFlags(flags uint32) *message { return &message{header: unix.DmIoctl{Flags: flags}} }

// create returns the number of the new device, which has no table yet.
func (d device) create() (uint64, error) {
	var m message
	err := d.call(unix.DM_DEV_CREATE, &m)
	return m.header.Dev, err
}

func (d device) remove(flags uint32) error {
	if err := d.call(unix.DM_DEV_REMOVE, withFlags(flags)); !isMissing(err) {
		return err
	}
	return nil
}

// table returns the active table.
func (d device) table() (table, error) {
	m := withFlags(unix.DM_STATUS_TABLE_FLAG)
	if err := d.call(unix.DM_TABLE_STATUS, m); err != nil || m.header.Target_count == 0 {
		return table{}, err
	}
	return table{
		sectors:    m.spec.Length,
		target:     unix.ByteSliceToString(m.spec.Target_type[:]),
		parameters: unix.ByteSliceToString(m.parameters[:]),
	}, nil
}

// replaceTable loads and activates a table. The kernel suspends, swaps and resumes in one call, so a crash of this
// process never leaves the device suspended.
func (d device) replaceTable(t table) (err error) {
	for range swapAttempts {
		load := message{header: unix.DmIoctl{Target_count: 1}, spec: unix.DmTargetSpec{Length: t.sectors}}
		copy(load.spec.Target_type[:], t.target)
		copy(load.parameters[:], t.parameters)
		if err := d.call(unix.DM_TABLE_LOAD, &load); err != nil {
			return fmt.Errorf("loading the table %q: %w", t.target+" "+t.parameters, err)
		}
		// A signal interrupts the wait for pending I/O. Older kernels then discard the table, and report EINVAL.
		err = d.call(unix.DM_DEV_SUSPEND, withFlags(unix.DM_SKIP_LOCKFS_FLAG))
		if !errors.Is(err, unix.EINTR) && !errors.Is(err, unix.EINVAL) {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("activating the table %q: %w", t.target, err)
	}
	return nil
}
