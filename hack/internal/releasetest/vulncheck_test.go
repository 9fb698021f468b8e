package releasetest

import (
	"os"
	"strings"
	"testing"
)

const (
	advisory = `{"id": "GO-2099-0001", "summary": "Test entry", "database_specific": {"url": "https://example.com"},
		"affected": [{"package": {"name": "stdlib", "ecosystem": "Go"},
		"ranges": [{"type": "SEMVER", "events": [{"introduced": "0"}]}],
		"ecosystem_specific": {"imports": [{"path": "unicode/utf8", "symbols": ["RuneLen"]}]}}]}`
	affected   = `package main; import "unicode/utf8"; func main() { println(utf8.RuneLen(1)) }`
	unaffected = `package main; import "unicode/utf8"; func main() { println(utf8.ValidRune(1)) }`
)

// TestVulncheck runs the real govulncheck with a local database.
func TestVulncheck(t *testing.T) {
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("builds govulncheck: set QUORATE_TEST_FULL=1")
	}
	c := newCheckout(t)
	cache := output(t, "bash", "-c", `. `+root+`/hack/env.sh
		build_tool "$ROOT/hack/govulncheck" golang.org/x/vuln/cmd/govulncheck govulncheck >&2; echo "$TOOL_CACHE"`)
	c.env = append(c.env, "QUORATE_TOOL_CACHE="+strings.TrimSpace(cache), "VULNDB=file://"+c.dir+"/db")
	c.run(`cp -r "$SOURCE/hack/govulncheck" hack`)
	c.fails("mkdir db; make vulncheck", "has no index/modules.json")
	c.write("db/index/db.json", `{"modified": "2026-01-01T00:00:00Z"}`)
	c.write("db/index/modules.json", `[{"path": "stdlib", "vulns": [{"id": "GO-2099-0001"}]}]`)
	c.write("db/ID/GO-2099-0001.json", advisory)

	const agent, controlPlane = "cmd/agent/main.go", "hack/controlplane/standalone/main.go"
	c.write("hack/controlplane/go.mod", "module example.com/controlplane\n\ngo 1.27.0\n")
	c.write(agent, unaffected)
	c.write(controlPlane, unaffected)
	c.run("make vulncheck", "No vulnerabilities found")
	for _, program := range []string{agent, controlPlane} {
		c.write(program, affected)
		c.fails("make vulncheck", "affected by GO-2099-0001")
		c.write(program, unaffected)
	}

	c.write(agent, affected)
	c.write("hack/accepted-vulnerabilities.txt", "GO-2099-0001\nGO-2099-00012 another one\n")
	c.fails("make vulncheck", "give a reason")
	c.write("hack/accepted-vulnerabilities.txt", "GO-2099-0001 the input is constant\n")
	c.run("make vulncheck", "the input is constant")
	c.fails("rm -r db/ID; make vulncheck", "could not scan")
}
