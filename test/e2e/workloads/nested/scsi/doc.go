// Package scsi tests containers with clusterSupport in the emulated guest, which has a real SCSI target and a watchdog, and which a test
// may reset. The test binary has three roles: it starts the guest, acts as the outer agents in it, and as the inner agents in containers.
package scsi
