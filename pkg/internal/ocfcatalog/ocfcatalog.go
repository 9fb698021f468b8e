// Package ocfcatalog knows which packaged OCF agents work without Pacemaker. It runs nothing, so importers can use it.
package ocfcatalog

import (
	"fmt"
	"slices"
)

// unusable lists the packaged agents that work only under Pacemaker, by reason. Their meta-data does not reveal that.
var unusable = []struct {
	why    string
	agents []string
}{
	{"it reads or writes Pacemaker's node attributes", []string{
		"heartbeat/NodeUtilization", "heartbeat/SysInfo", "heartbeat/azure-events", "heartbeat/azure-events-az", "heartbeat/ethmonitor",
		"heartbeat/lxd-info", "heartbeat/machine-info", "heartbeat/openstack-cinder-volume", "heartbeat/openstack-floating-ip",
		"heartbeat/openstack-info", "heartbeat/openstack-virtual-ip", "heartbeat/ovsmonitor", "heartbeat/pingd", "heartbeat/rabbitmq-cluster",
		"heartbeat/storage-mon", "pacemaker/HealthCPU", "pacemaker/HealthIOWait", "pacemaker/HealthSMART", "pacemaker/SysInfo",
		"pacemaker/attribute", "pacemaker/ifspeed", "pacemaker/ping",
	}},
	{"it promotes several instances at once", []string{"heartbeat/galera"}},
	{"it talks to the daemons of Pacemaker or Corosync", []string{
		"heartbeat/ClusterMon", "pacemaker/ClusterMon", "pacemaker/controld", "pacemaker/o2cb", "pacemaker/remote",
	}},
}

// onlyPromotable lists the packaged agents that do not work as ordinary resources.
var onlyPromotable = []string{
	"heartbeat/Stateful", "heartbeat/conntrackd", "heartbeat/mariadb", "heartbeat/mpathpersist", "heartbeat/pgsqlms",
	"heartbeat/rabbitmq-server-ha", "heartbeat/sg_persist", "linbit/drbd", "pacemaker/Stateful",
}

// Usable returns an error that says why a packaged agent cannot work, with or without spec.ocf.promotable.
// agent is PROVIDER/NAME.
func Usable(agent string, promotable bool) error {
	if !promotable && slices.Contains(onlyPromotable, agent) {
		return fmt.Errorf("the agent %s works only as a promotable clone: set spec.ocf.promotable", agent)
	}
	for _, group := range unusable {
		if slices.Contains(group.agents, agent) {
			return fmt.Errorf("the agent %s needs Pacemaker, because %s: use another agent or resource type", agent, group.why)
		}
	}
	return nil
}
