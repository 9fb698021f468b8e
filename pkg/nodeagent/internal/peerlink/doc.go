// Package peerlink maintains the TCP connections between agents (package mesh) for as long as the cluster needs them.
// They carry the messages of the journal, of load balancers and of channels, on the heartbeat port of the internal networks.
package peerlink
