package releasetest

import (
	"testing"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/quorate/quorate/internal/testsupport/need"
)

func TestLaterBuildsSortLater(t *testing.T) {
	need.Test(t, need.Programs("dpkg"))
	c := newCheckout(t)
	last := "v1.2.0"
	for _, step := range []string{
		"true",
		"echo >>go.mod",
		"git commit -qam second",
		"for i in {3..10}; do git commit -q --allow-empty -m $i; done",
		"echo v1.3.0 >pkg/version/VERSION; git commit -qam release",
		"echo v1.3.1-dev >pkg/version/VERSION; git commit -qam next",
	} {
		next := c.run(step + "; . hack/env.sh; printenv VERSION")
		if !version.MustParseSemantic(last).LessThan(version.MustParseSemantic(next)) {
			t.Errorf("after %q, %s does not sort after %s", step, next, last)
		}
		c.run(`. hack/env.sh; . hack/dist-package.sh
			dpkg --compare-versions $(package_version ` + last + `) lt $(package_version ` + next + `)`)
		last = next
	}
}

func TestVersionOfABuild(t *testing.T) {
	c := newCheckout(t)
	commit := c.run("git rev-parse --short=8 HEAD")
	c.run("git tag v9.0.0; make -n build", "'v1.3.0-dev.1.g"+commit+"'")
	c.run("make -n build VERSION=v2.0.0", "'v2.0.0'")
	c.run("VERSION=v2.0.0; . hack/env.sh; printenv VERSION", "v2.0.0")
	c.run("git archive --prefix=archive/ HEAD | tar -x; make -n -C archive build", "'v1.3.0-dev'")
}
