// Package hostloss restores service after an operator has declared hosts gone (O69). It implements `quorum force --gone` for
// both command lines.
//
// It adds no way around a safety rule. It gives the consents that quorum, fencing, promotion, checkpoints and the standalone API
// already define, each for the state that it has just observed. It keeps no record of its progress, so it can be repeated.
//
// newPlan and plan.next decide, and are pure. Command runs them against a Cluster.
package hostloss
