package agents

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/importer/pacemaker"
	"github.com/quorate/quorate/pkg/manifest"
	"github.com/quorate/quorate/pkg/powerfence"
)

// secretData holds the data of Secrets by their names.
type secretData map[string]map[string]string

// checkManifests checks every fencing level and OCF resource against the installed agents, and returns how many there were.
func checkManifests(t *testing.T, nodes []*v1alpha1.Node, resources []*v1alpha1.Resource, secrets secretData) (checked int) {
	t.Helper()
	for _, n := range nodes {
		for _, spec := range n.Spec.Fencing {
			var l powerfence.Level
			for _, device := range spec.AllDevices() {
				d := powerfence.Device{Driver: device.Driver}
				for _, p := range device.Parameters {
					d.Parameters = append(d.Parameters, powerfence.Parameter{Name: p.Name, Value: p.Value})
				}
				if device.SecretRef != nil {
					for name, value := range secrets[device.SecretRef.Name] {
						d.Secrets = append(d.Secrets, powerfence.Parameter{Name: name, Value: value})
					}
				}
				l.Devices = append(l.Devices, d)
			}
			if err := fencer.Check(t.Context(), &l); err != nil {
				t.Errorf("node %s, level %d: %v", n.Name, spec.Level, err)
			}
			checked++
		}
	}
	for _, r := range resources {
		if r.Spec.OCF == nil {
			continue
		}
		if found := problemsOf(t, r.Spec.OCF); len(found) > 0 {
			t.Errorf("resource %s: %+v", r.Name, found)
		}
		checked++
	}
	return checked
}

func checkImport(t *testing.T, r *pacemaker.Result) int {
	t.Helper()
	secrets := secretData{}
	for _, s := range r.Secrets {
		secrets[s.Name] = s.StringData
	}
	return checkManifests(t, r.Nodes, r.Resources, secrets)
}

var (
	createSecret = regexp.MustCompile(`create secret generic (\S+)(.*)`)
	literal      = regexp.MustCompile(`--from-literal=([^=]+)=(\S+)`)
)

// TestSamples gives each sample the Secrets that its comments tell the reader to create.
func TestSamples(t *testing.T) {
	need.Test(t, need.FenceAgents, need.OCFAgents)
	t.Parallel()
	checked := 0
	err := filepath.WalkDir("../../config/samples", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".yaml" {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(text, []byte("fence_")) && !bytes.Contains(text, []byte("ocf:")) {
			return err
		}
		secrets := secretData{}
		for _, command := range createSecret.FindAllStringSubmatch(string(text), -1) {
			secrets[command[1]] = map[string]string{}
			for _, pair := range literal.FindAllStringSubmatch(command[2], -1) {
				secrets[command[1]][pair[1]] = pair[2]
			}
		}
		set, problems := manifest.Read([]manifest.Source{{Name: path, Content: text}}, manifest.Options{})
		if len(problems) > 0 {
			t.Errorf("%v", problems)
		}
		checked += checkManifests(t, manifest.All[v1alpha1.Node](set), manifest.All[v1alpha1.Resource](set), secrets)
		return nil
	})
	if err != nil || checked < 6 {
		t.Errorf("checked %d levels and resources: %v", checked, err)
	}
}

// TestImports checks what the importer makes of its own example configurations.
func TestImports(t *testing.T) {
	need.Test(t, need.FenceAgents, need.OCFAgents)
	t.Parallel()
	pattern := "optin.xml"
	if full() {
		pattern = "*.xml"
	}
	files, err := filepath.Glob(filepath.Join("../../pkg/importer/pacemaker/testdata/cib", pattern))
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for _, file := range files {
		cib, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		r, err := pacemaker.Import(cib, pacemaker.Options{})
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		checked += checkImport(t, r)
	}
	if checked < 5 {
		t.Errorf("checked only %d levels and resources", checked)
	}
}
