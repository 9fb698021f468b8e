package adopt

import (
	"context"
	"io"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
)

// world is a host with one container, and an API server. The container's files change at each call while it runs.
type world struct {
	host
	client.Client
	running, restarts, created bool
	files, copied              int
}

func (w *world) change(ctx context.Context, name string, do func()) error {
	return outside.Run(ctx, outside.Call{Kind: outside.Peer, Name: name}, func() error {
		if w.running {
			w.files++
		}
		do()
		return nil
	})
}

func (w *world) setLabel(ctx context.Context, _ ref, _, value string) error {
	return w.change(ctx, "label="+value, func() { w.restarts = value != "" })
}

func (w *world) stop(ctx context.Context, _ ref, _ string, _ time.Duration) error {
	return w.change(ctx, "stop", func() { w.running = w.restarts })
}

func (w *world) start(ctx context.Context, _ ref) error {
	return w.change(ctx, "start", func() { w.running = true })
}

func (w *world) copyFiles(ctx context.Context, _ *translation, _ string) error {
	return w.change(ctx, "copy", func() { w.copied = w.files })
}

func (w *world) inspect(context.Context, ref) (*original, error) {
	return outside.Observe("inspect", "", func() (*original, error) {
		o := &original{running: w.running}
		if w.restarts {
			o.Labels = map[string]string{labelRestart: "running"}
		}
		return o, nil
	})
}

func (w *world) Create(ctx context.Context, _ client.Object, dryRun ...client.CreateOption) error {
	if len(dryRun) > 0 {
		return nil
	}
	return w.change(ctx, "create", func() { w.created = true })
}

func (w *world) command(ctx context.Context) error {
	o, err := w.inspect(ctx, ref{})
	if err != nil {
		return err
	}
	j := &job{
		adopter:     &adopter{host: w, api: w, out: io.Discard},
		translation: &translation{original: o}, resource: &v1alpha1.Resource{},
	}
	return j.handOver(ctx, "/disk", operation.Create(j.resource))
}

func TestOutsideCalls(t *testing.T) {
	outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
		w := &world{running: true, restarts: true}
		model := func(context.Context, outside.Call) (any, error) { return nil, outsidetest.ErrReal }
		var err error
		command := func(ctx context.Context) { err = w.command(ctx) }

		run.Start("command", model).Do(command)
		run.Heal()
		if !w.created {
			if run.Start("command", model).Do(command); err != nil {
				t.Fatal(err)
			}
		}

		if !w.created || w.running || w.restarts || w.copied != w.files {
			t.Errorf("got %+v", *w)
		}
	})
}
