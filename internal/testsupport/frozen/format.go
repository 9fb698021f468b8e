package frozen

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/quorate/quorate/internal/fileformat"
)

// Format checks both directions. For an upgrade, decode must return the values that the release decoded. For a rollback,
// encode must write everything that the release wrote. The sample is Filled, and then made valid by adjust.
func Format[T any](t *testing.T, name string, encode func(*T) ([]byte, error), decode func([]byte) (*T, error), adjust ...func(*T)) {
	t.Helper()
	Each(t, name, func() ([]byte, error) {
		v := Filled[T]()
		for _, f := range adjust {
			f(v)
		}
		return encode(v)
	}, func(t *testing.T, s Sample) {
		t.Helper()
		v, err := decode(s.Bytes)
		must(t, err)
		WantValues(t, s, v)
		again, err := encode(v)
		must(t, err)
		WantContent(t, s.Bytes, again)
	})
}

// JSON is Format for a type that the product passes to encoding/json as it is.
func JSON[T any](t *testing.T, name string, adjust ...func(*T)) {
	t.Helper()
	Format(t, name, func(v *T) ([]byte, error) { return json.Marshal(v) }, func(raw []byte) (*T, error) {
		v := new(T)
		return v, json.Unmarshal(raw, v)
	}, adjust...)
}

// Versioned is Format for a type that the product passes to package fileformat.
func Versioned[T any](t *testing.T, name string, version int, adjust ...func(*T)) {
	t.Helper()
	encode := func(v *T) ([]byte, error) { return fileformat.Marshal(version, v) }
	decode := func(raw []byte) (*T, error) {
		v := new(T)
		return v, fileformat.Unmarshal(raw, version, v)
	}
	Format(t, name, encode, decode, adjust...)
}

// Unchanged requires v to have everything that it had in each release. It suits constants, such as the names of files
// and requests, and results that two versions must agree on.
func Unchanged[T any](t *testing.T, name string, v T) {
	t.Helper()
	raw, err := json.MarshalIndent(v, "", " ")
	must(t, err)
	write := func() ([]byte, error) { return append(raw, '\n'), nil }
	Each(t, name, write, func(t *testing.T, s Sample) {
		t.Helper()
		WantContent(t, s.Bytes, raw)
	})
}

// File is Format for functions that save and load the file at path.
func File[T any](t *testing.T, name, path string, save func(*T) error, load func() (*T, error), adjust ...func(*T)) {
	t.Helper()
	Format(t, name, func(v *T) ([]byte, error) {
		must(t, os.RemoveAll(path))
		if err := save(v); err != nil {
			return nil, err
		}
		return os.ReadFile(path)
	}, func(raw []byte) (*T, error) {
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, raw, 0o600))
		return load()
	}, adjust...)
}

// WantContent requires got to equal released after decompression. JSON may have additional members.
func WantContent(t *testing.T, released, got []byte) {
	t.Helper()
	for _, line := range missing(content(t, released), content(t, got)) {
		t.Errorf("the release wrote %s; this build does not", line)
	}
}

func content(t *testing.T, raw []byte) []string {
	t.Helper()
	var lines []string
	switch {
	case bytes.HasPrefix(raw, []byte("\x1f\x8b")):
		z, err := gzip.NewReader(bytes.NewReader(raw))
		must(t, err)
		raw, err = io.ReadAll(z)
		must(t, err)
		lines = append(lines, "gzip")
	case bytes.HasPrefix(raw, []byte("\x28\xb5\x2f\xfd")):
		z, err := zstd.NewReader(nil)
		must(t, err)
		defer z.Close()
		raw, err = z.DecodeAll(raw, nil)
		must(t, err)
		lines = append(lines, "zstd")
	}
	if !json.Valid(raw) {
		return append(lines, fmt.Sprintf("%q", raw))
	}
	return append(lines, leaves("", bytes.TrimSpace(raw))...)
}

// leaves lists the scalars of a JSON value as "path = value".
func leaves(path string, raw json.RawMessage) []string {
	var lines []string
	var object map[string]json.RawMessage
	var list []json.RawMessage
	switch {
	case json.Unmarshal(raw, &object) == nil:
		for _, name := range slices.Sorted(maps.Keys(object)) {
			lines = append(lines, leaves(path+"."+name, object[name])...)
		}
	case json.Unmarshal(raw, &list) == nil:
		for i, item := range list {
			lines = append(lines, leaves(fmt.Sprintf("%s[%d]", path, i), item)...)
		}
	default:
		return []string{path + " = " + string(raw)}
	}
	return lines
}
