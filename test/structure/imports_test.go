package structure

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"strings"
	"testing"
)

const module = "github.com/quorate/quorate/"

// rule forbids dependencies to packages, direct or not, and says why.
type rule struct {
	// packages are path prefixes below the module to which the rule applies.
	packages []string
	// forbidden are import path prefixes; those that start with "./" are below the module.
	forbidden []string
	// direct checks only the package's own imports.
	direct bool
	// exact forbids only the named packages, not those below them.
	exact bool
	why   string
}

const agentComponents = "pkg/nodeagent/internal"

var rules = []rule{
	{
		packages:  []string{"pkg/model"},
		forbidden: []string{"./pkg/membership", "./pkg/quorum", "./pkg/policy", "./pkg/lifecycle"},
		why:       "everything imports the model, it imports nothing of ours",
	},
	{
		packages: []string{"pkg/membership", "pkg/quorum"}, forbidden: []string{"./pkg/policy", "./pkg/lifecycle"},
		why: "membership does not know what runs on its nodes",
	},
	{
		packages: []string{"pkg/policy"}, forbidden: []string{"./pkg/membership", "./pkg/lifecycle"},
		why: "policy decides from a snapshot, not from machines",
	},
	{
		packages: []string{"api"}, forbidden: []string{"k8s.io/client-go", "sigs.k8s.io/controller-runtime", "./pkg", "./controllers"},
		why: "whoever uses the API types needs apimachinery only", direct: false,
	},
	{
		packages: []string{"controllers"}, forbidden: []string{"./pkg/audit"},
		why: "the audit looks from outside: nothing that it judges may use it",
	},
	{
		packages:  []string{"cmd/agent"},
		forbidden: []string{"sigs.k8s.io/controller-runtime", "k8s.io/client-go/kubernetes", "k8s.io/api/core"},
		why:       "every host keeps the agent's program in memory: package kube has the few kinds that it needs",
	},
	{
		packages: []string{"cmd/agent"}, forbidden: []string{"./cmd/kubectl-quorate", "html/template"},
		why: "the web console must not make the agent's program larger",
	},
	{
		packages: []string{"cmd"}, forbidden: []string{"github.com/chromedp/"},
		why: "only tests and benchmarks drive a browser",
	},
	{
		packages: []string{agentComponents}, forbidden: []string{"./pkg/nodeagent"}, exact: true,
		why: "the agent's root package wires its components, so they cannot depend on it",
	},
	{
		packages: []string{agentComponents + "/member"}, forbidden: []string{"./" + agentComponents + "/apicache"},
		why: "heartbeats never wait for the API server",
	},
	{
		packages:  []string{agentComponents + "/groups", agentComponents + "/journal"},
		forbidden: []string{"os", "net", "syscall", "golang.org/x/sys", "math/rand", "./pkg/runstate", "./pkg/mesh"}, direct: true,
		why: "group reconciliation and the journal take their I/O as inputs, so that a simulation can run them",
	},
	{
		packages: []string{"pkg", "controllers", "api"}, forbidden: []string{"./cmd", "./test"},
		why: "nothing imports commands or tests",
	},
}

// goPackage is what go list tells of a package.
type goPackage struct {
	ImportPath string
	Imports    []string
	Deps       []string
	Doc        string
	GoFiles    []string
	Name       string
}

func list(t *testing.T) []goPackage {
	t.Helper()
	// The rules apply to the released programs, which are built with these tags.
	out, err := exec.CommandContext(t.Context(), "go", "list", agentTags, "-json=ImportPath,Imports,Deps,Doc,GoFiles,Name", module+"...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []goPackage
	for decoder := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatalf("reading go list: %v", err)
		}
		all = append(all, p)
	}
}

func under(path, prefix string) bool {
	return path == prefix || strings.HasPrefix(path, strings.TrimSuffix(prefix, "/")+"/")
}

// TestImportRules holds the import rules of ARCHITECTURE.md.
func TestImportRules(t *testing.T) {
	for _, p := range list(t) {
		local := strings.TrimPrefix(p.ImportPath, module)
		for _, r := range rules {
			if !applies(r, local) {
				continue
			}
			imports := p.Deps
			if r.direct {
				imports = p.Imports
			}
			for _, imported := range imports {
				if offends(r, imported) {
					t.Errorf("%s imports %s: %s", local, imported, r.why)
				}
			}
		}
	}
}

func applies(r rule, local string) bool {
	if strings.HasPrefix(local, "api/applyconfiguration") {
		return false // generated, and needs client-go's apply types
	}
	for _, prefix := range r.packages {
		if under(local, prefix) {
			return !strings.HasSuffix(local, "polictest")
		}
	}
	return false
}

func offends(r rule, imported string) bool {
	if imported == "net/netip" {
		return false // addresses are plain values
	}
	for _, bad := range r.forbidden {
		if local, ok := strings.CutPrefix(bad, "./"); ok {
			bad = module + local
		}
		if imported == bad || !r.exact && under(imported, bad) {
			return true
		}
	}
	return false
}

// TestPackagesAreDocumented wants a package comment everywhere, and no drawer for odds and ends.
func TestPackagesAreDocumented(t *testing.T) {
	for _, p := range list(t) {
		if len(p.GoFiles) > 0 && p.Doc == "" && !strings.Contains(p.ImportPath, "/applyconfiguration") {
			t.Errorf("%s has no package comment", p.ImportPath)
		}
		switch p.Name {
		case "util", "utils", "common", "helpers", "helper", "misc":
			t.Errorf("%s: a package is named for what it is for", p.ImportPath)
		}
	}
}
