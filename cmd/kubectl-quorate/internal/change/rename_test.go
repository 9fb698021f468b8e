package change

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/controllers/controllertest"
)

// TestRename runs the command on a real API server, with the real controllers and simulated agents.
func TestRename(t *testing.T) {
	w := controllertest.NewWorld(t, clitest.StartAPI(t), "rn", "rn-a", "rn-b")
	w.Group("shop", 1, "rn-a")
	news := w.Group("news", 2, "rn-a")
	w.Update(news, func() {
		news.Spec.DependsOn = []v1alpha1.GroupReference{{Name: "shop"}}
		news.Labels = map[string]string{"kustomize.toolkit.fluxcd.io/name": "apps"}
	})
	w.Settle()
	run := func(line string, code int, texts ...string) {
		t.Helper()
		got := clitest.RunWhileSettling(t, w, commands, line+" -n rn --timeout 30s")
		for _, text := range texts {
			if got.Code != code || !strings.Contains(got.Printed, text) {
				t.Fatalf("%s: exit code %d, want %d and %q:\n%s", line, got.Code, code, text, got.Printed)
			}
		}
	}
	run("move shop rn-b", 0, "rn-b")
	run("rename shop Store", 1, `the new name "Store" is invalid`)
	run("rename shop-disk data", 1, "write res/shop-disk")
	run("offline shop-disk", 1, "write res/shop-disk")
	run("rename shop news", 1, "rg/news already exists")
	run("rename shop store", 1, "use --yes")
	run("rename shop store --dry-run", 0, "spec.dependsOn of rg/news: shop -> store", "rn/news is managed by Flux",
		"Restarts: news-app, news-disk, news-ip, shop-app, shop-disk, shop-ip\n", "would accept")
	run("rename res/news-disk data --dry-run", 0, "Restarts: news-app, news-disk\n", "would accept")

	run("rename shop store --yes", 0, "res/shop-app: Online on rn-b", "res/news-app: Online on rn-a")
	if w.G("shop") != nil || w.G("news").Spec.DependsOn[0].Name != "store" {
		t.Errorf("the old name is left: %+v", w.Groups())
	}

	identity := w.R("news-disk").Identity()
	run("rename res/news-disk data --yes", 0, "res/data: Online on rn-a")
	run("offline news", 0, "rn/news")
	run("rename res/data archive", 0, "Nothing restarts.", "Renamed res/data to archive.")
	if w.R("archive").Identity() != identity || w.R("news-app").Spec.DependsOn[0].Name != "archive" {
		t.Errorf("got %+v", w.Resources("news"))
	}
}
