// Package storage tests PhysicalDisk in the guest with the daemons and default settings of a real host: udev, multipathd and
// LVM.
package storage
