package main

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

const module = "github.com/quorate/quorate/"

var (
	testFunction = regexp.MustCompile(`^(Test|Fuzz)($|[^a-z])`)
	testFile     = regexp.MustCompile(`_test\.go$|/testdata/`)
	// everyInput matches the files that every test depends on.
	everyInput = regexp.MustCompile(`^(go\.(mod|sum)|hack/test-job\.sh)$`)
	// recipe matches the files from which the set-up builds programs, images and packages, and those that labs install.
	recipe = regexp.MustCompile(`^(Makefile|Dockerfile|LICENSE|\.dockerignore|(charts|config|hack|packaging)/.*)$`)
	// notRecipe matches the parts of hack that no set-up reads.
	notRecipe = regexp.MustCompile(`^hack/(internal/|lint|tests?[.-]|verify|fresh|demo|release|fuzz|mutants|help)`)
	// setting matches the variables that can change what any test does, and harmless those among them that cannot.
	setting  = regexp.MustCompile(`^(QUORATE_\w+|GOFLAGS|GOARCH|GODEBUG|GOEXPERIMENT|CGO_ENABLED)=.`)
	harmless = regexp.MustCompile(`^QUORATE_(BIN|BEGAN|KEEP|LOGS|NO_SUDO|RESULTS|TOOL_CACHE)=`)
	variable = regexp.MustCompile(`\$\{?([A-Z_]+)`)
)

// goPackage describes a directory of Go files. It ignores build tags, so that it has the imports of every build.
type goPackage struct {
	imports, testImports, tests []string
	isProgram                   bool
}

// tree is the content of the checkout.
type tree struct {
	files    []string
	hashes   map[string]string
	packages map[string]*goPackage
	roles    map[string]fileRole
}

func digest(parts ...string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(parts, "\x00"))))[:32]
}

func within(file, dir string) bool {
	return dir == "." || file == dir || strings.HasPrefix(file, dir+"/")
}

// generated reports whether a path belongs to git, or to the output of a build.
func generated(file string) bool {
	top, _, _ := strings.Cut(file, "/")
	return slices.Contains([]string{".git", ".cache", "bin", "dist"}, top)
}

func listFiles() (files []string, err error) {
	err = filepath.WalkDir(".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case generated(file) && entry.IsDir():
			return filepath.SkipDir
		case !generated(file) && !entry.IsDir():
			files = append(files, file)
		}
		return nil
	})
	return files, err
}

func readTree() (*tree, error) {
	files, err := listFiles()
	if err != nil {
		return nil, err
	}

	modules, _ := filepath.Glob("hack/*/go.mod")
	t := &tree{files: files, hashes: map[string]string{}, packages: map[string]*goPackage{}, roles: map[string]fileRole{}}
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		t.hashes[file] = digest(string(content))
		// A directory's hash covers the names below it, because tests search directories.
		for dir := file; dir != "."; {
			dir = path.Dir(dir)
			t.hashes[dir] = digest(t.hashes[dir], file)
		}

		inOtherModule := slices.ContainsFunc(modules, func(module string) bool { return within(file, path.Dir(module)) })
		if strings.HasSuffix(file, ".go") && !inOtherModule {
			t.addGoFile(file, content)
		}
	}
	return t, nil
}

// addGoFile counts Go files in testdata as part of the package's tests, which may compile them.
func (t *tree) addGoFile(file string, content []byte) {
	dir, _, inTestdata := strings.Cut(path.Dir(file), "/testdata")
	if t.packages[dir] == nil {
		t.packages[dir] = &goPackage{}
	}
	p := t.packages[dir]

	mode := parser.ImportsOnly
	if strings.HasSuffix(file, "_test.go") && !inTestdata {
		mode = parser.SkipObjectResolution
	}
	syntax, _ := parser.ParseFile(token.NewFileSet(), file, content, mode) // the compiler reports errors

	imports := &p.imports
	if testFile.MatchString(file) {
		imports = &p.testImports
	} else {
		p.isProgram = syntax.Name.Name == "main"
	}
	for _, spec := range syntax.Imports {
		if name, own := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module); own {
			*imports = append(*imports, name)
		}
	}

	for _, declaration := range syntax.Decls {
		f, ok := declaration.(*ast.FuncDecl)
		if ok && f.Recv == nil && testFunction.MatchString(f.Name.Name) && f.Name.Name != "TestMain" {
			p.tests = append(p.tests, f.Name.Name)
		}
	}
}

// addImports adds the packages, and all that they import, to a set.
func (t *tree) addImports(set map[string]bool, names ...string) {
	for _, name := range names {
		if p := t.packages[name]; p != nil && !set[name] {
			set[name] = true
			t.addImports(set, p.imports...)
		}
	}
}

// inputsOf returns a function that tells which files can change a unit's result. These are the files that the compiler
// and child programs read. The record of a run adds the files that the test itself has opened.
func (t *tree) inputsOf(u *unit) func(file string) bool {
	compiled := map[string]bool{}
	if p := t.packages[u.pkg]; p != nil {
		t.addImports(compiled, u.pkg)
		t.addImports(compiled, p.testImports...)
	}

	var declared []string
	for _, need := range u.needs {
		if dir, found := strings.CutPrefix(need, "@"); found {
			declared = append(declared, dir)
			t.addImports(compiled, dir)
		}
	}

	// Only a row that needs "build" gets QUORATE_BIN, so no other test can find the programs.
	for name, p := range t.packages {
		if p.isProgram && slices.Contains(u.needs, "build") && !within(name, "hack") && !within(name, "test/bench") {
			t.addImports(compiled, name)
		}
	}

	hasSetUp := len(u.targets()) > 0
	return func(file string) bool {
		role := t.roleOf(file)
		return role.owner == u.pkg || compiled[role.owner] && !role.forTests || role.forAll || hasSetUp && role.forSetUp ||
			slices.ContainsFunc(declared, func(dir string) bool { return within(file, dir) })
	}
}

// fileRole says what reads a file.
type fileRole struct {
	// owner is the nearest package at or above the file, which may embed it.
	owner                      string
	forTests, forAll, forSetUp bool
}

func (t *tree) roleOf(file string) fileRole {
	if role, known := t.roles[file]; known {
		return role
	}
	role := fileRole{owner: path.Dir(file), forTests: testFile.MatchString(file), forAll: everyInput.MatchString(file)}
	for t.packages[role.owner] == nil && role.owner != "." {
		role.owner = path.Dir(role.owner)
	}
	role.forSetUp = recipe.MatchString(file) && !notRecipe.MatchString(file) && !role.forTests
	t.roles[file] = role
	return role
}

// keyOf names the records of a unit. It covers neither the commit nor the checkout's location.
func (t *tree) keyOf(u *unit) string {
	kernel, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	parts := []string{runtime.Version(), string(kernel), u.identity()}
	for _, file := range t.files {
		if u.inputs(file) {
			parts = append(parts, file, t.hashes[file])
		}
	}
	return digest(parts...)
}

// identity describes how a unit runs, with the settings that apply to it.
func (u *unit) identity() string {
	parts := slices.DeleteFunc(os.Environ(), func(entry string) bool {
		return !setting.MatchString(entry) || harmless.MatchString(entry)
	})
	for _, match := range variable.FindAllStringSubmatch(u.command, -1) {
		// A search keeps the records of all its seeds together.
		if value := os.Getenv(match[1]); value != "" && (match[1] != "SEED" || u.tier != tierSearch) {
			parts = append(parts, match[1]+"="+value)
		}
	}
	slices.Sort(parts)
	return digest(append(parts, u.pkg, u.subtests, u.form, u.command)...)
}
