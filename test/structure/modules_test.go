package structure

import (
	"encoding/json"
	"os/exec"
	"testing"
)

// moduleVersions returns the versions that a directory's go.mod selects, by module path.
func moduleVersions(t *testing.T, dir string) map[string]string {
	t.Helper()
	type version struct{ Path, Version string }
	var file struct {
		Require []version
		Replace []struct{ New version }
	}
	out, err := exec.Command("go", "-C", dir, "mod", "edit", "-json").Output()
	if err == nil {
		err = json.Unmarshal(out, &file)
	}
	if err != nil || len(file.Require) == 0 {
		t.Fatalf("reading the requirements of %s/go.mod: %v", dir, err)
	}
	versions := map[string]string{}
	for _, required := range file.Require {
		versions[required.Path] = required.Version
	}
	for _, replaced := range file.Replace {
		versions[replaced.New.Path] = replaced.New.Version
	}
	return versions
}

// TestToolsShareLibraries: one library of another version makes Go compile every package above it again.
func TestToolsShareLibraries(t *testing.T) {
	bases := map[string]string{
		"hack/controlplane": ".", "hack/helm": ".", "hack/tools": ".", "hack/etcdutl": "hack/controlplane",
	}
	for tool, base := range bases {
		wanted := moduleVersions(t, root+"/"+base)
		for path, version := range moduleVersions(t, root+"/"+tool) {
			if want, shared := wanted[path]; shared && version != want {
				t.Errorf("%s/go.mod has %s %s: use %s, like %s/go.mod", tool, path, version, want, base)
			}
		}
	}
}
