package netwatch

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/heartbeat"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// How long it takes to call a network lost whose link is up. A host whose word another one waits for looks once a second, too, and tells
// what it has found at once: reachAgree is there so that a switch that dies for all is not taken for a cable that dies for one.
const (
	// reachInterval is the time between two looks.
	reachInterval = time.Second
	// reachConfirm is how long nobody must have been heard on a network for it to be Isolated.
	reachConfirm = timing.ReachConfirm
	// reachAgree is how long it must have been Isolated, while another node reaches it, for resources to fail.
	reachAgree = timing.ReachAgree
	// agreedChecks replace reachAgree: in that many consecutive checks, a neighbour has answered only other nodes.
	agreedChecks = 4
	// reachReturn is how long somebody must be heard again for it to be Reached; longer for one that flaps (heartbeat.Hysteresis).
	reachReturn = 2 * time.Second
)

// probeResult is the result of one check of a network.
type probeResult struct {
	// noAddress says that no interface has the node's address on the network.
	noAddress bool

	// carrier says that the interface is up and has a link.
	carrier bool
	// asked are those who could be heard: other nodes, and gateways. heard says that one of them was.
	asked []string
	heard bool
	// unrouted says that the host has no route to any of them.
	unrouted bool
	// answers are the neighbours that answered a probe. missed are the silent ones whose answer would be worth more.
	answers, missed []netip.Addr
	// noGateway says that missed includes the gateways.
	noGateway bool
}

// reach is this host's reachability on one network. The zero value means unknown.
type reach struct {
	// noAddress says that no interface has the node's address on the network.
	noAddress bool

	state v1alpha1.NetworkReach
	// since is when the state began, in time since boot.
	since time.Duration
	// asked are whom it has asked at the last look, heard says that one of them was heard then.
	asked []string
	heard bool
	// unrouted says that the last check found no route to the network.
	unrouted bool
	// alone says that another node has been seen to reach the network since this host became isolated.
	alone bool

	// report is for the peers, as of the time looked. reports are theirs.
	report  reachMessage
	looked  time.Duration
	reports clusterstate.Received[reachMessage]
	// ignoredBy is a missed neighbour that answers another node. The last ignoredChecks have all found one.
	ignoredBy     netip.Addr
	ignoredChecks int
	// gatewayHeard is the last check that missed no gateway.
	gatewayHeard time.Duration

	shown heartbeat.Hysteresis
	// silent is when the looks began that found nobody; 0 while somebody is heard.
	silent time.Duration
}

// look takes one look in, and says whether the state has changed.
func (r *reach) look(now time.Duration, l probeResult) bool {
	// Hearing somebody does not count if the host lacks a better answer that another host gets.
	r.ignoredBy = r.answersOthers(l.missed, now)
	if r.ignoredBy.IsValid() {
		l.heard = false
		r.ignoredChecks++
	} else {
		r.ignoredChecks = 0
	}
	if !l.noGateway || r.looked == 0 {
		r.gatewayHeard = now
	}
	r.asked, r.heard, r.unrouted = l.asked, l.carrier && l.heard, l.unrouted
	next := v1alpha1.NetworkReachUnknown
	switch {
	case !l.carrier:
		r.silent = 0
		r.shown.Ill(now)
		next = v1alpha1.NetworkIsolated
	case len(l.asked) == 0:
		r.silent = 0
	case l.heard:
		r.silent = 0
		r.shown.Well(now, reachReturn)
		next = r.state
		if r.shown.Up() {
			next = v1alpha1.NetworkReached
		}
	case r.silent == 0:
		r.silent = now
		next = r.state
	case now-r.silent < reachConfirm-reachInterval/10: // ticks are not exact
		next = r.state
	default:
		r.shown.Ill(now)
		next = v1alpha1.NetworkIsolated
	}
	if next == "" {
		next = v1alpha1.NetworkReachUnknown
	}
	changed := next != r.state
	if changed {
		r.state, r.since = next, now
		r.alone = false
	}
	r.looked = now
	r.report = reachMessage{Question: len(l.missed) > 0 || next == v1alpha1.NetworkIsolated, AnsweredBy: l.answers}
	if r.heard { // otherwise it may be about to find itself isolated
		r.report.Reach = next
	}
	return changed
}

// otherReach is the reachability that another node reports for the same network.
type otherReach struct {
	node string
	// mayTake says that it is a member of the view, and that the group could go there.
	mayTake bool
	state   v1alpha1.NetworkReach
}

// isolatedFrom says why what serves clients on the network is to fail here; nil when it is not. It never fails what could not be better
// elsewhere: some node that may have the group has to say that it hears somebody on the network. Nor what is well again: when a switch
// comes back for all, the first node that says so must not have the others give up theirs.
func isolatedFrom(network string, r *reach, now time.Duration, others []otherReach) error {
	if r == nil || r.heard || r.state != v1alpha1.NetworkIsolated {
		return nil
	}
	if agreed := r.ignoredChecks >= agreedChecks || now-r.since >= reachAgree; !agreed {
		return nil
	}
	i := slices.IndexFunc(others, func(o otherReach) bool { return o.mayTake && o.state == v1alpha1.NetworkReached })
	if i < 0 {
		return nil
	}
	if r.unrouted {
		return &resourcetype.NetworkLostError{Network: network, Message: fmt.Sprintf(
			"this host has no route to network %s, and node %s reaches it; restore the host's routes (ip route)", network, others[i].node)}
	}
	why := "its interface has no carrier"
	if r.ignoredBy.IsValid() {
		why = r.ignoredBy.String() + " answers only other nodes"
	} else if len(r.asked) > 0 && r.silent != 0 {
		why = "no neighbour answers (" + strings.Join(r.asked, ", ") + ")"
	}
	return &resourcetype.NetworkLostError{Network: network, Message: fmt.Sprintf(
		"this host has been cut off from network %s for %s: %s, and node %s reaches it; check this host's switch port, VLAN and cables",
		network, (now - r.since).Round(time.Second), why, others[i].node)}
}
