package genericservice

import (
	"context"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/cgroup"
)

// hasProcesses reports whether a control group is populated.
func hasProcesses(path string) (bool, error) {
	return outside.Observe("populated", path, cgroup.At(path).Populated)
}

// killProcesses empties a control group.
func killProcesses(ctx context.Context, path string) error {
	call := outside.Call{Kind: outside.Write, Name: "kill", Args: []string{path}}
	return outside.Run(ctx, call, func() error { return cgroup.At(path).KillProcesses(ctx) })
}

// killAndRemove empties a control group, and removes it.
func killAndRemove(ctx context.Context, path string) error {
	call := outside.Call{Kind: outside.Write, Name: "kill and remove", Args: []string{path}}
	return outside.Run(ctx, call, func() error { return cgroup.At(path).Kill(ctx) })
}
