package upgrade

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
)

const (
	root = "../../.."
	// beforeVariable names one release or commit to upgrade from, instead of all releases.
	beforeVariable = "QUORATE_UPGRADE_FROM"

	agent, manager = "quorate-agent", "quorate-manager"
)

// release is a version of the programs, with the definitions, roles and policies that belong to it.
type release struct{ version, bin, config, samples string }

// current is this tree, with the programs of QUORATE_BIN.
func current(ctx context.Context) (*release, error) {
	r := &release{bin: os.Getenv("QUORATE_BIN"), config: filepath.Join(root, "config")}
	if r.bin == "" {
		return nil, fmt.Errorf("QUORATE_BIN is not set: run this test with `make test-upgrade`")
	}
	out, err := command(ctx, "", filepath.Join(r.bin, agent), "version")
	r.version = strings.TrimSpace(out)
	return r, err
}

// origins returns the releases to upgrade from.
func origins(t *testing.T) []frozen.Release {
	t.Helper()
	releases := frozen.Releases(t)
	chosen := os.Getenv(beforeVariable)
	if chosen == "" {
		return releases
	}
	for _, r := range releases {
		if r.Version == chosen || strings.HasPrefix(r.Commit, chosen) {
			return []frozen.Release{r}
		}
	}
	return []frozen.Release{{Version: chosen, Commit: chosen}}
}

// earlier builds the named programs of a release.
func earlier(t *testing.T, from frozen.Release, names ...string) *release {
	t.Helper()
	tree := from.Checkout(t)
	r := &release{
		version: "before-" + from.Version, bin: t.TempDir(),
		config: filepath.Join(tree, "config"), samples: filepath.Join(tree, "config", "samples", "demo"),
	}
	for _, name := range names {
		source := "./cmd/" + strings.TrimPrefix(name, "quorate-")
		flags := "-s -w -X github.com/quorate/quorate/pkg/version.Version=" + r.version
		_, err := command(t.Context(), tree, "go", "build", "-trimpath", "-buildvcs=false", "-ldflags", flags, "-o", filepath.Join(r.bin, name), source)
		beside.Must(t, err)
	}
	return r
}

func command(ctx context.Context, dir string, args ...string) (string, error) {
	c := exec.CommandContext(ctx, args[0], args[1:]...)
	c.Dir, c.Env = dir, append(os.Environ(), "CGO_ENABLED=0")
	var out, said bytes.Buffer
	c.Stdout, c.Stderr = &out, &said
	if err := c.Run(); err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(said.String()))
	}
	return out.String(), nil
}

// install puts a program of the release where the lab's hosts start it from, as a package does: what runs goes on.
func (r *release) install(hosts, name string) error {
	from, err := os.Open(filepath.Join(r.bin, name))
	if err != nil {
		return err
	}
	defer from.Close()
	fresh := filepath.Join(hosts, name+".new")
	to, err := os.OpenFile(fresh, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o755)
	if err != nil {
		return err
	}
	if _, err := io.Copy(to, from); err != nil {
		return err
	}
	if err := to.Close(); err != nil {
		return err
	}
	return os.Rename(fresh, filepath.Join(hosts, name))
}

// define applies the definitions, roles and policies of the release.
func (r *release) define(ctx context.Context, kubeconfig string) error {
	_, err := command(ctx, "", filepath.Join(lab.ControlPlaneDir(), "kubectl"), "--kubeconfig="+kubeconfig, "apply", "--server-side", "-k", filepath.Join(r.config, "api"))
	return err
}
