package source

import (
	"fmt"
	"go/ast"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// simulationNames let the cluster simulation run the agent's own wiring. Go has no other way to reach an internal
// package from test/sim.
var simulationNames = regexp.MustCompile(
	`^pkg/nodeagent/agentsim\.(Core|CoreConfig|CoreFencer|Host|NewCore|Prober|ReachInterval|Simulation|Subscription) `)

// A release would make these permanent. Those of the last release already are.
func TestFrozenAPIGainsNoInternals(t *testing.T) {
	releases := frozen.Releases(t)
	last := releases[len(releases)-1].Checkout(t, "*.go")
	released := exportedInternals(parseTree(t, os.DirFS(last)))
	for _, found := range exportedInternals(parseTree(t, os.DirFS(root))) {
		if !slices.Contains(released, found) && !simulationNames.MatchString(found) {
			t.Errorf("%s: unexport it, or move it to a package below internal/", found)
		}
	}
}

func TestExportedInternalsAreFound(t *testing.T) {
	for _, c := range []struct {
		dir, code string
		want      int
	}{
		{"pkg/p", "func F(func() []*in.T) {}", 1},
		{"pkg/p", "type T[V any] int; func (*T[V]) M() in.T", 1},
		{"pkg/p", "type T struct{ A, B in.T; c in.T }", 2},
		{"pkg/p", "type T interface{ M(in.T) }", 1},
		{"pkg/p", "type T = in.T", 1},
		{"pkg/p", "type T[V in.T] int", 1},
		{"pkg/p", "type T struct{ *t }; type t struct{ in.T; Next *t }; func (t) M(in.U)", 2},
		{"pkg/p", "var V = in.New()", 1},
		{"pkg/p", "const C string = in.C", 0},
		{"pkg/p", "func F() { in.F() }; type t in.T; func (t) M(in.T)", 0},
		{"pkg/internal/p", "func F(in.T)", 0},
		{"test/p", "const C = 1; type T struct{ A int }; func (T) M(); func F(); func f()", 4},
		{"test/internal/p", "func F()", 0},
	} {
		files := parseExample(t, c.dir+"/p.go", `import in "`+module+`internal/proc";`+c.code)
		if got := exportedInternals(files); len(got) != c.want {
			t.Errorf("%s in %s: got %q, want %d findings", c.code, c.dir, got, c.want)
		}
	}
}

func isInternal(path string) bool { return strings.Contains("/"+path+"/", "/internal/") }

// declaration is a package-level name, or an exported method.
type declaration struct {
	file goFile
	name string
	// signature is the syntax that determines its type. It may be nil.
	signature ast.Node
}

// exportedInternals lists the exported API that names an internal package, or is a test helper.
func exportedInternals(files []goFile) []string {
	packages := map[string]*api{}
	for _, file := range files {
		importable := !file.isTest() && !isInternal(file.dir) && file.Name.Name != "main"
		if !importable {
			continue
		}
		if packages[file.dir] == nil {
			packages[file.dir] = &api{unvisited: map[string][]declaration{}}
		}
		packages[file.dir].declare(file)
	}
	var found []string
	for _, a := range packages {
		for name := range a.unvisited {
			if ast.IsExported(name) {
				a.visit(name)
			}
		}
		found = append(found, a.found...)
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// api walks the part of a package that its importers can reach.
type api struct {
	// unvisited has the declarations by name. Methods are under the name of their type.
	unvisited map[string][]declaration
	found     []string
}

func (a *api) declare(file goFile) {
	add := func(name string, signature ast.Node) {
		owner, _, _ := strings.Cut(name, ".")
		a.unvisited[owner] = append(a.unvisited[owner], declaration{file, name, signature})
	}
	ast.Inspect(file.File, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.TypeSpec:
			add(n.Name.Name, n)
		case *ast.FuncDecl:
			if n.Recv == nil {
				add(n.Name.Name, n.Type)
			} else if n.Name.IsExported() {
				receiver := nodes[*ast.Ident](n.Recv.List[0].Type)[0]
				add(receiver.Name+"."+n.Name.Name, n.Type)
			}
		case *ast.ValueSpec:
			for i, name := range n.Names {
				if n.Type == nil && len(n.Values) > 0 {
					add(name.Name, n.Values[min(i, len(n.Values)-1)])
				} else {
					add(name.Name, n.Type)
				}
			}
		}
		return false
	})
}

func (a *api) visit(name string) {
	declarations := a.unvisited[name]
	delete(a.unvisited, name)
	for _, d := range declarations {
		if strings.HasPrefix(d.file.dir, "test/") {
			a.found = append(a.found, fmt.Sprintf("%s.%s is an exported test helper", d.file.dir, d.name))
		}
		if d.signature != nil {
			a.inspect(d.file, d.name, d.signature)
		}
	}
}

func (a *api) inspect(file goFile, name string, signature ast.Node) {
	ast.Inspect(signature, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.BlockStmt: // the body of a function literal
		case *ast.Ident:
			a.visit(n.Name)
		case *ast.Field:
			a.inspect(file, name, n.Type)
		case *ast.StructType:
			a.inspectMembers(file, name, n.Fields)
		case *ast.InterfaceType:
			a.inspectMembers(file, name, n.Methods)
		case *ast.SelectorExpr:
			imported := file.imports()[nodes[*ast.Ident](n)[0].Name]
			if isInternal(imported) {
				a.found = append(a.found, fmt.Sprintf("%s.%s names %s.%s", file.dir, name, imported, n.Sel))
			}
		default:
			return true
		}
		return false
	})
}

func (a *api) inspectMembers(file goFile, owner string, members *ast.FieldList) {
	for _, member := range members.List {
		if len(member.Names) == 0 {
			a.inspect(file, owner, member.Type)
		}
		for _, name := range member.Names {
			if name.IsExported() {
				a.inspect(file, owner+"."+name.Name, member.Type)
			}
		}
	}
}
