package runstate

import (
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// ImageID identifies one copy of a running resource's memory (O70).
type ImageID struct {
	// Resource is the UID of the resource.
	Resource string `json:"resource"`
	// Epoch, From and To identify the hand-over.
	Epoch model.Epoch  `json:"epoch"`
	From  model.Member `json:"from"`
	To    model.Member `json:"to"`
	// Target is the name of the node To.
	Target string `json:"target"`
	// Attempt is the source's time since boot when it began. A restarted agent copies the memory again, for the same
	// hand-over.
	Attempt time.Duration `json:"attempt"`
}

// IsZero reports whether the ID names no image.
func (id ImageID) IsZero() bool { return id == ImageID{} }

// Image marks the record of a memory image that this host receives or holds, and that has not been started.
type Image struct {
	ID       ImageID `json:"id"`
	Complete bool    `json:"complete,omitempty"`
}
