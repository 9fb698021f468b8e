package resourcetype

// EarlyStopper is a Resumer whose Offline also stops a resource that is still starting. If such a start is no longer
// wanted, the monitor cancels Online as an exiting agent does, and calls Offline instead of Terminate.
type EarlyStopper interface {
	StopsWhileStarting()
}
