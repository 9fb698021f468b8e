// Package sharedwriters tests a disk that two emulated hosts write at once, on a real SCSI target.
package sharedwriters
