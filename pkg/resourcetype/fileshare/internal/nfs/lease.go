package nfs

import (
	"fmt"
	"runtime"
	"slices"

	"k8s.io/utils/ptr"

	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// Defaults, in seconds.
const (
	// shortLease makes Ganesha check every 5 s whether the grace period can end: it does so every half lease, or every 10 s at most.
	shortLease = 10
	// shortLeaseGrace is for clients whose TCP retransmissions have backed off during the outage. It is only an upper limit.
	shortLeaseGrace = 30
	// ptraceLease is Ganesha's own default.
	ptraceLease = 60
)

// ptraceVersions are those whose threads hastenGrace is tested with.
var ptraceVersions = []backend.Version{{Major: 4, Minor: 3}, {Major: 6, Minor: 5}}

// timing is what the shares ask of the lease and the grace period.
type timing struct {
	lease, grace int32
	ptrace       bool
}

// timingOf combines the shares' settings. The largest lease applies, and one share can forbid ptrace.
func timingOf(shares []backend.Share, ptraceByDefault bool) timing {
	var lease int32
	wanted, forbidden := ptraceByDefault, false
	for i := range shares {
		options := optionsOf(&shares[i].Spec)
		lease = max(lease, ptr.Deref(options.LeaseSeconds, 0))
		wanted = wanted || ptr.Deref(options.EndGraceWithPtrace, false)
		forbidden = forbidden || !ptr.Deref(options.EndGraceWithPtrace, true)
	}
	switch ptrace := wanted && !forbidden; {
	case lease != 0:
		return timing{lease: lease, grace: lease, ptrace: ptrace}
	case ptrace:
		return timing{lease: ptraceLease, grace: ptraceLease, ptrace: true}
	}
	return timing{lease: shortLease, grace: shortLeaseGrace}
}

func ptraceIsTested(v backend.Version) bool {
	return runtime.GOARCH == "amd64" && slices.Contains(ptraceVersions, v)
}

// timingNotes names the settings that are not in effect. installed is the version that the next start would run.
func (r *run) timingNotes(wanted timing, share *backend.Share, installed backend.Version) (notes []error) {
	if wanted.lease != r.Lease {
		notes = append(notes, fmt.Errorf("the lease changes from %d s to %d s when the server next starts", r.Lease, wanted.lease))
	}
	const unused = "nfs.endGraceWithPtrace has no effect"
	switch {
	case !ptr.Deref(optionsOf(&share.Spec).EndGraceWithPtrace, false):
	case !wanted.ptrace:
		notes = append(notes, fmt.Errorf("%s, because another share of the group sets it to false", unused))
	case !ptraceIsTested(installed):
		notes = append(notes, fmt.Errorf("%s with NFS-Ganesha %s on %s: it needs one of the versions %v on amd64",
			unused, installed, runtime.GOARCH, ptraceVersions))
	}
	return notes
}
