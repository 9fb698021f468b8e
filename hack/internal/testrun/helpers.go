package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// findHelpers identifies the programs and images from outside the checkout: Debian's packages, and the links in bin.
func findHelpers(ctx context.Context, described descriptions) map[string]string {
	helpers := map[string]string{}
	installed, _ := exec.CommandContext(ctx, "dpkg-query", "--show").Output() // not every machine has dpkg
	for line := range strings.Lines(string(installed)) {
		name, version, _ := strings.Cut(strings.TrimSpace(line), "\t")
		helpers["package "+name] = version
	}

	for _, dir := range []string{"bin", "bin/backports", "bin/controlplane", "bin/source/controlplane"} {
		links, _ := filepath.Glob(dir + "/*")
		for _, link := range links {
			if target, err := filepath.EvalSymlinks(link); err == nil && filepath.IsAbs(target) {
				helpers["link "+link] = target
				helpers[target] = described.of(target)
			}
		}
	}
	return helpers
}

// descriptions remembers the description of each helper, because many records name the same large files.
type descriptions map[string]string

func (d descriptions) of(helper string) string {
	if _, known := d[helper]; !known {
		d[helper] = describeHelper(helper)
	}
	return d[helper]
}

// describeHelper identifies a helper by its content, so that results outlast a rebuilt tool cache. The result is empty
// for a helper that it cannot read.
func describeHelper(helper string) string {
	entries, err := os.ReadDir(helper)
	if err != nil {
		return checksum(helper)
	}

	// Two builds of an image differ in their logs and generated keys. The image's path names its recipe, and its list
	// of packages names the versions that the recipe has found.
	packages := checksum(filepath.Join(helper, "var/lib/dpkg/status")) + checksum(filepath.Join(helper, "manifest"))
	parts := []string{packages}
	for _, entry := range entries {
		parts = append(parts, entry.Name())
		if packages == "" {
			parts = append(parts, checksum(filepath.Join(helper, entry.Name())))
		}
	}
	return digest(parts...)
}

func checksum(file string) string {
	content, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer content.Close()

	hash := sha256.New()
	if _, err := io.Copy(hash, content); err != nil {
		return ""
	}
	return fmt.Sprintf("%x", hash.Sum(nil))[:32]
}

// unchanged reports whether a file or helper is still as a record has observed it.
func (r *runner) unchanged(name, observed string) bool {
	switch {
	case strings.HasPrefix(name, "link ") && r.helpers[name] == "":
		return true // a new clone has no links yet, and the record also names their targets
	case strings.HasPrefix(name, "link "), strings.HasPrefix(name, "package "):
		return r.helpers[name] == observed
	case filepath.IsAbs(name):
		return observed != "" && r.described.of(name) == observed
	}
	return r.tree.hashes[name] == observed
}
