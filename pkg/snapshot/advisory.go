package snapshot

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

// IsAdvisory reports whether a Node problem with this reason leaves the node Ready: it needs attention, but the node can run its groups.
func IsAdvisory(reason string) bool {
	switch reason {
	case v1alpha1.ProblemCertificateExpiring, v1alpha1.ProblemDataDiskFull, ProblemUnfencedHost,
		typespec.ProblemMountPointNotEmpty, typespec.ProblemReloadFailed,
		v1alpha1.ProblemStrayCopy, v1alpha1.ProblemStrayCopyStopped, v1alpha1.ProblemUnitEnabled:
		return true
	}
	return false
}
