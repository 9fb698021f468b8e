package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/barehosts"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// packagesScript copies this tree's packages to DIRECTORY/next, and builds a release's in DIRECTORY. Those have the
// release's programs, scripts and units, but this tree's etcd and Kubernetes, which then need not be compiled.
const packagesScript = `
tree=$1 version=$2 current=$3 directory=$4
. hack/env.sh
. hack/dist-package.sh
architecture="$(go env GOHOSTARCH)"
mkdir "$directory/next"
cp "$current"/quorate{,-arbiter}_*_"$architecture".deb "$directory/next"
dpkg-deb --extract "$directory"/next/quorate_*.deb "$tree/bin"
packaged_control_plane="$tree/bin/usr/lib/quorate"
cd "$tree"
ROOT="$tree" COMPRESSION=none build_standalone "$version" "$architecture" "$tree/bin/work" "$directory" deb
`

// repositoryScript publishes this tree's packages in DIRECTORY/public, with a new key.
const repositoryScript = `
directory=$1
export GNUPGHOME="$(mktemp -d)"
trap 'gpgconf --kill all; rm -r "$GNUPGHOME"' EXIT
gpg --batch --passphrase '' --quick-generate-key test rsa2048 sign never
gpg --armor --export >"$directory/key.asc"
APT_KEY="$(gpg --armor --export-secret-keys)" APT_PUBLIC_KEY="$directory/key.asc" DIST="$directory/next" PUBLIC="$directory/public" \
	hack/public.sh apt
`

// serveRepository runs on a host that is no member of the cluster.
const serveRepository = `printf 'server { listen 8090; root /opt/packages/public; }' >/etc/nginx/conf.d/repository.conf
	sed -i 's/^user .*/user root;/' /etc/nginx/nginx.conf
	systemctl restart nginx`

const (
	upgradePackages   = "apt-get upgrade -y --with-new-pkgs"
	installOldPackage = "apt-get install -y --allow-downgrades /opt/packages/quorate_*.deb"
	installOldArbiter = "apt-get install -y --allow-downgrades /opt/packages/quorate-arbiter_*.deb"
)

// TestStandaloneUpgrade forms a cluster with a release's packages and guide, and upgrades it one host at a time from an apt repository.
func TestStandaloneUpgrade(t *testing.T) {
	e2etest.Long(t)
	need.Test(t, need.Built("packages", "packages"))
	for _, from := range origins(t) {
		tree := from.Checkout(t)
		if _, err := os.Stat(filepath.Join(tree, "cmd", "quorate")); os.IsNotExist(err) {
			t.Logf("%s has no standalone clusters", from.Version)
			continue
		}
		// The suffix makes the version the older one even if this tree is that release.
		t.Run(from.Version, func(t *testing.T) { standaloneUpgrade(t, tree, from.Version+"-before") })
	}
}

func standaloneUpgrade(t *testing.T, tree, oldVersion string) {
	c, cluster := startStandalone(t, tree, oldVersion)
	wantVersion(c, oldVersion, cluster.Members...)
	wantServing(c, cluster)

	addRepository(c, cluster.Members)
	c.Host(barehosts.Arbiter).Run(upgradePackages)
	wantServing(c, cluster)
	rollPackages(c)
	newVersion := c.Host("node-a").Exec("quorate-agent", "version")
	if newVersion == oldVersion {
		c.Fatalf("node-a still has %s", oldVersion)
	}
	wantVersion(c, newVersion, cluster.Members...)
	wantNoReplacedPrograms(c)
	wantServing(c, cluster)
	wantCopyOfOldData(c, oldVersion, cluster.Members)
	for _, host := range cluster.Members {
		c.Host(host).Run("systemctl is-active quorate-save-changes")
	}

	outages, err := cluster.CutPower(c.Ctx)
	c.Must(err)
	c.Logf("after a power cut, nginx answered in %s and the API in %s", outages.Web, outages.API)
	active := wantServing(c, cluster)

	// A rollback runs the removal scripts of the new packages, as the next upgrade will.
	before := c.Host(active).Run("pgrep -x nginx")
	c.Host(active).Run(installOldPackage)
	c.Host(barehosts.Arbiter).Run(installOldArbiter)
	wantNoReplacedPrograms(c)
	wantVersion(c, oldVersion, active)
	if after := c.Host(active).Run("pgrep -x nginx"); after != before {
		c.Errorf("the rollback restarted nginx: processes %q, then %q", before, after)
	}
	wantServing(c, cluster)
}

// startStandalone starts two hosts and an arbiter of the release in tree. They serve nginx and a stream of API writes.
func startStandalone(t *testing.T, tree, version string) (*e2etest.Test, *barehosts.Cluster) {
	t.Helper()
	packages := t.TempDir()
	current := barehosts.Options("", 0).Packages
	_, err := command(t.Context(), root, "bash", "-c", packagesScript, "packages", tree, version, current, packages)
	beside.Must(t, err)
	_, err = command(t.Context(), root, "bash", "-ec", repositoryScript, "repository", packages)
	beside.Must(t, err)
	t.Setenv("QUORATE_DIST", packages)

	c := e2etest.Bare(t, 4)
	guide, err := barehosts.NewGuide(tree, c.Lab, t.Output())
	c.Must(err)
	c.Must(guide.Type(c.Ctx, barehosts.Install, barehosts.Form, barehosts.AddArbiter, barehosts.AddService))
	c.Must(guide.Type(c.Ctx, barehosts.StoreOnDisk))
	c.Connect("node-a")
	c.Audit(barehosts.ClusterName)
	writer, err := barehosts.StartWriter(t.Context(), c.Kubeconfig())
	c.Must(err)
	return c, &barehosts.Cluster{Lab: c.Lab, API: c.Cluster, Writer: writer, Members: []string{"node-a", "node-b"}}
}

// addRepository types the manual's commands on the members and the arbiter. The lab cannot reach Debian's mirrors.
func addRepository(c *e2etest.Test, members []string) {
	c.Helper()
	_, section, _ := strings.Cut(c.ReadFile(filepath.Join(root, "docs/install.md")), "# Add the apt repository\n")
	_, commands, _ := strings.Cut(section, "```sh\n")
	commands, _, _ = strings.Cut(commands, "```")

	c.Host(barehosts.Arbiter).Run(serveRepository)
	address := c.Host(barehosts.Arbiter).Run(`ip -4 -o address | grep -o '10\.77\.2\.[0-9]*/' | tr -d /`)
	for _, host := range append([]string{barehosts.Arbiter}, members...) {
		c.Host(host).Run("rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*; URL=$1\n"+commands, "http://"+address+":8090")
	}
}

// rollPackages upgrades the members with quorate roll. The lab's exec command stands in for ssh.
func rollPackages(c *e2etest.Test) {
	c.Helper()
	probe, err := c.Probe(c.Ctx, lab.ProbeOptions{URL: barehosts.WebURL, Interval: 50 * time.Millisecond})
	c.Must(err)
	labProgram := filepath.Join(os.Getenv("QUORATE_BIN"), "quorate-lab")
	out, code := c.TryQuorate("roll", "--",
		labProgram, "--name", c.Lab.Name(), "exec", "{node}", "--", "sh", "-ec", upgradePackages)
	c.Log(out)
	report, err := probe.Stop()
	c.Must(err)
	if code != 0 {
		c.Fatalf("roll exits with %d", code)
	}
	for _, outage := range report.Outages {
		c.Logf("nginx did not answer for %.1f s", outage.Length.Seconds())
	}
}

// wantServing requires redundancy, nginx and every acknowledged API write. It returns the host of nginx and the API.
func wantServing(c *e2etest.Test, cluster *barehosts.Cluster) string {
	c.Helper()
	active, err := cluster.Settle(c.Ctx)
	c.Must(err)
	_, err = barehosts.AwaitWeb(c.Ctx, c.Lab)
	c.Must(err)
	count, err := cluster.Writer.Verify(c.Ctx)
	c.Must(err)
	c.Logf("the API on %s has all %d acknowledged writes", active, count)
	return active
}

func wantVersion(c *e2etest.Test, version string, hosts ...string) {
	c.Helper()
	for _, host := range hosts {
		c.AwaitNode(host, "runs "+version, func(n *v1alpha1.Node) bool { return n.Status.Agent.Version == version })
	}
}

func wantNoReplacedPrograms(c *e2etest.Test) {
	c.Helper()
	for _, host := range c.Hosts {
		c.Host(host).Eventually(`! ls -l /proc/[0-9]*/exe | grep '/usr/.*quorate.*(deleted)'`)
	}
}

// wantCopyOfOldData looks for the copy that a host makes before it first runs the API with a new version.
func wantCopyOfOldData(c *e2etest.Test, version string, hosts []string) {
	c.Helper()
	const settings = "/var/lib/quorate-control-plane/before-upgrade/settings.json"
	for _, host := range hosts {
		if _, err := c.Exec(c.Ctx, host, "grep", "-F", version, settings); err == nil {
			return
		}
	}
	c.Errorf("no host has %s with version %s", settings, version)
}
