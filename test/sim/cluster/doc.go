// Package cluster simulates whole clusters deterministically, with simulated time, from one seed.
//
// Real code makes every decision: the membership machines (in the world of package sim), the agent's group reconciler, journal, lease
// and status publisher (wiring.go), the lifecycle machines, the reservation protocol and the controllers. The hosts' kernels, the
// disk array, the API server, the network, the guardian and package monitor are simulated.
//
// check.go checks the invariants S1 to S7 after every event, and L1 and S9 after the faults. A storm that hits only the API server
// also checks S8. docs/design/simulation.md explains how to read a failure, and how to extend the simulation.
package cluster
