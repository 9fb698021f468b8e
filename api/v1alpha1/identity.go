package v1alpha1

import "cmp"

// RecoveringAnnotation is set on a Cluster while kubectl quorate recover or restore rebuilds its objects. The manager does not take
// over the running cluster until the command has finished. It also marks a restored Resource whose status is not yet written.
const RecoveringAnnotation = "quorate.io/recovering"

// ClusterReasonRecoveryNeeded is the reason of Formed=False if the hosts run a cluster that the API objects do not describe.
const ClusterReasonRecoveryNeeded = "RecoveryNeeded"

// Identity returns the UID under which the hosts know the group. Use it instead of metadata.uid in everything that is compared with
// their reports or state.
func (g *ResourceGroup) Identity() string { return cmp.Or(g.Status.OriginalUID, string(g.UID)) }

// Identity returns the UID under which the hosts know the resource. See ResourceGroup.Identity.
func (r *Resource) Identity() string { return cmp.Or(r.Status.OriginalUID, string(r.UID)) }
