package regroup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/controllers/controllertest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

var tree = []string{"shop-app", "shop-disk", "shop-ip"}

// TestRegroup runs the command on a real API server, beside the real controllers and simulated agents.
func TestRegroup(t *testing.T) {
	env := clitest.StartAPI(t)
	w := controllertest.NewWorld(t, env, "rg", "rg-a", "rg-b")
	w.Group("shop", 1, "rg-a")
	w.Group("other", 2, "rg-b")
	w.Settle()

	t.Run("mistakes", func(t *testing.T) {
		for line, want := range map[string]string{
			"res/shop-dsk --to other":               `did you mean "shop-disk"`,
			"res/shop-disk --to othr":               `did you mean "other"`,
			"res/shop-disk":                         "flag --to is required",
			"shop-disk --to other":                  "write res/NAME",
			"res/shop-disk --to other --output xml": `"xml" is not one of`,
		} {
			if printed, code := regroupLine(t, line); code != 1 || !strings.Contains(printed, want) {
				t.Errorf("%s: exit code %d, want 1 and %q:\n%s", line, code, want, printed)
			}
		}
	})
	t.Run("dry run", func(t *testing.T) {
		printed, code := regroupLine(t, "res/shop-disk --to other --dry-run")
		for _, want := range []string{
			"shop-app", "from shop", "Online on rg-a", "rg/shop on rg-a (ResourceMoved)", "rg/other on rg-b (ResourceArrived)", "Nothing was changed",
		} {
			if !strings.Contains(printed, want) {
				t.Errorf("it does not tell %q", want)
			}
		}
		if code != 0 || t.Failed() {
			t.Errorf("exit code %d:\n%s", code, printed)
		}
		belong(t, w, "shop")
	})
	t.Run("refused in between", func(t *testing.T) { refusedInBetween(t, w) })
	t.Run("moved", func(t *testing.T) { movedAndWaited(t, w) })
}

// regroupLine runs the command, and returns all that it prints, and its exit code.
func regroupLine(t *testing.T, line string) (string, int) {
	t.Helper()
	got := clitest.Run(t, Commands, "regroup -n rg "+line)
	return got.Printed, got.Code
}

func belong(t *testing.T, w *controllertest.World, group string) {
	t.Helper()
	for _, name := range tree {
		if at := w.R(name).Spec.GroupName; at != group {
			t.Errorf("%s belongs to group %s, want %s", name, at, group)
		}
	}
}

// refusedInBetween: whatever happens to the last change, those before it are taken back, and what somebody else has done is left alone.
func refusedInBetween(t *testing.T, w *controllertest.World) {
	edit := func(ctx context.Context, name string) error {
		r := w.R(name)
		before := r.DeepCopy()
		r.Spec.Description = "edited " + time.Now().String()
		return w.Env.Admin.Patch(ctx, r, client.MergeFrom(before))
	}
	for name, tc := range map[string]struct {
		// before and after are what happens around the third change.
		before, after func(context.Context) error
		want          string
	}{
		"refused":            {before: func(context.Context) error { return errors.New("no such luck") }, want: "no such luck"},
		"the answer is lost": {after: func(context.Context) error { return errors.New("connection reset") }, want: "connection reset"},
		"edited meanwhile":   {before: func(ctx context.Context) error { return edit(ctx, tree[2]) }, want: "the resource was edited"},
	} {
		t.Run(name, func(t *testing.T) {
			changes := 0
			api := interceptor.NewClient(w.Env.Admin, interceptor.Funcs{
				Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
					if slices.Contains(opts, client.PatchOption(client.DryRunAll)) {
						return c.Patch(ctx, o, p, opts...)
					}
					changes++
					if changes == 3 && tc.before != nil {
						if err := tc.before(ctx); err != nil {
							return err
						}
					}
					err := c.Patch(ctx, o, p, opts...)
					if changes == 3 && tc.after != nil {
						return tc.after(ctx)
					}
					return err
				},
			})
			m := &mover{api: api, to: "other"}
			var resources []*v1alpha1.Resource
			for _, name := range tree {
				resources = append(resources, w.R(name))
			}
			if err := m.dryRun(t.Context(), resources); err != nil {
				t.Fatal(err)
			}
			belong(t, w, "shop")
			err := m.move(t.Context(), resources)
			if err == nil || !strings.Contains(err.Error(), tc.want) || !strings.Contains(err.Error(), "rolled back: all resources are in their original groups") {
				t.Errorf("got %v, want %q and that all is as it was", err, tc.want)
			}
			belong(t, w, "shop")
		})
	}
	w.Settle()
}

// movedAndWaited: the whole tree moves, whichever of it is named, also when a status changes meanwhile; the command ends when all is online.
func movedAndWaited(t *testing.T, w *controllertest.World) {
	type outcome struct {
		printed string
		code    int
	}
	done := make(chan outcome, 1)
	go func() {
		printed, code := regroupLine(t, "res/shop-ip --to other --timeout 60s")
		done <- outcome{printed, code}
	}()
	for {
		select {
		case o := <-done:
			if o.code != 0 || !strings.Contains(o.printed, "shop-app: Online on rg-b") {
				t.Errorf("exit code %d:\n%s", o.code, o.printed)
			}
			belong(t, w, "other")
			printed, code := regroupLine(t, "res/shop-app --to other -o json")
			if code != 0 || !strings.Contains(printed, `"online": true`) || !strings.Contains(printed, `"moved": false`) {
				t.Errorf("a second time: exit code %d:\n%s", code, printed)
			}
			return
		default:
			w.Settle()
			time.Sleep(await.PollInterval / 4)
		}
	}
}
