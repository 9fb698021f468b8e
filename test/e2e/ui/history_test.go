package ui

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestConsoleBackKeepsTheForm returns to a wizard and to the editor from the answers to their POSTs.
func TestConsoleBackKeepsTheForm(t *testing.T) {
	c := bed.Begin(t)
	u := signIn(c, "-f", samples+"demo")
	returnsTo := func(script, field, value string) {
		t.Helper()
		c.Must(u.Load(script, chromedp.Evaluate[chromedp.Void](script)))
		c.Must(u.Await(fmt.Sprintf(`document.querySelector('main [name=%q]:not([type=hidden])')?.value === %q`, field, value)))
	}
	u.opens("/create/application")
	u.types("name", "wiki")
	u.types("command", "/bin/wiki")
	u.follows("Review")
	returnsTo("history.back()", "command", "/bin/wiki")
	u.sees("#verdict", "Valid")
	returnsTo("history.forward()", "name", "wiki")

	u.opens("/edit/groups/demo/shop")
	u.types("description", "my draft")
	u.follows("Preview")
	u.follows("Cancel")
	returnsTo("history.back()", "description", "my draft")
	returnsTo("location.reload()", "description", "my draft")
}
