// Package replicateddisk mirrors a local disk between two hosts with DRBD 8.4, and mounts it on the promoted one.
//
// The kernel enforces Peer.Required: a primary that loses its peer freezes I/O, unless the agent has allowed it to write alone.
//
// A replica connects only to a promoted primary, and only after it has compared its copy (see judge) with the primary's agent.
// So data flows only from the primary that the cluster has recorded, and a copy with writes of its own is found before DRBD sees it.
// It also keeps a rebooted replica away from a frozen primary: DRBD would complete the held writes without replicating them.
package replicateddisk
