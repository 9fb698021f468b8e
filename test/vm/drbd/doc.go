// Package drbd tests the type ReplicatedDisk on the real kernel module, with both copies in one emulated guest.
package drbd
