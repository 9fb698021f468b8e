package pacemaker

import (
	"encoding/xml"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	importer "github.com/quorate/quorate/pkg/importer/pacemaker"
)

var corpus = flag.String("pacemaker.corpus", "", "directory of CIBs to test the importer with, in place of the project's own")

// samples returns the paths of the CIBs to test with.
func samples(t *testing.T) []string {
	t.Helper()
	patterns := []string{"../../pkg/importer/pacemaker/testdata/cib/*.xml", "../../pkg/importer/pacemaker/testdata/cib/cases/*.xml"}
	if *corpus != "" {
		patterns = []string{filepath.Join(*corpus, "*.xml")}
	}
	var all []string
	for _, pattern := range patterns {
		paths, err := filepath.Glob(pattern)
		if err != nil || len(paths) == 0 {
			t.Fatalf("no CIB matches %s (%v)", pattern, err)
		}
		all = append(all, paths...)
	}
	return all
}

// tree is an XML element. The tests read CIBs with it, and not with the importer's parser.
type tree struct {
	XMLName  xml.Name
	Attrs    []xml.Attr `xml:",any,attr"`
	Children []*tree    `xml:",any"`
}

// readConfiguration returns the configuration section of a CIB.
func readConfiguration(t *testing.T, path string) *tree {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return parseTree(t, string(text)).find("configuration")[0]
}

func parseTree(t *testing.T, text string) *tree {
	t.Helper()
	root := &tree{}
	if err := xml.Unmarshal([]byte(text), root); err != nil {
		t.Fatal(err)
	}
	return root
}

func (e *tree) name() string { return e.XMLName.Local }

func (e *tree) get(name string) string {
	for _, a := range e.Attrs {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// walk visits the element and its descendants.
func (e *tree) walk(visit func(*tree)) {
	visit(e)
	for _, c := range e.Children {
		c.walk(visit)
	}
}

func (e *tree) find(name string) []*tree {
	var found []*tree
	e.walk(func(c *tree) {
		if c.name() == name {
			found = append(found, c)
		}
	})
	return found
}

// bytes prints the element on one line, so that a change does not shift the line numbers in a report.
func (e *tree) bytes(t *testing.T) []byte {
	t.Helper()
	text, err := xml.Marshal(e)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func mustImport(t *testing.T, path string, configuration *tree) *importer.Result {
	t.Helper()
	result, err := importer.Import(configuration.bytes(t), importer.Options{})
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return result
}

func reportText(t *testing.T, result *importer.Result) string {
	t.Helper()
	var text strings.Builder
	if err := result.Report.Write(&text); err != nil {
		t.Fatal(err)
	}
	return text.String()
}
