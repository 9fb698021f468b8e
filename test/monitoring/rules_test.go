package monitoring

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

const repository = "../.."

// TestRules has promtool check the rules, and run the cases of testdata/alerts.yaml on them.
func TestRules(t *testing.T) {
	need.Test(t, need.Built("promtool", "prometheus"))
	promtool, err := Tool(repository, "promtool")
	if err != nil {
		t.Fatal(err)
	}
	rules, err := ReadRules(repository)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := rules.Write(filepath.Join(dir, "rules.yaml")); err != nil {
		t.Fatal(err)
	}
	cases, err := os.ReadFile("testdata/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "alerts.yaml"), cases, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"check", "rules", "rules.yaml"}, {"test", "rules", "alerts.yaml"}} {
		cmd := exec.Command(promtool, args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
	for _, a := range rules.Alerts() {
		if !strings.Contains(string(cases), `alertname="`+a.Alert+`"`) {
			t.Errorf("no case has %s fire", a.Alert)
		}
	}
}

// TestRunbooks: each alert leads to a section of docs/alerts.md that says what it means, what to check and what to do; each section has an alert.
func TestRunbooks(t *testing.T) {
	rules, err := ReadRules(repository)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(repository, "docs/alerts.md"))
	if err != nil {
		t.Fatal(err)
	}
	sections := map[string]string{}
	for i, part := range strings.Split(string(text), "\n## ") {
		if name, body, _ := strings.Cut(part, "\n"); i > 0 {
			sections[name] = body
		}
	}
	for _, a := range rules.Alerts() {
		if want := "/docs/alerts.md#" + strings.ToLower(a.Alert); !strings.HasSuffix(a.Annotations["runbook_url"], want) {
			t.Errorf("%s: its runbook_url is %q, want one that ends with %s", a.Alert, a.Annotations["runbook_url"], want)
		}
		for _, part := range []string{"**Means:**", "**Check:**", "**Do:**"} {
			if !strings.Contains(sections[a.Alert], part) {
				t.Errorf("docs/alerts.md, %s: there is no %s", a.Alert, part)
			}
		}
		delete(sections, a.Alert)
	}
	for name := range sections {
		t.Errorf("docs/alerts.md has a section %q, and there is no such alert", name)
	}
}
