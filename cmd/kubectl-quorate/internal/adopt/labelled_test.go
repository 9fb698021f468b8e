package adopt

import (
	"context"
	"errors"
	"maps"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

const watchedLabel = "org.example.group"

// labelledWorld adds the container's labels and a cluster with one group to a world.
type labelledWorld struct {
	world
	t       *testing.T
	labels  map[string]string
	objects *snapshot.Objects
	// beforeCopy can fail the copy.
	beforeCopy func() error
}

func newLabelledWorld(t *testing.T) *labelledWorld {
	w := &labelledWorld{world: world{running: true, restarts: true}, t: t, objects: decisiontest.Large(1, 1)}
	w.objects.Cluster.Status.FunctionalLevel = version.Level4
	w.labels = map[string]string{watchedLabel: w.objects.Groups[0].Name, labelRestart: "running"}
	w.beforeCopy = func() error { return nil }
	return w
}

func (*labelledWorld) lock(context.Context) (func(), error)                  { return func() {}, nil }
func (*labelledWorld) isMounted(string) bool                                 { return true }
func (*labelledWorld) checkRoom(context.Context, *translation, string) error { return nil }

func (w *labelledWorld) labelled(_ context.Context, key string) ([]ref, error) {
	return outside.Observe("list", key, func() (found []ref, _ error) {
		if w.labels[key] != "" || w.labels[key+attemptSuffix] != "" {
			found = []ref{{"default", "ledger"}}
		}
		return found, nil
	})
}

func (w *labelledWorld) inspect(context.Context, ref) (*original, error) {
	return outside.Observe("inspect", "", func() (*original, error) {
		o := ledger(w.t)
		o.running = w.running
		o.Labels = maps.Clone(w.labels)
		return o, nil
	})
}

func (w *labelledWorld) setLabel(ctx context.Context, _ ref, key, value string) error {
	return w.change(ctx, "label "+key, func() {
		w.labels[key] = value
		w.restarts = w.labels[labelRestart] != ""
	})
}

func (w *labelledWorld) copyFiles(ctx context.Context, t *translation, mountPoint string) error {
	return errors.Join(w.beforeCopy(), w.world.copyFiles(ctx, t, mountPoint))
}

func (w *labelledWorld) Create(ctx context.Context, o client.Object, dryRun ...client.CreateOption) error {
	if len(dryRun) > 0 {
		return w.change(ctx, "validate", func() {})
	}
	return w.change(ctx, "create", func() {
		if w.created {
			w.t.Error("the container was adopted twice")
		}
		w.created = true

		renamed := o.(*v1alpha1.Resource).DeepCopy()
		renamed.Name = "renamed"
		w.objects.Resources = append(w.objects.Resources, renamed)
	})
}

// Get ends the wait for the new resource, which changes nothing.
func (*labelledWorld) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	return errors.ErrUnsupported
}

func (w *labelledWorld) scan(ctx context.Context) {
	a := &adopter{host: w, api: w, out: w.t.Output(), label: watchedLabel, namespace: "demo"}
	a.localNode = func(o *snapshot.Objects) string { return o.Nodes[0].Name }
	a.read = func(context.Context) (*snapshot.Objects, error) {
		return outside.Observe("read", "objects", func() (*snapshot.Objects, error) { return w.objects, nil })
	}
	a.scan(ctx, nil, nil)
}

func (w *labelledWorld) adopted() bool {
	return w.created && !w.running && !w.restarts && w.copied == w.files
}

func TestOutsideCallsOfTheWatcher(t *testing.T) {
	for name, copyErr := range map[string]error{"copy-works": nil, "copy-fails": errors.New("the disk is full")} {
		t.Run(name, func(t *testing.T) {
			outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
				w := newLabelledWorld(t)
				w.beforeCopy = func() error { return copyErr }
				model := func(context.Context, outside.Call) (any, error) { return nil, outsidetest.ErrReal }

				run.Start("watcher", model).Do(w.scan)
				run.Heal()
				run.Start("watcher", model).Do(w.scan)

				// After an error, the watcher gives the container back. After a crash, it finishes the adoption.
				fault, _, struck := run.Struck()
				mayGiveUp := copyErr != nil || struck && fault.Effect != outsidetest.Crash
				givenBack := mayGiveUp && !w.created && w.running && w.restarts
				if !w.adopted() && !givenBack || w.labels[watchedLabel]+w.labels[watchedLabel+attemptSuffix] != "" {
					t.Errorf("got %+v with the labels %v", w.world, w.labels)
				}
			})
		})
	}
}

func TestNextWatcherAdoptsAfterASignal(t *testing.T) {
	w := newLabelledWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	w.beforeCopy = func() error {
		cancel()
		return ctx.Err()
	}
	if w.scan(ctx); !w.running {
		t.Error("the original stays stopped")
	}

	w.beforeCopy = func() error { return nil }
	if w.scan(t.Context()); !w.adopted() {
		t.Errorf("got %+v", w.world)
	}
}

func TestWatcherLeavesAStoppedContainerAlone(t *testing.T) {
	w := newLabelledWorld(t)
	w.running = false

	if w.scan(t.Context()); w.created || w.running || w.labels[watchedLabel] == "" {
		t.Errorf("got %+v with the labels %v", w.world, w.labels)
	}
}

func TestFrozenAttempt(t *testing.T) {
	encode := func(a *attempt) ([]byte, error) { return fileformat.Marshal(attemptFormat, a) }
	frozen.Format(t, "state/adopt-attempt.json", encode, func(raw []byte) (*attempt, error) {
		a := &attempt{}
		return a, fileformat.Unmarshal(raw, attemptFormat, a)
	})
}
