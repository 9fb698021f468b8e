package networkname

import "github.com/quorate/quorate/pkg/resourcetype"

// FreezerPath implements resourcetype.Freezable. A name has no processes, and is published only while the node has quorum.
func (t *Type) FreezerPath(*resourcetype.Instance) (string, bool) { return "", true }
