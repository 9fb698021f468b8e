// Package fencedriver lists the fence agents that cannot confirm that a host is off. Agents refuse them, and lint warns about them.
package fencedriver

import "fmt"

// FabricParameter makes fence_azure_arm report off when it has only cut the host's network. Any value turns it on, even 0.
const FabricParameter = "network_fencing"

const (
	fabric   = "cuts off storage or a network port, not power: resources on the host would keep running"
	noStatus = "has no action status, so its success cannot be confirmed"
)

var unsuitable = map[string]string{
	"fence_ack_manual":      "is an interactive command, not a fence agent: use quorate-agent fence confirm",
	"fence_brocade":         fabric,
	"fence_cisco_mds":       fabric,
	"fence_compute":         fabric,
	"fence_crosslink":       "reports off whenever the host does not answer a ping, which proves nothing about its power",
	"fence_evacuate":        "moves OpenStack instances and does not switch power",
	"fence_heuristics_ping": noStatus,
	"fence_ifmib":           fabric,
	"fence_kdump":           noStatus,
	"fence_legacy":          "wraps Linux-HA plugins for Pacemaker: use the fence agent for the device",
	"fence_mpath":           fabric,
	"fence_ovh":             noStatus,
	"fence_rcd_serial":      "has no action off, so its success cannot be confirmed",
	"fence_sanbox2":         fabric,
	"fence_sbd":             "reports off as soon as its message is on the disk, whether or not the host has read it: use selfFence.watchdogDevice",
	"fence_scsi":            fabric,
	"fence_watchdog":        "stands for Pacemaker's watchdog and does not switch power: use selfFence.watchdogDevice",
}

// Check returns the reason for refusing a driver by its name, or nil. An agent may still refuse the driver for its metadata.
func Check(driver string) error {
	if why, refused := unsuitable[driver]; refused {
		return fmt.Errorf("driver %s %s", driver, why)
	}
	return nil
}
