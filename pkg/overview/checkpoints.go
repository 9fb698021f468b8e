package overview

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// checkpointFindings reports the resources of a group whose files would not follow it, or that wait for their files.
func checkpointFindings(o *snapshot.Objects, s subject, resources []*v1alpha1.Resource) []Finding {
	var list []Finding
	for _, r := range resources {
		c := r.Status.Checkpoint
		if c == nil || c.State == v1alpha1.CheckpointSaved {
			continue
		}
		var code string
		switch c.State {
		case v1alpha1.CheckpointWaiting:
			code = "CheckpointWaiting"
		case v1alpha1.CheckpointInactive:
			code = "CheckpointInactive" // a notice, so that an upgrade from a release that ignored the field stays healthy
		default:
			code = "CheckpointNotSaved"
		}
		about, d := s.on(r.Name, ""), problem.Group.Find(code)
		if down := downNodes(o); c.State == v1alpha1.CheckpointWaiting && len(down) > 0 {
			about, d = about.with(problem.NodeList(down)), problem.Group.Variant(code, problem.HostsMissing)
		}
		list = append(list, about.has(d, "checkpoint of "+r.Name+": "+c.Message))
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
