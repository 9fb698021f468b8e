package releasetest

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// fakeDist builds two small artifacts, and computes their checksums with the function that hack/dist.sh uses.
const fakeDist = `#!/bin/bash
. hack/env.sh
[ -z "${RELEASE_KEY:-}${APT_KEY:-}" ] || fail "the build can read the key"
rm -rf dist; mkdir dist
echo chart >"dist/quorate-${VERSION#v}.tgz"
echo manifest >dist/install.yaml
checksums dist >dist/SHA256SUMS
`

// fakeGH publishes into a directory.
const fakeGH = `#!/bin/bash
{ echo "$*"; cat; } >~/request
mkdir ~/published
for word; do [ ! -f "$word" ] || cp "$word" ~/published; done
`

const (
	withKey  = `RELEASE_KEY="$(cat ~/quorate-release.key)" `
	otherKey = `"$(openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256)"`
	retag    = "; git commit -qam change; git tag -f $TAG"
)

// documented returns the first commands below a heading of the manual.
func documented(t *testing.T, page, heading string) string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, root+"/docs/"+page), "# "+heading+"\n")
	_, block, found := strings.Cut(section, "```sh\n")
	if !found {
		t.Fatalf("docs/%s has no commands below %q", page, heading)
	}
	block, _, _ = strings.Cut(block, "```")
	return block
}

// newRelease returns a checkout with the tag v1.3.0 and a new signing key.
func newRelease(t *testing.T) checkout {
	t.Helper()
	need.Test(t, need.Programs("openssl"))
	c := newCheckout(t)
	c.env = append(c.env, "TAG=v1.3.0")
	c.write("pkg/version/VERSION", "v1.3.0\n")
	c.write("charts/quorate/Chart.yaml", "version: 1.3.0\nappVersion: v1.3.0\n")
	c.write("CHANGELOG.md", "## v1.3.0\n\n* [New](docs/new.md)\n\n## v1.2.0\n\n* Old\n")
	c.write("hack/dist.sh", fakeDist)
	c.write("hack/verify.sh", "#!/bin/sh\n[ \"$BROKEN\" != verify ]\n")
	c.write("hack/vulncheck.sh", "#!/bin/sh\n[ \"$BROKEN\" != vulncheck ]\n")
	c.write("fakes/gh", fakeGH)
	c.run("mkdir packaging\n" + documented(t, "development/releasing.md", "Create the signing key"))
	c.commit()
	c.run("git tag -a -m release $TAG")
	return c
}

func TestUserVerifiesARelease(t *testing.T) {
	c := newRelease(t)
	c.run(documented(t, "development/releasing.md", "Make a release"))
	request := c.run("cat ~/request", "release create v1.3.0 --verify-tag")
	if !strings.HasSuffix(request, "* [New](https://github.com/quorate/quorate/blob/v1.3.0/docs/new.md)") {
		t.Errorf("want only this release's notes, with absolute links:\n%s", request)
	}

	const download = "dir=$(mktemp -d -p ~); cp ~/published/* packaging/release-key.pem $dir; cd $dir\n"
	verify := "\n" + documented(t, "install.md", "Verify a published release")
	c.run(download+verify, "Verified OK", "install.yaml: OK", "quorate-1.3.0.tgz: OK")
	c.run(download+"rm *.tgz"+verify, "install.yaml: OK")
	c.fails(download+"echo >>install.yaml"+verify, "install.yaml: FAILED")
	c.fails(download+"echo >>install.yaml; sha256sum install.yaml >SHA256SUMS"+verify, "Verification failure")
	c.fails(download+"openssl pkey -pubout >release-key.pem <<<"+otherKey+verify, "Verification failure")
	c.fails(download+"rm SHA256SUMS.sig"+verify, "SHA256SUMS.sig")
}

func TestReleaseBuildsTheRepositories(t *testing.T) {
	c := newRelease(t)
	c.write("packaging/apt-key.asc", "public")
	c.write("hack/controlplane.sh", "#!/bin/sh\n")
	c.write("hack/public.sh", "#!/bin/sh\ntest -e dist/SHA256SUMS.sig && test \"$APT_KEY\" = private\n")
	c.run("git add -A" + retag + "; make test-full")

	c.fails(withKey+"make release", "APT_KEY is empty")
	c.fails("APT_KEY=wrong "+withKey+"make release", "release] Error")
	c.run("test ! -e ~/request")
	c.run("APT_KEY=private " + withKey + "make release; test -e ~/request")
}

func TestRehearsalNeedsNoCommittedKeyAndUploadsNothing(t *testing.T) {
	c := newRelease(t)
	c.write("hack/controlplane.sh", "#!/bin/sh\n")
	c.write("hack/public.sh", "#!/bin/sh\ncp \"$APT_PUBLIC_KEY\" \"$PUBLIC\"\n")
	c.run("mkdir ~/keys; mv packaging/release-key.pem ~/keys; echo public >~/keys/apt-key.asc; git add -A" + retag)
	const rehearse = "APT_KEY=private " + withKey + "make release REHEARSAL=$HOME/keys"

	c.fails(rehearse, "needs the gate to pass")
	c.run("make test-full; "+rehearse, "Verified OK", "ends before the upload")
	c.run("test ! -e ~/request; test ! -e bin/public; grep public ~/keys/public")
}

func TestReleaseNeedsEveryCheck(t *testing.T) {
	c := newRelease(t)
	c.fails("DURING_b=false make test-full", "2 passed, 1 failed")
	c.fails("make test-full LAPS=1; "+withKey+"make release LAPS=1", "needs the gate to pass")
	c.fails("make test-full; "+withKey+"make release", "needs the gate to pass")
	c.run("make test-explain TEST=TestB WHY='a full disk'")
	c.fails(withKey+"make release BROKEN=verify", "verify] Error")
	c.fails(withKey+"make release BROKEN=vulncheck", "vulncheck] Error")
	c.fails("echo >>go.mod"+retag+"; "+withKey+"make release", "needs the gate to pass")
	c.run("test ! -e ~/request")
}

func TestReleaseRefusesDisagreement(t *testing.T) {
	c := newRelease(t)
	reset := "git reset -q --hard " + c.run("git rev-parse HEAD") + "; git clean -qf; git tag -f $TAG; "
	for _, test := range []struct{ change, want string }{
		{"unset TAG", "is not a release"},
		{"TAG=v1.3.0-rc.1", "is not a release"},
		{"export TAG=v1.4.0 VERSION=v1.4.0; git tag $TAG", "pkg/version/VERSION has v1.3.0"},
		{"echo v1.3.0-dev >pkg/version/VERSION" + retag, "pkg/version/VERSION has v1.3.0-dev"},
		{"export VERSION=v2.0.0", "differs from the tag"},
		{"touch new.go", "?? new.go"},
		{"git tag -d $TAG", "does not name this commit"},
		{"git commit -q --allow-empty -m later", "does not name this commit"},
		{"sed -i 1s/1.3/1.2/ charts/quorate/Chart.yaml" + retag, "run make generate"},
		{"sed -i '1s/$/ (unreleased)/' CHANGELOG.md" + retag, "rename its unreleased section"},
		{"rm packaging/release-key.pem" + retag, "create the signing key"},
	} {
		c.fails(reset+test.change+"; make release-check", test.want)
	}
	c.run(reset + "make release-check")
}

func TestSigningRefusesBadInput(t *testing.T) {
	c := newRelease(t)
	c.fails("make dist release-sign", "RELEASE_KEY is empty")
	c.fails("RELEASE_KEY=~/quorate-release.key make release-sign", "set it to the text of a PEM key")
	c.fails("RELEASE_KEY="+otherKey+" make release-sign", "is not the private key of")
	c.fails("make dist VERSION=v1.2.0; "+withKey+"make release-sign", "does not have the artifacts of v1.3.0")
	c.fails("make dist; touch dist/extra; "+withKey+"make release-sign", "do not match SHA256SUMS")
	c.fails("make dist release-publish", "has no valid signature")
	// A key that was pasted into a browser may have carriage returns.
	c.run(`RELEASE_KEY="$(sed 's/$/\r/' ~/quorate-release.key)" make release-sign`, "Verified OK")
	c.fails("echo >>dist/install.yaml; make release-publish", "do not match SHA256SUMS")
	c.run("test ! -e ~/request")
}
