package ui

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// views lists each page, after the page that links to it. A link is a path, or the start of one if it ends in *.
var views = []struct{ from, link, shows string }{
	{"/groups", "/", "Cluster demo"},
	{"/", "/groups", "shop"},
	{"/groups", "/groups/demo/shop", "Placement"},
	{"/groups/demo/shop", "/resources/demo/shop-web", "GenericApplication"},
	{"/groups/demo/shop", "/actions/move/groups/demo/shop", "What happens"},
	{"/groups/demo/shop", "/actions/delete/groups/demo/shop", "Objects to delete"},
	{"/groups/demo/shop", "/edit/groups/demo/shop", "Description"},
	{"/", "/nodes", "node-c"},
	{"/nodes", "/nodes/node-a", "10.77.1.11"},
	{"/nodes/node-a", "/actions/drain/nodes/node-a", "demo/shop"},
	{"/", "/what-if/nodes/node-a", "demo/shop"},
	{"/", "/quorum", "NodeMajority"},
	{"/", "/networks", "10.77.1.0/24"},
	{"/", "/disks", "/array/disk-1.img"},
	{"/", "/shares", "File shares"},
	{"/", "/balancers", "web 33%"},
	{"/", "/failovers", "Move"},
	{"/failovers", "/failovers/demo/news/*", "Timeline"},
	{"/", "/events", "Online"},
	{"/", "/validation", "Quorum"},
	{"/", "/activity", "Activity"},
	{"/", "/create", "File share"},
	{"/create", "/create/cluster", "Manifests"},
	{"/create", "/create/node", "Manifests"},
	{"/create", "/create/quorum", "Manifests"},
	{"/create", "/create/virtual-server", "Manifests"},
	{"/create", "/create/application", "Manifests"},
	{"/create", "/create/service", "Manifests"},
	{"/create", "/create/container", "Manifests"},
	{"/create", "/create/file-share", "Manifests"},
	{"/create", "/create/load-balancer", "Manifests"},
	{"/create", "/create/postgresql", "Manifests"},
	{"/create", "/create/replicated-disk", "Manifests"},
	{"/create", "/create/ocf", "Manifests"},
	{"/create", "/create/fencing", "Manifests"},
}

// TestConsoleViews reaches every view with the keys Tab and Enter, and checks that it fits each screen.
func TestConsoleViews(t *testing.T) {
	c := bed.Begin(t)
	u := openOverview(c)
	c.Move("news", "node-c") // for the history
	for _, view := range views {
		link, prefix := strings.CutSuffix(view.link, "*")
		selector := fmt.Sprintf("a[href=%q]", link)
		if prefix {
			selector = fmt.Sprintf("a[href^=%q]", link)
		}
		u.opens(view.from)
		u.tabsTo(selector)
		c.Must(u.Load("pressing Enter on "+selector, chromedp.KeyEvent(kb.Enter)))
		u.sees("main", view.shows)
		u.inspects(cmp.Or(strings.Trim(link, "/"), "overview"))
	}

	u.opens("/")
	c.Must(u.Load("searching", slash, chromedp.KeyEvent("10.77.2.101"+kb.Enter)))
	u.sees("#resources", "shop-ip")
	u.inspects("search")
	u.opens("/groups")
	u.withoutReload(func() {
		c.Must(u.Do(slash, chromedp.KeyEvent("news")))
		c.Must(u.Await(`document.querySelectorAll("#list tbody tr").length === 1`))
		u.sees("#list", "news")
	})
	u.opens("/problems")
	u.inspects("problems")
}

// slash presses the shortcut for the search. chromedp.KeyEvent would type the character even if the page cancels the key.
var slash = chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
	_, err := chromedp.Call(ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Key: "/", Text: "/"})
	return err
})

// tabsTo presses Tab until the focused element matches a CSS selector.
func (u user) tabsTo(selector string) {
	u.c.Helper()
	const mostStops = 200
	for range mostStops {
		u.c.Must(u.Do(chromedp.KeyEvent(kb.Tab)))
		if eval[bool](u, fmt.Sprintf("document.activeElement.matches(%q)", selector)) {
			return
		}
	}
	u.c.Fatalf("the Tab key does not reach %s on the page %s", selector, eval[string](u, "location.pathname"))
}

// TestConsoleSimulation rehearses a failure with `ui -f`, which has no kubeconfig.
func TestConsoleSimulation(t *testing.T) {
	t.Setenv("KUBECONFIG", "/nonexistent")
	c := bed.Begin(t)
	u := signIn(c, "-f", samples+"demo")
	u.sees("#banner", "Simulation")
	u.sees("#cluster", "demo Healthy")
	u.follows("What if it dies?")
	u.follows("Power off")
	u.clicks("#confirm")
	u.sees("#outcome", succeeded)
	u.follows("Go to the overview")
	u.sees("#node-node-a", "Down")
	u.sees("#node-node-c", "shop")
	u.inspects("simulation")
}
