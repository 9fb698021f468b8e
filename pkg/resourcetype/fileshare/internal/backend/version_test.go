package backend

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestVersionFollowsThePackage replaces the program as a package manager does.
func TestVersionFollowsThePackage(t *testing.T) {
	path := filepath.Join(t.TempDir(), "server")
	software := &Software{Name: "Server", Flag: "-v", Oldest: Version{4, 15}}
	for _, tc := range []struct {
		script  string
		want    Version
		problem string
	}{
		{"echo Version 4.17.12-Debian", Version{4, 17}, ""},
		{"echo Version 4.9.5", Version{4, 9}, "Server 4.9, which is not supported: install version 4.15"},
		{"echo Version 4.15.13-Ubuntu", Version{4, 15}, ""},
		{"echo NFS-Ganesha Release = V3.5", Version{3, 5}, "not supported"},
		{"echo NFS-Ganesha Release = V6.5", Version{6, 5}, ""},
		{"echo NFS-Ganesha Release = V7-dev.3", Version{7, 0}, ""},
		{"echo another banner 1.0", Version{}, ""},
		{"echo libfoo.so is missing >&2; exit 127", Version{}, "libfoo.so is missing"},
	} {
		if err := errors.Join(os.WriteFile(path+".new", []byte("#!/bin/sh\n"+tc.script), 0o700), os.Rename(path+".new", path)); err != nil {
			t.Fatal(err)
		}
		got, err := software.Version(t.Context(), path)
		if got != tc.want || (err == nil) != (tc.problem == "") || err != nil && !strings.Contains(err.Error(), tc.problem) {
			t.Errorf("%s: got %s, %v; want %s, %q", tc.script, got, err, tc.want, tc.problem)
		}
	}
}
