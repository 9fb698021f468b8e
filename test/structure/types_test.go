package structure

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

// firstSubmatch returns the first group of the pattern's first match in a file of the repository.
func firstSubmatch(t *testing.T, file, pattern string) string {
	t.Helper()
	content, err := os.ReadFile(root + "/" + file)
	if err != nil {
		t.Fatal(err)
	}
	match := regexp.MustCompile(pattern).FindSubmatch(content)
	if match == nil {
		t.Fatalf("%s has nothing like %s", file, pattern)
	}
	return string(match[1])
}

func apiTypeNames(t *testing.T) []string {
	t.Helper()
	return strings.Split(firstSubmatch(t, "api/v1alpha1/resource_types.go", `Enum=(\S+)\ntype ResourceType `), ";")
}

func TestEveryTypeHasADescriptor(t *testing.T) {
	for _, name := range apiTypeNames(t) {
		described := typespec.Named(v1alpha1.ResourceType(name))
		if described == nil {
			t.Errorf("%s has no descriptor in internal/typespec", name)
			continue
		}
		var spec v1alpha1.ResourceSpec
		if err := json.Unmarshal([]byte(`{"`+strings.TrimPrefix(described.Field, "spec.")+`": {}}`), &spec); err != nil {
			t.Fatal(err)
		}
		if reflect.ValueOf(spec).FieldByName(name).IsNil() || typespec.Describe(&spec).Type != described {
			t.Errorf("the descriptor of %s does not match %s", name, described.Field)
		}
	}
}

// pkg/lifecycle cannot import the API, so it lists by name the parameters that apply without a restart.
func TestTunableParametersExist(t *testing.T) {
	alwaysRestarted := []v1alpha1.ResourceType{v1alpha1.TypeGenericService, v1alpha1.TypeOCF, v1alpha1.TypeCustom}
	table := firstSubmatch(t, "pkg/lifecycle/fingerprint.go", `(?s)var tunable = (.*?)\n}`)
	listed := map[string]bool{}
	for _, row := range regexp.MustCompile(`"(\S+)": +\{([^}]*)}`).FindAllStringSubmatch(table, -1) {
		listed["spec."+row[1]] = true
		for _, name := range regexp.MustCompile(`\w+`).FindAllString(row[2], -1) {
			path := strings.Split(row[1]+"."+name, ".")
			decoder := json.NewDecoder(strings.NewReader(`{"` + strings.Join(path, `":{"`) + `":null` + strings.Repeat("}", len(path))))
			decoder.DisallowUnknownFields()
			if err := decoder.Decode(&v1alpha1.ResourceSpec{}); err != nil {
				t.Errorf("tunable lists spec.%s.%s: %v", row[1], name, err)
			}
		}
	}
	for _, described := range typespec.Types {
		if listed[described.Field] == slices.Contains(alwaysRestarted, described.Name) {
			t.Errorf("%s must be either in pkg/lifecycle's table tunable, or in this test's alwaysRestarted", described.Name)
		}
	}
}

// mayListTypes are the directories and files that may tell resource types apart.
var mayListTypes = []string{
	"api", "internal/typespec", "pkg/resourcetype", "pkg/nodeagent/types.go", "test",
	// Importers, wizards and test fixtures create resources.
	"pkg/importer", "cmd/kubectl-quorate/internal/keepalived", "cmd/kubectl-quorate/internal/blueprint",
	"controllers/controllertest", "pkg/decision/decisiontest",
	// These relate particular types to each other, and do not concern a new one.
	"pkg/nodeagent/internal/groups/desired.go", "pkg/status/access.go", "pkg/validation/dependencies.go",
	// These treat a block device and a backing file differently.
	"pkg/nodeagent/internal/inventory/identity.go", "pkg/overview/disks.go",
	// This says where each type's output is.
	"cmd/kubectl-quorate/internal/support/logs.go",
}

// TestNoTypeSwitches finds a switch over two or more resource types, and a declaration that names three or more. A new type would be
// forgotten there.
func TestNoTypeSwitches(t *testing.T) {
	names := apiTypeNames(t)
	walk(t, ".go", func(path string, content []byte) {
		path = strings.TrimPrefix(path, root+"/")
		if strings.HasSuffix(path, "_test.go") || slices.ContainsFunc(mayListTypes, func(dir string) bool { return under(path, dir) }) {
			return
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, content, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			var found []string
			switch node := node.(type) {
			case *ast.FuncDecl, *ast.GenDecl:
				if all := typesNamed(names, node); len(all) >= 3 {
					found = all
				}
			case *ast.SwitchStmt:
				found = typesNamed(names, caseExpressions(node)...)
			}
			if len(found) >= 2 {
				t.Errorf("%s tells %v apart: add what it needs to their descriptors in internal/typespec", path, found)
			}
			return len(found) < 2
		})
	})
}

func caseExpressions(s *ast.SwitchStmt) []ast.Node {
	var all []ast.Node
	for _, clause := range s.Body.List {
		for _, expression := range clause.(*ast.CaseClause).List {
			all = append(all, expression)
		}
	}
	return all
}

// typesNamed returns the types whose parameters or constants the nodes use.
func typesNamed(names []string, nodes ...ast.Node) []string {
	found := map[string]bool{}
	for _, node := range nodes {
		ast.Inspect(node, func(n ast.Node) bool {
			if selector, ok := n.(*ast.SelectorExpr); ok && slices.Contains(names, strings.TrimPrefix(selector.Sel.Name, "Type")) {
				found[strings.TrimPrefix(selector.Sel.Name, "Type")] = true
			}
			return true
		})
	}
	return slices.Sorted(maps.Keys(found))
}
