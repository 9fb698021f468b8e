package source

import (
	"fmt"
	"go/ast"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const exemptionsFile = "test/compat/unsampled.txt"

var (
	productCode = regexp.MustCompile(`^(api|cmd|controllers|internal|pkg)/`)
	// Apply configurations are generated from the API types.
	notFormats = regexp.MustCompile(`^(api/applyconfiguration|internal/testsupport)/`)
	encoders   = regexp.MustCompile(`^encoding/(binary|gob)$|/internal/(durable|fileformat|reservedfile)$`)
	indexes    = regexp.MustCompile(`\[.*?\]`)
)

func TestFrozenSamplesAreComplete(t *testing.T) {
	found := unsampled(t, parseTree(t, os.DirFS(root)), os.DirFS(root+"/test/compat/testdata"))
	exemptions, err := os.ReadFile(path.Join(root, exemptionsFile))
	must(t, err)
	for line := range strings.Lines(string(exemptions)) {
		subject := strings.TrimSpace(line)
		if subject == "" || strings.HasPrefix(subject, "#") {
			continue
		}
		if found[subject] == "" {
			t.Errorf("%s needs no exemption: remove it from %s", subject, exemptionsFile)
		}
		delete(found, subject)
	}
	for _, subject := range slices.Sorted(maps.Keys(found)) {
		t.Errorf("%s: %s", subject, found[subject])
	}
	if len(found) > 0 {
		t.Log("docs/reference/compatibility.md#adding-a-format-or-a-field says how to write a sample")
	}
}

func TestUnsampledFormatsAreFound(t *testing.T) {
	samples := fstest.MapFS{"release/wire/old.json.values": {Data: []byte(".A = 1\n.B[\"x.y\"].C = 2\n")}}
	for code, want := range map[string]string{
		"type t struct{ A int `json:\"a\"`; B int; D int `json:\"-\"`; e int }": "",
		"type t struct{ C int `json:\"c\"` }":                                   "",
		"type t struct{ A int `json:\"a\"`; C int }":                            "pkg/p.t",
		"func f() { var v struct{ D int `json:\"d\"` } }":                       "pkg/p.f",
		`import "encoding/binary"`:                                              "pkg/p",
		`var c = links.Channel("old", config)`:                                  "",
		`const name = "new"; var c = links.Channel(name, config)`:               "channel new",
	} {
		found := unsampled(t, parseExample(t, "pkg/p/p.go", code), samples)
		if got := strings.Join(slices.Sorted(maps.Keys(found)), ", "); got != want {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}

// unsampled maps each struct, package and channel that lacks a sample to an explanation.
func unsampled(t *testing.T, files []goFile, samples fs.FS) map[string]string {
	t.Helper()
	found := map[string]string{}
	sampled := sampledStructs(t, samples)
	for _, file := range files {
		isProduct := productCode.MatchString(file.path) && !notFormats.MatchString(file.path) && !file.isTest()
		if !isProduct {
			continue
		}
		for _, s := range jsonStructs(file) {
			if missing := missingFields(s.fields, sampled); len(missing) > 0 {
				found[file.dir+"."+s.name] = fmt.Sprintf("no sample has all its fields; the closest lacks %s", missing)
			}
		}
		for _, imported := range file.imports() {
			if encoders.MatchString(imported) && !hasFrozenTest(files, file.dir) {
				found[file.dir] = "imports " + imported + ", and has no TestFrozen function"
			}
		}
		for _, name := range channels(files, file) {
			matches, err := fs.Glob(samples, "*/wire/"+name+`[.\-]*`)
			must(t, err)
			if len(matches) == 0 {
				found["channel "+name] = "no sample in wire/ has its name"
			}
		}
	}
	return found
}

// sampledStructs returns, for each struct in the .values files, the fields whose values the tests assert.
func sampledStructs(t *testing.T, samples fs.FS) map[string][]string {
	t.Helper()
	structs := map[string][]string{}
	must(t, fs.WalkDir(samples, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".values" {
			return err
		}
		text, err := fs.ReadFile(samples, name)
		for line := range strings.Lines(string(text)) {
			selector, _, _ := strings.Cut(line, " = ")
			_, parent, _ := strings.Cut(name, "/") // all releases count together
			for _, field := range strings.Split(indexes.ReplaceAllString(selector, ""), ".")[1:] {
				if !slices.Contains(structs[parent], field) {
					structs[parent] = append(structs[parent], field)
				}
				parent += "." + field
			}
		}
		return err
	}))
	return structs
}

// missingFields returns the fields that the most similar sampled struct lacks.
func missingFields(fields []string, sampled map[string][]string) []string {
	fewest := fields
	for _, has := range sampled {
		missing := slices.DeleteFunc(slices.Clone(fields), func(f string) bool { return slices.Contains(has, f) })
		if len(missing) < len(fewest) {
			fewest = missing
		}
	}
	return fewest
}

// jsonStruct is a struct with a JSON tag. An anonymous one has the name of the declaration around it.
type jsonStruct struct {
	name   string
	fields []string
}

func jsonStructs(file goFile) []jsonStruct {
	var found []jsonStruct
	ast.Inspect(file.File, func(node ast.Node) bool {
		var name string
		switch n := node.(type) {
		case *ast.TypeSpec:
			name = n.Name.Name
		case *ast.FuncDecl:
			name = n.Name.Name
		case *ast.ValueSpec:
			name = n.Names[0].Name
		default:
			return true
		}
		for _, s := range nodes[*ast.StructType](node) {
			if fields, tagged := encodedFields(s); tagged {
				found = append(found, jsonStruct{name, fields})
			}
		}
		return false
	})
	return found
}

func encodedFields(s *ast.StructType) (names []string, tagged bool) {
	for _, field := range s.Fields.List {
		if field.Tag != nil {
			if strings.Contains(field.Tag.Value, `json:"-"`) {
				continue
			}
			tagged = tagged || strings.Contains(field.Tag.Value, `json:"`)
		}
		for _, name := range field.Names {
			if name.IsExported() {
				names = append(names, name.Name)
			}
		}
	}
	return names, tagged
}

func hasFrozenTest(files []goFile, dir string) bool {
	isFrozenTest := func(f *ast.FuncDecl) bool { return strings.HasPrefix(f.Name.Name, "TestFrozen") }
	return slices.ContainsFunc(files, func(file goFile) bool {
		return file.dir == dir && slices.ContainsFunc(nodes[*ast.FuncDecl](file.File), isFrozenTest)
	})
}

// channels returns the names of the channels between agents that a file opens.
func channels(files []goFile, file goFile) []string {
	var names []string
	for _, call := range nodes[*ast.CallExpr](file.File) {
		method, isMethod := call.Fun.(*ast.SelectorExpr)
		opensChannel := isMethod && method.Sel.Name == "Channel" && len(call.Args) == 2
		if opensChannel {
			names = append(names, strings.Trim(resolve(files, file, call.Args[0]), `"`))
		}
	}
	return names
}

// resolve returns the source text of a constant's value, or else of the expression.
func resolve(files []goFile, user goFile, e ast.Expr) string {
	dir, name := user.dir, types.ExprString(e)
	if qualified, ok := e.(*ast.SelectorExpr); ok {
		dir = strings.TrimPrefix(user.imports()[types.ExprString(qualified.X)], module)
		name = qualified.Sel.Name
	}
	for _, file := range files {
		if file.dir != dir {
			continue
		}
		for _, spec := range nodes[*ast.ValueSpec](file.File) {
			if spec.Names[0].Name == name && len(spec.Values) > 0 {
				return types.ExprString(spec.Values[0])
			}
		}
	}
	return name
}
