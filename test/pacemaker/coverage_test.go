package pacemaker

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	importer "github.com/quorate/quorate/pkg/importer/pacemaker"
	"github.com/quorate/quorate/pkg/manifest"
)

// coverage counts what the importer carries over. Fencing devices are not counted.
type coverage struct {
	cibs, primitives int
	// imported primitives became a Resource, part of one, a Node or gateways. A whole CIB loses no resource, guest node or mandatory constraint.
	imported, whole int
	// The same, without the primitives and CIBs in which one of these has a different meaning.
	importedAlike, wholeAlike int
	// nodes are the imported primitives that became Nodes, and held those that the import keeps Offline.
	nodes, held int
	// conflicting are the CIBs that fail lint because they use an address twice.
	conflicting []string
}

// TestCoverage imports every CIB, lints the result, checks that each loss is reported and that no password is printed, and logs how
// much is carried over. Run it with -v and -pacemaker.corpus=DIRECTORY to measure other CIBs.
func TestCoverage(t *testing.T) {
	var c coverage
	for _, path := range samples(t) {
		configuration := readConfiguration(t, path)
		result := mustImport(t, path, configuration)
		c.count(t, path, configuration, result)
		c.lint(t, path, result)
		checkPasswords(t, path, configuration)
	}
	share := func(what string, part, all int) {
		t.Logf("%s: %d of %d (%.1f%%)", what, part, all, 100*float64(part)/float64(all))
	}
	share("primitives imported", c.imported, c.primitives)
	share("primitives imported with the same meaning", c.importedAlike, c.primitives)
	share("primitives imported as Nodes", c.nodes, c.primitives)
	share("primitives imported Offline", c.held, c.primitives)
	share("whole CIBs", c.whole, c.cibs)
	share("whole CIBs with the same meaning", c.wholeAlike, c.cibs)
	t.Logf("CIBs that use an address twice, and fail lint: %d %v", len(c.conflicting), c.conflicting)
}

func (c *coverage) count(t *testing.T, path string, configuration *tree, result *importer.Result) {
	t.Helper()
	reported := func(id string) bool {
		return slices.ContainsFunc(result.Report.Entries, func(e importer.Entry) bool { return e.ID == id && e.Severity != importer.Note })
	}
	isHeld := func(id string) bool {
		return slices.ContainsFunc(result.Report.Entries, func(e importer.Entry) bool {
			return strings.HasPrefix(e.What, id+" is imported Offline") || strings.HasPrefix(e.What, id+":0 is imported Offline")
		})
	}
	classes := map[string]string{}
	for _, e := range configuration.find("template") {
		classes[e.get("id")] = e.get("class")
	}
	whole, alike := true, len(result.Losses) == 0
	for _, loss := range result.Losses {
		whole = whole && loss.Partial
		if *trace {
			t.Logf("%s: %+v", filepath.Base(path), loss)
		}
	}
	for _, p := range configuration.find("primitive") {
		id := p.get("id")
		if p.get("class") == "stonith" || classes[p.get("template")] == "stonith" {
			continue
		}
		c.primitives++
		origin := result.Origins[id]
		if origin == nil {
			if whole || !reported(id) {
				t.Errorf("%s: primitive %s is lost silently", path, id)
			}
			continue
		}
		_, isNode := origin.(*v1alpha1.Node)
		c.imported, c.nodes, c.held = c.imported+1, c.nodes+one(isNode), c.held+one(isHeld(id))
		c.importedAlike += one(!slices.ContainsFunc(result.Losses, func(l importer.Loss) bool { return l.ID == id }))
	}
	c.cibs, c.whole, c.wholeAlike = c.cibs+1, c.whole+one(whole), c.wholeAlike+one(alike)
}

func one(is bool) int {
	if is {
		return 1
	}
	return 0
}

// lint does what kubectl quorate lint does with the printed manifests.
func (c *coverage) lint(t *testing.T, path string, result *importer.Result) {
	t.Helper()
	var text bytes.Buffer
	if err := result.Write(&text, importer.YAML); err != nil {
		t.Fatal(err)
	}
	set, problems := manifest.Read([]manifest.Source{{Name: "manifests.yaml", Content: text.Bytes()}}, manifest.Options{})
	refused, _ := set.Check(set.Objects(result.Cluster.Name, true))
	conflict := false
	for _, p := range append(problems, refused...) {
		if text := p.String(); strings.Contains(text, "is the address of Resource") {
			conflict = true
		} else {
			t.Errorf("%s: lint refuses the result: %s", path, text)
		}
	}
	if conflict {
		c.conflicting = append(c.conflicting, filepath.Base(path))
	}
}

// checkPasswords gives every password a value of its own, and looks for it everywhere but in the Secrets.
func checkPasswords(t *testing.T, path string, configuration *tree) {
	t.Helper()
	const password = "made-up-password"
	found := false
	for _, pair := range configuration.find("nvpair") {
		for i, a := range pair.Attrs {
			if a.Name.Local == "value" && strings.Contains(strings.ToLower(pair.get("name")), "passw") {
				pair.Attrs[i].Value, found = password, true
			}
		}
	}
	if !found {
		return
	}
	result := mustImport(t, path, configuration)
	result.Secrets = nil
	var text bytes.Buffer
	if err := result.Write(&text, importer.JSON); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(text.String()+reportText(t, result), password) {
		t.Errorf("%s: a password is printed outside the Secrets", path)
	}
}
