package postgresql

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

// harm orders findings from the mildest to the worst.
type harm int

const (
	// harmOwnFile is damage to this copy that is not known to cost rows, such as that of an index.
	harmOwnFile harm = iota
	harmPrimaryIndex
	// harmServedRows is damage that the primary has found in its own tables.
	harmServedRows
	// harmKeptRows means that only kept data has some rows.
	harmKeptRows
	// harmStandbyRows means that a promotion of this copy would lose rows.
	harmStandbyRows
	// harmPrimaryRows is the worst, because the usual cure of replacing this standby would lose the rows for good.
	harmPrimaryRows
)

// finding is damage that a verification has found.
type finding struct {
	harm                 harm
	reason, what, advice string
	// path, if set, is a file that must still be in the catalog for the finding to count.
	path string
}

func (j *verifyJob) damaged(path, what string, losesRows bool) finding {
	found := finding{reason: v1alpha1.InstanceReasonDataDamaged, what: what, path: path}
	found.advice = manual.Commands("check the disk, then replace this copy with kubectl quorate reinitialize")
	lostRows := harmStandbyRows
	if j.state.Promoted {
		found.advice = "move the group to an intact copy, or see quorate-agent kept list on the other hosts"
		lostRows = harmServedRows
	}

	if losesRows {
		found.harm = lostRows
	}
	return found
}

// verdict is what an instance reports about a verification that has not passed.
type verdict struct {
	reason, message string
	// unfit is true if a promotion of this copy would lose rows.
	unfit bool
}

// judge reports the worst of at least one finding.
func judge(findings []finding) *verdict {
	worst := slices.MaxFunc(findings, func(a, b finding) int { return cmp.Compare(a.harm, b.harm) })
	own := slices.IndexFunc(findings, func(f finding) bool { return f.harm == harmStandbyRows })

	if own >= 0 && worst.harm == harmPrimaryRows {
		worst.what += ", and on this standby " + findings[own].what
		worst.advice = "move the group to a third copy, or save the intact tables of both before you replace either"
	}
	return &verdict{reason: worst.reason, message: worst.what + ": " + worst.advice, unfit: own >= 0}
}
