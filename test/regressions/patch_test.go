package regressions

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../.."

// The values of the field Group.
const (
	groupPastFixes = ""
	groupPlanted   = "planted"
	groupGuest     = "guest"
)

// target is a test that a patch names.
type target struct {
	dir          string
	test         string
	rebuildAgent bool
}

// patch brings a bug back. The package comment describes its file.
type patch struct {
	name   string
	group  string
	target target
	diff   string
}

// changedFile matches the first line of a file's diff. A patch can change or delete files, but not add any.
var changedFile = regexp.MustCompile(`(?m)^--- a/(\S+)$`)

func readPatches(t *testing.T) []patch {
	t.Helper()
	paths, _ := filepath.Glob("testdata/*.patch")

	var patches []patch
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		p, err := parsePatch(string(text))
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		p.name = strings.TrimSuffix(filepath.Base(path), ".patch")
		patches = append(patches, p)
	}

	if len(patches) == 0 {
		t.Fatal("testdata contains no patches")
	}
	return patches
}

func parsePatch(text string) (patch, error) {
	parts := strings.SplitN(text, "\n\n", 3)
	if len(parts) != 3 || !changedFile.MatchString(parts[2]) {
		return patch{}, errors.New("want a description, the fields and a diff, separated by empty lines")
	}

	p := patch{diff: parts[2]}
	for line := range strings.SplitSeq(parts[1], "\n") {
		switch field, value, _ := strings.Cut(line, ": "); {
		case field == "Package":
			p.target.dir = value
		case field == "Test":
			p.target.test = strings.ReplaceAll(value, " ", "_") // as package testing names a subtest
		case field == "Group" && (value == groupPlanted || value == groupGuest):
			p.group = value
		case field == "Rebuild" && value == "agent":
			p.target.rebuildAgent = true
		default:
			return patch{}, fmt.Errorf("unknown field or value: %q", line)
		}
	}

	if p.target.dir == "" || p.target.test == "" {
		return patch{}, errors.New("the fields Package and Test are required")
	}
	return p, nil
}

// files returns the paths that the patch changes, relative to the repository.
func (p patch) files() []string {
	var files []string
	for _, match := range changedFile.FindAllStringSubmatch(p.diff, -1) {
		files = append(files, match[1])
	}
	return files
}

// writeOverlay patches copies of the files in an empty directory. It returns the value for the go command's -overlay.
func (p patch) writeOverlay(dir string) (string, error) {
	for _, file := range p.files() {
		if err := copyFile(filepath.Join(root, file), filepath.Join(dir, file)); err != nil {
			return "", err
		}
	}

	apply := exec.Command("git", "apply", "-")
	apply.Dir = dir
	apply.Stdin = strings.NewReader(p.diff)
	// If the directory were part of a repository, git would take the paths as relative to that repository.
	apply.Env = append(os.Environ(), "GIT_DIR="+os.DevNull)
	if output, err := apply.CombinedOutput(); err != nil {
		return "", fmt.Errorf("the patch no longer applies; write the same bug into the present code: %w\n%s", err, output)
	}

	replace := map[string]string{}
	for _, file := range p.files() {
		original, err := filepath.Abs(filepath.Join(root, file))
		if err != nil {
			return "", err
		}
		replace[original] = filepath.Join(dir, file)
		if _, err := os.Stat(replace[original]); errors.Is(err, fs.ErrNotExist) {
			replace[original] = "" // the patch deletes the file
		}
	}

	content, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, content, 0o600)
}

func copyFile(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o600)
}

// isDeclared reports whether the package has the test's function. Only a run can show whether a subtest exists.
func (tg target) isDeclared() bool {
	function, _, _ := strings.Cut(tg.test, "/")
	paths, _ := filepath.Glob(filepath.Join(root, tg.dir, "*_test.go"))

	return slices.ContainsFunc(paths, func(path string) bool {
		content, _ := os.ReadFile(path)
		return bytes.Contains(content, []byte("\nfunc "+function+"("))
	})
}
