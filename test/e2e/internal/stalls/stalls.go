// Package stalls separates interruptions of a service from slow answers.
//
// The lab's probe reports every half second without an answer as an outage, which is right for a benchmark. A test must not
// judge the machine's speed: the sample service flushes its disk before it answers, so one slow flush delays all answers.
package stalls

import (
	"slices"
	"time"

	"github.com/quorate/quorate/test/lab"
)

// limit is the probe's default timeout. If a longer gap has no failed request, the probe was not asking, and the service's
// state in that time is unknown.
const limit = time.Second

// Remove returns the outages that are more than a delay.
//
// It hides no stop, move or dropped packet: a stopped service refuses requests, a move changes the host that answers, and a
// request whose first packet is dropped times out before TCP sends that packet again.
func Remove(outages []lab.Outage) []lab.Outage {
	return slices.DeleteFunc(slices.Clone(outages), func(o lab.Outage) bool {
		return o.Ended && o.Failed == 0 && o.HostBefore == o.HostAfter && o.Length < limit
	})
}
