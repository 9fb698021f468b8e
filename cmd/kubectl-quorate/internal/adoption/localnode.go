package adoption

import "github.com/quorate/quorate/pkg/snapshot"

// LocalNode returns the name of the node that this machine is, or "".
func LocalNode(o *snapshot.Objects) string { return localNode(o) }
