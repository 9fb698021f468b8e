package model

// Doubt describes why a group's assignment may be older than one that a node has obeyed, because the API server may have been
// restored from a backup.
type Doubt struct {
	// Awaited names the members that must report before anything is decided about the group (O24). Empty if none is left.
	Awaited string `json:",omitempty"`
	// Absent are the nodes outside the view that have not reported. They become unproven owners of the group (O25).
	Absent []Member `json:",omitempty"`
}
