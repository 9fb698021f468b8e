package problem

import "strings"

// HostsMissing is the cause of the variants whose advice gives up hosts. Their Detail is the result of NodeList.
const HostsMissing = "HostsMissing"

// NodeList joins node names as the flag --gone takes them.
func NodeList(nodes []string) string { return strings.Join(nodes, ",") }

// The advice for an outage that ends when the hosts in {detail} return or are given up. The command comes last, so that it can be copied.
const (
	startMissing = "bring back {hosts}, which loses nothing; "
	ifGone       = "if that is impossible, make sure that {hostsStay} off, then run"
	goneCommand  = ": [kubectl quorate quorum force --gone {detail}]"
	giveUp       = startMissing + ifGone + goneCommand
	// A host without quorum may lack the API server too, and only a standalone host has the whole command line.
	giveUpOnHost       = startMissing + ifGone + " on {node}: [quorate-agent quorum force --gone {detail}]"
	giveUpOnStandalone = startMissing + ifGone + " on {node}" + goneCommand
)

// GiveUp returns the advice for something that waits for absent nodes.
func GiveUp(nodes []string) string { return Step{Template: giveUp, Detail: NodeList(nodes)}.Text() }

// GoneCommand returns the command that gives up the nodes.
func GoneCommand(nodes []string) string {
	return Step{Template: strings.TrimPrefix(goneCommand, ": "), Detail: NodeList(nodes)}.Text()
}

// WithoutQuorum returns the advice for a host that has no quorum, and does not hear the silent nodes.
func WithoutQuorum(node string, silent []string, standalone bool) Step {
	return Step{Template: NoQuorum(silent).AdviceFor(standalone), Node: node, Detail: NodeList(silent)}
}

// NoQuorum returns the problem of a host that has no quorum, and does not hear the silent nodes.
func NoQuorum(silent []string) *Definition {
	if len(silent) == 0 {
		return Cluster.Find("NoQuorum")
	}
	return Cluster.Variant("NoQuorum", HostsMissing)
}

// Situation says that a node has no quorum, whom it does not hear, and which nodes are known to have run after it.
func Situation(node string, silent, ranLast []string) string {
	text := node + " has no quorum"
	if len(silent) > 0 {
		text += ", and gets no heartbeats from " + strings.Join(silent, ", ")
	}
	if len(ranLast) > 0 {
		text += "; " + strings.Join(ranLast, ", ") + " ran last, and may have newer data"
	}
	return text
}
