package dist

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
)

const checkout = "../.."

var must = beside.Must

// release is a directory of artifacts, and the variables that make dist built it with.
type release struct {
	dir, version, image string
	platforms           []string
}

// built returns the release that make test-dist has built.
func built(t *testing.T) release {
	t.Helper()
	r := release{dir: os.Getenv("QUORATE_DIST"), version: os.Getenv("VERSION"), image: cmp.Or(os.Getenv("IMAGE"), "quorate")}
	if r.dir == "" {
		t.Skip("needs the release artifacts: run make test-dist")
	}
	if !strings.Contains(path.Base(r.image), ":") {
		r.image += ":" + r.version
	}
	all := "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64,windows/amd64,windows/arm64"
	r.platforms = strings.Fields(strings.ReplaceAll(cmp.Or(os.Getenv("PLATFORMS"), all), ",", " "))
	return r
}

// copied returns a copy of the release outside the checkout.
func (r release) copied(t *testing.T) release {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(r.dir)))
	r.dir = dir
	return r
}

// architectures returns those of the Linux platforms.
func (r release) architectures() (all []string) {
	for _, platform := range r.platforms {
		if architecture, ok := strings.CutPrefix(platform, "linux/"); ok {
			all = append(all, architecture)
		}
	}
	return all
}

// file returns the path of the only artifact that matches a pattern.
func (r release) file(t *testing.T, pattern string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(r.dir, pattern))
	if err != nil || len(found) != 1 {
		t.Fatalf("%s matches %v, %v; want one artifact", pattern, found, err)
	}
	return found[0]
}

func (r release) deb(t *testing.T, name, architecture string) string {
	t.Helper()
	return r.file(t, name+"_*_"+architecture+".deb")
}

var rpmArchitecture = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}

func (r release) rpm(t *testing.T, name, architecture string) string {
	t.Helper()
	return r.file(t, name+"-[0-9]*."+rpmArchitecture[architecture]+".rpm")
}

// ociEntry has the fields that the tests read from an OCI index, manifest, descriptor or configuration.
type ociEntry struct {
	Digest            string
	Annotations       map[string]string
	Manifests, Layers []ociEntry
	Config, Platform  *ociEntry
	OS, Architecture  string
}

// images returns the name in a product's image archive, and the files of each platform's image.
func (r release) images(t *testing.T, product string) (string, map[string]map[string][]byte) {
	t.Helper()
	archive := untar(t, read(t, r.file(t, product+"-image_"+r.version+".tar")))
	blob := func(e ociEntry) []byte { return archive["blobs/"+strings.Replace(e.Digest, ":", "/", 1)] }
	decode := func(raw []byte) (e ociEntry) {
		must(t, json.Unmarshal(raw, &e))
		return e
	}
	top := decode(archive["index.json"]).Manifests
	if len(top) != 1 {
		t.Fatalf("the archive has %d images, want one", len(top))
	}
	images := map[string]map[string][]byte{}
	for _, entry := range decode(blob(top[0])).Manifests {
		manifest := decode(blob(entry))
		config := decode(blob(*manifest.Config))
		if config.OS != entry.Platform.OS || config.Architecture != entry.Platform.Architecture || len(manifest.Layers) != 1 {
			t.Fatalf("the image for %+v is for %s/%s and has %d layers", entry.Platform, config.OS, config.Architecture, len(manifest.Layers))
		}
		images[config.OS+"/"+config.Architecture] = untar(t, blob(manifest.Layers[0]))
	}
	return top[0].Annotations["org.opencontainers.image.ref.name"], images
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	content, err := os.ReadFile(file)
	must(t, err)
	return content
}

func checksum(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }

// output runs a program and returns its standard output.
func output(t *testing.T, program string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v: %s", cmd, err, &stderr)
	}
	return string(out)
}

// untar returns the regular files of a tar archive, which may be gzipped. All but the arbiter's state must belong to root.
func untar(t *testing.T, raw []byte) map[string][]byte {
	t.Helper()
	var in io.Reader = bytes.NewReader(raw)
	if unzipped, err := gzip.NewReader(bytes.NewReader(raw)); err == nil {
		in = unzipped
	}
	files := map[string][]byte{}
	for archive := tar.NewReader(in); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		must(t, err)
		owner := 0
		if path.Clean(header.Name) == "var/lib/quorate-arbiter" {
			owner = 65532
		}
		if header.Uid != owner || header.Gid != owner {
			t.Errorf("%s belongs to %d:%d, want %d", header.Name, header.Uid, header.Gid, owner)
		}
		if header.Typeflag == tar.TypeReg {
			files[path.Clean(header.Name)], err = io.ReadAll(archive)
			must(t, err)
		}
	}
}

func unzip(t *testing.T, raw []byte) map[string][]byte {
	t.Helper()
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	must(t, err)
	files := map[string][]byte{}
	for _, file := range archive.File {
		in, err := file.Open()
		must(t, err)
		files[file.Name], err = io.ReadAll(in)
		must(t, errors.Join(err, in.Close()))
	}
	return files
}
