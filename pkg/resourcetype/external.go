package resourcetype

import (
	"context"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// StrayPreventer is a Type that can make the host refuse to start its resources outside the cluster's control.
type StrayPreventer interface {
	// PreventStrays protects exactly the resources with these specs, and withdraws the protection of all others. It never keeps
	// Online from starting a resource, and may run concurrently with any other call.
	PreventStrays(ctx context.Context, specs []*v1alpha1.ResourceSpec) error
}

// StraySparer is a StrayFinder that can find copies which are harmless.
type StraySparer interface {
	// SpareStray says why the copy that FindStray has found should only be reported, or returns "".
	SpareStray(ctx context.Context, inst *Instance) (string, error)
}

// Restarter is a Type whose online resources an operator or a package manager may restart in place.
type Restarter interface {
	// Restarting reports whether such a restart was under way at some moment after since. A probe that began then and failed does
	// not count. The type fails its own checks if the restart takes too long. The call may run concurrently with the health checks.
	Restarting(ctx context.Context, inst *Instance, since time.Time) bool
}
