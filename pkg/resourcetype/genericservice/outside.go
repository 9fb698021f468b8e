package genericservice

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/systemd"
)

// patiently repeats a call to systemd until it is answered or ctx ends. A failed start or stop ends with a kill, and a
// busy systemd says nothing about the service, so it gets the operation's whole time.
func patiently[T any](ctx context.Context, call func(context.Context, string) (T, error), unit string) (T, error) {
	for {
		result, err := call(ctx, unit)
		if !systemd.Unanswered(err) || tick.Sleep(ctx, time.Second) != nil {
			return result, err
		}
	}
}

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
