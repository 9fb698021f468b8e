package dist

import (
	"bytes"
	"cmp"
	"debug/buildinfo"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/test/lab"
)

func sameItems(t *testing.T, what string, got, want []string) {
	t.Helper()
	got, want = slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))
	if !slices.Equal(got, want) {
		t.Errorf("%s:\n%s\nwant:\n%s", what, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func keys[V any](m map[string]V) []string { return slices.Collect(maps.Keys(m)) }

// checkBinary checks that content is the static build of cmd/COMMAND for a platform.
func checkBinary(t *testing.T, content []byte, command, platform string) {
	t.Helper()
	info, err := buildinfo.Read(bytes.NewReader(content))
	if err != nil {
		t.Fatalf("%s for %s: %v", command, platform, err)
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	got := fmt.Sprintf("%s %s/%s cgo=%s", path.Base(info.Path), settings["GOOS"], settings["GOARCH"], settings["CGO_ENABLED"])
	if want := command + " " + platform + " cgo=0"; got != want {
		t.Errorf("the binary is %s, want %s", got, want)
	}
}

func TestChecksums(t *testing.T) {
	r := built(t)
	entries, err := os.ReadDir(r.dir)
	must(t, err)
	var want []string
	for _, entry := range entries {
		if entry.Name() != "SHA256SUMS" {
			want = append(want, checksum(read(t, filepath.Join(r.dir, entry.Name())))+"  "+entry.Name()+"\n")
		}
	}
	sameItems(t, "SHA256SUMS", slices.Collect(strings.Lines(string(read(t, r.file(t, "SHA256SUMS"))))), want)
	// Two images, their bills of materials, the chart, install.yaml and the krew manifest; then the archives and the packages.
	if count := 7 + len(r.platforms) + 8*len(r.architectures()); len(want) != count {
		t.Errorf("there are %d artifacts, want %d", len(want), count)
	}
}

func TestImage(t *testing.T) {
	r := built(t)
	name, images := r.images(t, "quorate")
	if !strings.HasSuffix("/"+name, "/"+strings.TrimPrefix(r.image, "docker.io/")) {
		t.Errorf("the image is named %s, want %s", name, r.image)
	}
	if len(images) != len(r.architectures()) {
		t.Errorf("the image has the platforms %v, want Linux on %v", keys(images), r.architectures())
	}
	bill := string(read(t, r.file(t, "quorate-image_"+r.version+".cdx.json")))
	for _, architecture := range r.architectures() {
		files := images["linux/"+architecture]
		if len(files) != 4 {
			t.Errorf("the image for %s has the files %v, want four programs", architecture, keys(files))
		}
		for program, command := range map[string]string{
			"quorate-agent": "agent", "quorate-manager": "manager", "quorate-on-host": "onhost", "kubectl-quorate": "kubectl-quorate",
		} {
			content := files["usr/local/bin/"+program]
			checkBinary(t, content, command, "linux/"+architecture)
			if !strings.Contains(bill, checksum(content)) {
				t.Errorf("the bill of materials lacks %s for %s", program, architecture)
			}
		}
	}
}

func TestArbiterImage(t *testing.T) {
	r := built(t)
	_, images := r.images(t, "quorate-arbiter")
	for _, architecture := range r.architectures() {
		files := images["linux/"+architecture]
		sameItems(t, "the arbiter's image", keys(files), []string{"usr/local/bin/quorate-arbiter"})
		checkBinary(t, files["usr/local/bin/quorate-arbiter"], "arbiter", "linux/"+architecture)
	}
}

var imageField = regexp.MustCompile(`(?m)^ +image: "?([^"\n]+)"?$`)

// TestManifestsNameTheImage checks that the chart and install.yaml need no setting to find the release's image.
func TestManifestsNameTheImage(t *testing.T) {
	r := built(t)
	helm, chart := filepath.Join(lab.ControlPlaneDir(), "helm"), r.file(t, "quorate-*.tgz")
	for name, manifest := range map[string]string{
		"the chart":    output(t, helm, "template", "quorate", chart, "-n", "quorate-system", "--skip-tests", "--kube-version=1.33.0"),
		"install.yaml": string(read(t, r.file(t, "install.yaml"))),
	} {
		var images []string
		for _, match := range imageField.FindAllStringSubmatch(manifest, -1) {
			images = append(images, match[1])
		}
		sameItems(t, "the images of "+name, images, []string{r.image, r.image})
	}
	var metadata struct{ AppVersion string }
	must(t, yaml.Unmarshal([]byte(output(t, helm, "show", "chart", chart)), &metadata))
	if metadata.AppVersion != r.version {
		t.Errorf("the chart's appVersion is %q, want %q", metadata.AppVersion, r.version)
	}
}

// packages describes what the deb and the rpm of each name install, apart from the licence.
var packages = []struct {
	name, command string
	files         []string
}{
	{"quorate-agent", "agent", []string{
		"-rwxr-xr-x /usr/bin/quorate-agent",
		"-rw-r--r-- /usr/lib/systemd/system/quorate-agent.service",
		"-rw-r--r-- /usr/lib/systemd/system/quorate-shutdown.service",
		"-rw-r--r-- /usr/lib/systemd/system/cri-containerd-.scope.d/quorate.conf",
		"-rw-r--r-- /usr/lib/systemd/system/crio-.scope.d/quorate.conf",
		"-rw-r--r-- /etc/default/quorate-agent",
		"drwx------ /etc/quorate",
		"-rw-r--r-- /usr/share/doc/quorate-agent/README",
	}},
	{"kubectl-quorate", "kubectl-quorate", []string{
		"-rwxr-xr-x /usr/bin/kubectl-quorate",
		"-rwxr-xr-x /usr/bin/kubectl_complete-quorate",
		"l /usr/bin/quoratectl -> kubectl-quorate",
	}},
	{"quorate", "quorate", []string{
		"-rwxr-xr-x /usr/bin/quorate",
		"-rwxr-xr-x /usr/bin/quorate-agent",
		"-rwxr-xr-x /usr/bin/kubectl-quorate",
		"-rwxr-xr-x /usr/bin/kubectl_complete-quorate",
		"l /usr/bin/quoratectl -> kubectl-quorate",
		"-rwxr-xr-x /usr/lib/quorate/quorate-manager",
		"-rwxr-xr-x /usr/lib/quorate/controlplane",
		"l /usr/lib/quorate/etcd -> controlplane",
		"l /usr/lib/quorate/kube-apiserver -> controlplane",
		"l /usr/lib/quorate/kube-controller-manager -> controlplane",
		"l /usr/lib/quorate/kubectl -> controlplane",
		"-rw-r--r-- /usr/lib/systemd/system/quorate-agent.service",
		"-rw-r--r-- /usr/lib/systemd/system/quorate-shutdown.service",
		"-rw-r--r-- /usr/lib/systemd/system/quorate-adopt@.service",
		"-rw-r--r-- /usr/lib/systemd/system/quorate-save-changes.service",
		"-rw-r--r-- /usr/lib/systemd/system/quorate-save.service",
		"-rw-r--r-- /usr/lib/systemd/system/quorate-save.timer",
		"-rw-r--r-- /etc/default/quorate-agent",
		"drwx------ /etc/quorate",
		"-rw-r--r-- /usr/share/bash-completion/completions/quorate",
		"-rw-r--r-- /usr/share/man/man8/quorate.8",
		"-rw-r--r-- /usr/share/doc/quorate/README",
		"-rw-r--r-- /usr/share/doc/quorate/THIRD-PARTY-LICENSES",
	}},
	{"quorate-arbiter", "arbiter", []string{
		"-rwxr-xr-x /usr/bin/quorate-arbiter",
		"-rw-r--r-- /usr/lib/systemd/system/quorate-arbiter.service",
		"-rw-r--r-- /usr/share/doc/quorate-arbiter/THIRD-PARTY-LICENSES",
	}},
}

// listed converts a package's ls-like listing to the form of packages.files. It omits directories with the usual mode.
func listed(listing string) (files []string) {
	entry := regexp.MustCompile(`(?m)^(\S+) .*? \.?(/\S*?)/?( -> \S+)?$`)
	for _, match := range entry.FindAllStringSubmatch(listing, -1) {
		switch mode := match[1]; {
		case mode[0] == 'l':
			files = append(files, "l "+match[2]+match[3])
		case mode != "drwxr-xr-x":
			files = append(files, mode+" "+match[2])
		}
	}
	return files
}

func TestPackages(t *testing.T) {
	r := built(t)
	for _, architecture := range r.architectures() {
		for _, p := range packages {
			deb, rpm := r.deb(t, p.name, architecture), r.rpm(t, p.name, architecture)
			query := func(args ...string) string {
				return output(t, "rpm", append([]string{"--dbpath", t.TempDir(), "--query", "--package", rpm}, args...)...)
			}
			doc := "-rw-r--r-- /usr/share/doc/" + p.name
			sameItems(t, deb, listed(output(t, "dpkg-deb", "--contents", deb)), append(slices.Clone(p.files), doc+"/copyright"))
			sameItems(t, rpm, listed(query("--list", "--verbose")), append(slices.Clone(p.files), doc+"/LICENSE"))

			if got := output(t, "dpkg-deb", "--show", "--showformat=${Package} ${Architecture}", deb); got != p.name+" "+architecture {
				t.Errorf("%s is %s", deb, got)
			}
			debVersion := output(t, "dpkg-deb", "--show", "--showformat=${Version}", deb)
			want := fmt.Sprintf("%s %s linux %s", p.name, debVersion, rpmArchitecture[architecture])
			if got := query("--queryformat=%{NAME} %{VERSION} %{OS} %{ARCH}"); got != want {
				t.Errorf("%s is %s, want %s", rpm, got, want)
			}

			files := untar(t, []byte(output(t, "dpkg-deb", "--fsys-tarfile", deb)))
			if p.name == "quorate" {
				checkBinary(t, files["usr/lib/quorate/controlplane"], "standalone", "linux/"+architecture)
			}
			binary := files["usr/bin/"+p.name]
			checkBinary(t, binary, p.command, "linux/"+architecture)
			if !strings.Contains(query("--dump"), checksum(binary)) {
				t.Errorf("%s and %s have different binaries", deb, rpm)
			}
		}
	}
}

// krewManifest has the fields of a krew plugin manifest that the release uses.
type krewManifest struct {
	APIVersion, Kind string
	Metadata         struct{ Name string }
	Spec             struct {
		Version, Homepage, ShortDescription, Description string
		Platforms                                        []struct {
			Selector         metav1.LabelSelector
			URI, Sha256, Bin string
		}
	}
}

func TestKrewManifestMatchesArchives(t *testing.T) {
	r := built(t)
	var m krewManifest
	must(t, yaml.UnmarshalStrict(read(t, r.file(t, "quorate.yaml")), &m))
	if m.APIVersion != "krew.googlecontainertools.github.com/v1alpha2" || m.Kind != "Plugin" || m.Metadata.Name != "quorate" || m.Spec.ShortDescription == "" {
		t.Errorf("krew would reject %+v", m)
	}
	if _, err := version.ParseSemantic(m.Spec.Version); err != nil || !strings.HasPrefix(m.Spec.Version, "v") {
		t.Errorf("the version is %q (%v), want v and a semantic version", m.Spec.Version, err)
	}
	base := cmp.Or(os.Getenv("DOWNLOAD_URL"), "https://github.com/quorate/quorate/releases/download/"+r.version)
	var platforms []string
	for _, p := range m.Spec.Platforms {
		system := p.Selector.MatchLabels["os"]
		platform := system + "/" + p.Selector.MatchLabels["arch"]
		platforms = append(platforms, platform)
		name, found := strings.CutPrefix(p.URI, strings.TrimSuffix(base, "/")+"/")
		if !found {
			t.Fatalf("%s is not below %s", p.URI, base)
		}
		archive := read(t, r.file(t, name))
		if checksum(archive) != p.Sha256 {
			t.Errorf("the manifest has the wrong checksum for %s", name)
		}
		unpack, want := untar, []string{"LICENSE", "kubectl-quorate", "kubectl_complete-quorate"}
		if system == "windows" {
			unpack, want = unzip, []string{"LICENSE", "kubectl-quorate.exe"}
		}
		files := unpack(t, archive)
		sameItems(t, name, keys(files), want)
		checkBinary(t, files[p.Bin], "kubectl-quorate", platform)
	}
	sameItems(t, "the manifest's platforms", platforms, r.platforms)
}
