package version

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	utilversion "k8s.io/apimachinery/pkg/util/version"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// matches returns the lines of a file of the checkout that match a pattern.
func matches(t *testing.T, file, pattern string) []string {
	t.Helper()
	content, err := os.ReadFile("../../" + file)
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile("(?m)^"+pattern+"$").FindAllString(string(content), -1)
}

func TestSourceIsNewerThanReleases(t *testing.T) {
	if !regexp.MustCompile(`^v\d+\.\d+\.\d+(-dev)?\n$`).MatchString(versionFile) {
		t.Fatalf("pkg/version/VERSION has %q: write one line such as v1.2.3 or v1.3.0-dev", versionFile)
	}
	source := utilversion.MustParseSemantic(sourceVersion)
	for _, release := range frozen.Releases(t) {
		if !source.GreaterThan(utilversion.MustParseSemantic(release.Version)) {
			t.Errorf("%s is released: write the next version, with -dev, to pkg/version/VERSION", release.Version)
		}
	}
}

func TestChartHasSourceVersion(t *testing.T) {
	got := matches(t, "charts/quorate/Chart.yaml", "(version|appVersion):.*")
	want := []string{"version: " + strings.TrimPrefix(sourceVersion, "v"), "appVersion: " + sourceVersion}
	if !slices.Equal(got, want) {
		t.Errorf("Chart.yaml has %q, want %q: run make generate", got, want)
	}
}

func TestChangelogHasEveryVersion(t *testing.T) {
	want := []string{"## " + strings.Replace(sourceVersion, "-dev", " (unreleased)", 1)}
	for _, release := range slices.Backward(frozen.Releases(t)) {
		want = append(want, "## "+release.Version)
	}
	commit := regexp.MustCompile(` \([0-9a-f]+\)$`)
	var got []string
	for _, heading := range matches(t, "CHANGELOG.md", "## .*") {
		got = append(got, commit.ReplaceAllString(heading, ""))
	}
	if !slices.Equal(got, want) {
		t.Errorf("CHANGELOG.md has the sections %q, want %q", got, want)
	}
}
