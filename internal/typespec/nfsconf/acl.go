package nfsconf

import (
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// ACLWarning is part of the status message of a share whose POSIX ACLs are not enforced.
const ACLWarning = "POSIX ACLs are not enforced"

// WarnsOfACLs reports whether a resource's status has the ACLWarning.
func WarnsOfACLs(r *v1alpha1.Resource) bool {
	return r.Spec.FileShare != nil && strings.Contains(r.Status.Message, ACLWarning)
}
