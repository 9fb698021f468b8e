package frozen

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Release is a line of test/compat/releases.txt.
type Release struct{ Version, Commit string }

// Releases returns all releases, oldest first.
func Releases(t *testing.T) []Release {
	t.Helper()
	path := filepath.Join(moduleRoot(t), "test", "compat", "releases.txt")
	text, err := os.ReadFile(path)
	must(t, err)
	var releases []Release
	for i, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		words := strings.Fields(line)
		if len(words) != 2 {
			t.Fatalf("%s:%d: write VERSION COMMIT", path, i+1)
		}
		releases = append(releases, Release{Version: words[0], Commit: words[1]})
	}
	return releases
}

// Checkout extracts paths of the release, or its whole tree, into a temporary directory. It skips the test in a source
// archive or a shallow clone.
func (r Release) Checkout(t *testing.T, paths ...string) string {
	t.Helper()
	git := func(args ...string) *exec.Cmd {
		// Naming the repository lets root read another user's clone, and keeps git from finding one above a source archive.
		repository := "--git-dir=" + filepath.Join(moduleRoot(t), ".git")
		return exec.CommandContext(t.Context(), "git", append([]string{repository}, args...)...)
	}
	if git("cat-file", "-e", r.Commit+"^{commit}").Run() != nil {
		t.Skipf("needs the git history of %s", r.Version)
	}
	archive := filepath.Join(t.TempDir(), "tree.tar")
	tree := t.TempDir()
	for _, cmd := range []*exec.Cmd{
		git(append([]string{"archive", "--output=" + archive, r.Commit}, paths...)...),
		exec.CommandContext(t.Context(), "tar", "-xf", archive, "-C", tree),
	} {
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", cmd, err, out)
		}
	}
	return tree
}
