package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// handWritten is a mechanism that has one shared implementation.
type handWritten struct {
	// found reports whether a function implements the mechanism.
	found  func(function ast.Node) bool
	advice string
	// exceptions are the files that may, with their reasons.
	exceptions map[string]string
}

var (
	createsFile = regexp.MustCompile(`^(\w+\.(WriteFile|CreateTemp|Create|OpenFile)|unix\.(Open|Openat))$`)
	renames     = regexp.MustCompile(`^\w+\.Rename(at2?)?$`)
	locks       = regexp.MustCompile(`^(unix|syscall)\.Flock$`)
	waits       = regexp.MustCompile(`^(time\.(Sleep|After)|tick\.Sleep)$`)
)

var sharedMechanisms = []handWritten{
	{
		found:  func(f ast.Node) bool { return calls(f, createsFile) && calls(f, renames) },
		advice: "writes a file and renames it: use durable.Replace, durable.ReplaceVolatile or durable.JSON",
		exceptions: map[string]string{
			"internal/durable/replace.go":            "the implementation",
			"pkg/runstate/store.go":                  "a takeover writes thousands of records, with half the system calls of package os",
			"pkg/resourcetype/postgresql/datadir.go": "the user postgres controls the directory, so root writes through an os.Root",
		},
	},
	{
		found:  func(f ast.Node) bool { return calls(f, locks) && calls(f, waits) },
		advice: "polls for a lock: use durable.Lock, durable.LockDir or durable.LockOpen",
		exceptions: map[string]string{
			"internal/durable/lock.go":               "the implementation",
			"pkg/nodeagent/internal/process/lock.go": "signals the lock's holder between the attempts",
		},
	},
	{
		found:      func(f ast.Node) bool { return contains(f, isSleep) },
		advice:     "selects on only a context and time.After: use tick.Sleep",
		exceptions: map[string]string{"internal/tick/sleep.go": "the implementation"},
	},
}

func contains(tree ast.Node, match func(ast.Node) bool) bool {
	for node := range ast.Preorder(tree) {
		if match(node) {
			return true
		}
	}
	return false
}

func calls(tree ast.Node, name *regexp.Regexp) bool {
	return contains(tree, func(node ast.Node) bool {
		call, ok := node.(*ast.CallExpr)
		return ok && name.MatchString(types.ExprString(call.Fun))
	})
}

func isSleep(node ast.Node) bool {
	statement, ok := node.(*ast.SelectStmt)
	if !ok || len(statement.Body.List) != 2 {
		return false
	}
	var done, after bool
	for _, clause := range statement.Body.List {
		if receive, ok := clause.(*ast.CommClause).Comm.(*ast.ExprStmt); ok {
			text := types.ExprString(receive.X)
			done = done || strings.HasSuffix(text, ".Done()")
			after = after || strings.HasPrefix(text, "<-time.After(")
		}
	}
	return done && after
}

func TestFilesLocksAndSleepsAreNotHandWritten(t *testing.T) {
	used := map[string]bool{}
	walk(t, ".go", func(path string, content []byte) {
		name, _ := filepath.Rel(root, path)
		if strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "test/") {
			return
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, content, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range file.Decls {
			for _, m := range sharedMechanisms {
				if function, ok := declaration.(*ast.FuncDecl); ok && m.found(function) {
					used[m.advice+name] = true
					if m.exceptions[name] == "" {
						t.Errorf("%s: %s %s", name, function.Name, m.advice)
					}
				}
			}
		}
	})
	for _, m := range sharedMechanisms {
		for name := range m.exceptions {
			if !used[m.advice+name] {
				t.Errorf("%s no longer needs its exception", name)
			}
		}
	}
}
