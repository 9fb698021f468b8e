package ui

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/quorate/quorate/test/internal/browser"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const samples = "../../../config/samples/"

var bed = &e2etest.Suite{Options: lab.Options{Name: "ui", Disks: 3}, Sites: e2etest.Demo}

func TestMain(m *testing.M) {
	os.Exit(bed.Main(m, func(ctx context.Context) error {
		apply := exec.CommandContext(ctx, filepath.Join(lab.ControlPlaneDir(), "kubectl"), "--kubeconfig", bed.Kubeconfig(), "apply", "-f", samples+"balancer.yaml")
		apply.Stderr = os.Stderr
		return apply.Run()
	}))
}

// user is a browser with its own console. Each method ends the test if it fails.
type user struct {
	*browser.Browser
	c *e2etest.Test
}

// openOverview waits until the cluster is healthy, and opens the overview as the lab's operator.
func openOverview(c *e2etest.Test) user {
	c.Helper()
	u := signIn(c, "--kubeconfig", c.Kubeconfig())
	u.sees("#cluster", "demo Healthy")
	return u
}

// signIn starts a console and opens it. The test fails if the browser reports an error or contacts another host.
func signIn(c *e2etest.Test, args ...string) user {
	c.Helper()
	console, err := browser.StartConsole(c.Ctx, os.Getenv("QUORATE_BIN"), args...)
	c.Must(err)
	c.Cleanup(func() { c.Must(console.Stop()) })
	b, err := browser.Start(c.Ctx, console)
	c.Must(err)
	c.Cleanup(func() {
		for _, problem := range b.TakeProblems() {
			c.Error("in the browser:", problem)
		}
		b.Close()
	})
	return user{b, c}
}

func (u user) opens(path string) {
	u.c.Helper()
	u.c.Must(u.Open(path))
}

func (u user) follows(label string) {
	u.c.Helper()
	u.c.Must(u.Follow(label))
}

func (u user) clicks(selector string) {
	u.c.Helper()
	u.c.Must(u.Load("clicking "+selector, chromedp.Click(chromedp.CSS(selector))))
}

func (u user) types(field, text string) {
	u.c.Helper()
	u.c.Must(u.Type(field, text))
}

func (u user) sees(selector string, texts ...string) {
	u.c.Helper()
	u.c.Must(u.AwaitText(selector, texts...))
}

func eval[T any](u user, expression string) T {
	u.c.Helper()
	value, err := browser.Eval[T](u.Browser, expression)
	u.c.Must(err)
	return value
}

// withoutReload fails the test if the browser loads a page while the steps run.
func (u user) withoutReload(steps func()) {
	u.c.Helper()
	eval[bool](u, "window.samePage = true")
	steps()
	if !eval[bool](u, "window.samePage === true") {
		u.c.Error("the page was reloaded")
	}
}

// inspects checks that the page fits each screen. If $QUORATE_SCREENSHOTS names a directory, it saves the page there.
func (u user) inspects(name string) {
	u.c.Helper()
	for _, screen := range []browser.Screen{browser.Phone, browser.Dark, browser.Desktop} {
		u.c.Must(u.Emulate(screen))
		if excess := eval[int](u, "document.documentElement.scrollWidth - document.documentElement.clientWidth"); excess > 0 {
			u.c.Errorf("%s is %d pixels too wide for a window of %d pixels", name, excess, screen.Width)
		}
		if dir := os.Getenv("QUORATE_SCREENSHOTS"); dir != "" {
			png, err := browser.Run(u.Browser, chromedp.FullScreenshot(100))
			u.c.Must(err)
			u.c.Must(os.MkdirAll(dir, 0o755))
			u.c.Must(os.WriteFile(filepath.Join(dir, strings.ReplaceAll(name, "/", "_")+"."+screen.Name+".png"), png, 0o644))
		}
	}
}
