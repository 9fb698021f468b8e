// Package frozen tests formats against the bytes that releases wrote (docs/reference/compatibility.md). Only tests import it.
//
// A sample is a file in test/compat/testdata/RELEASE. With QUORATE_FREEZE=DIRECTORY the tests write their samples there
// instead of checking them.
package frozen

import (
	"bytes"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

const hexSuffix = ".hex"

// Sample is one file that a release wrote.
type Sample struct {
	Bytes []byte
	path  string
}

func freezeDir() string { return os.Getenv("QUORATE_FREEZE") }

// Each runs check on every release's sample of that name. It calls write only when a release is being frozen.
func Each(t *testing.T, name string, write func() ([]byte, error), check func(*testing.T, Sample)) {
	t.Helper()
	if !strings.HasPrefix(t.Name(), "TestFrozen") {
		t.Fatal("start the test's name with TestFrozen: hack/compat.sh selects the format tests by that name")
	}
	releases := filepath.Join(moduleRoot(t), "test", "compat", "testdata", "*")
	if freezeDir() != "" {
		releases = freezeDir()
		raw, err := write()
		if err != nil {
			t.Errorf("writing %s: %v", name, err)
			return
		}
		must(t, store(filepath.Join(releases, name), raw))
	}
	text, textErr := filepath.Glob(filepath.Join(releases, name))
	binary, binaryErr := filepath.Glob(filepath.Join(releases, name+hexSuffix))
	must(t, errors.Join(textErr, binaryErr))
	if len(text)+len(binary) == 0 {
		t.Fatalf("no release has a sample %s in %s", name, releases)
	}
	for _, file := range slices.Concat(text, binary) {
		path, isHex := strings.CutSuffix(file, hexSuffix)
		t.Run(filepath.Base(strings.TrimSuffix(path, name))+"/"+name, func(t *testing.T) {
			raw, err := os.ReadFile(file)
			if err == nil && isHex {
				raw, err = hex.DecodeString(strings.ReplaceAll(string(raw), "\n", ""))
			}
			must(t, err)
			check(t, Sample{Bytes: raw, path: path})
		})
	}
}

// WantValues requires each field of got to have the value that the release decoded from the sample. Fields that were
// added since are ignored.
func WantValues[T any](t *testing.T, s Sample, got T) {
	t.Helper()
	path, lines := s.path+".values", values(got)
	if len(lines) == 0 {
		t.Fatal("the sample decodes to a zero value")
	}
	if freezeDir() != "" {
		must(t, store(path, []byte(strings.Join(lines, "\n")+"\n")))
	}
	want, err := os.ReadFile(path)
	must(t, err)
	for _, line := range missing(strings.Split(strings.TrimSpace(string(want)), "\n"), lines) {
		t.Errorf("the release decoded %s; this build does not", line)
	}
}

func missing(want, got []string) []string {
	have := make(map[string]bool, len(got))
	for _, line := range got {
		have[line] = true
	}
	return slices.DeleteFunc(slices.Clone(want), func(line string) bool { return have[line] })
}

func store(path string, raw []byte) error {
	if !utf8.Valid(raw) || bytes.ContainsFunc(raw, func(r rune) bool { return r != '\n' && unicode.IsControl(r) }) {
		var text []byte
		for line := range slices.Chunk(raw, 64) {
			text = append(hex.AppendEncode(text, line), '\n')
		}
		path, raw = path+hexSuffix, text
	}
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(path, raw, 0o600))
}

func moduleRoot(t *testing.T) string {
	t.Helper()
	dir, err := os.Getwd()
	must(t, err)
	for ; dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatal("the test does not run inside the repository")
	return ""
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
