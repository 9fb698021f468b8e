package overview

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// checkpointFindings reports the resources of a group whose files would not follow it, or that wait for their files.
func checkpointFindings(g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) []Finding {
	var list []Finding
	for _, r := range resources {
		c := r.Status.Checkpoint
		if c == nil || c.State == v1alpha1.CheckpointSaved {
			continue
		}
		f := Finding{
			Kind: "ResourceGroup", Namespace: g.Namespace, Name: g.Name,
			Message: "checkpoint of " + r.Name + ": " + c.Message, Next: "kubectl describe res " + r.Name + " -n " + r.Namespace,
		}
		switch c.State {
		case v1alpha1.CheckpointWaiting:
			f.Severity, f.Reason = Error, "CheckpointWaiting"
		case v1alpha1.CheckpointInactive:
			f.Severity, f.Reason = Notice, "CheckpointInactive" // an upgrade from a release that ignored the field must leave the cluster healthy
		default:
			f.Severity, f.Reason = Warning, "CheckpointNotSaved"
		}
		list = append(list, f)
	}
	return list
}

// ownersMessage is the message of the resource's owner, or else the state of its checkpoint.
func ownersMessage(r *v1alpha1.Resource) string {
	c := r.Status.Checkpoint
	if c == nil {
		return r.Status.Message
	}
	text := "checkpoint " + string(c.State)
	if c.SavedAt != nil {
		text += ", last save " + c.SavedAt.UTC().Format(time.RFC3339)
	}
	return cmp.Or(r.Status.Message, text)
}
