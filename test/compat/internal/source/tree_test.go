package source

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	root   = "../../../.."
	module = "github.com/quorate/quorate/"
)

// goFile is a parsed file. Its paths are relative to the top of its tree.
type goFile struct {
	*ast.File
	path, dir string
}

func (f goFile) isTest() bool { return strings.HasSuffix(f.path, "_test.go") }

// imports maps the names of imported packages to their paths.
func (f goFile) imports() map[string]string {
	paths := map[string]string{}
	for _, spec := range f.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		name := path.Base(imported)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		paths[name] = imported
	}
	return paths
}

func parseTree(t *testing.T, tree fs.FS) []goFile {
	t.Helper()
	var files []goFile
	must(t, fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		hasNoPackages := slices.Contains([]string{".git", "bin", "dist"}, name) || entry.Name() == "testdata"
		if entry.IsDir() && hasNoPackages {
			return fs.SkipDir
		}
		if path.Ext(name) != ".go" {
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		if bytes.HasPrefix(text, []byte("//go:build mutation\n")) {
			return nil // only the mutation tests compile it, so it is not part of the API
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		files = append(files, goFile{File: file, path: name, dir: path.Dir(name)})
		return err
	}))
	return files
}

// parseExample returns a tree of one file.
func parseExample(t *testing.T, name, declarations string) []goFile {
	t.Helper()
	return parseTree(t, fstest.MapFS{name: {Data: []byte("package p;" + declarations)}})
}

// nodes returns the nodes of one type in a syntax tree.
func nodes[T ast.Node](tree ast.Node) []T {
	var found []T
	for node := range ast.Preorder(tree) {
		if match, ok := node.(T); ok {
			found = append(found, match)
		}
	}
	return found
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
