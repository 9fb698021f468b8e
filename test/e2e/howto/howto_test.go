package howto

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/tutorial"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/lab"
)

const docs = "../../../docs/"

// TestHowTos types the pages that claim the form in INSTALL, on two servers that run nginx as in docs/standalone.md.
func TestHowTos(t *testing.T) {
	e2etest.Long(t)
	if e2etest.Form() == "" {
		t.Setenv("INSTALL", form.Standalone)
	}
	r := install(t)
	r.step("wizards", checkWizards)
	for _, p := range pages {
		text := r.ReadFile(docs + "how-to/" + p.name + ".md")
		if forms, _ := form.Claimed(text); slices.Contains(forms, e2etest.Form()) {
			r.await("quorate status")
			r.step(p.name, func(r *reader) { r.typePage(p, text) })
		}
	}
}

func install(t *testing.T) *reader {
	manifests, err := filepath.Abs("testdata/" + e2etest.Form() + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	suite := e2etest.Suite{
		Options:     lab.Options{Name: "howto", Cluster: "quorate", Hosts: 2, LocalDiskSize: 4 << 30},
		SampleFiles: []string{manifests}, Timeout: 22 * time.Minute, Patience: time.Minute,
	}
	r := &reader{Test: e2etest.Up(t, suite).Begin(t), shell: []string{"bash", "-ec"}}
	r.Cluster.Namespace = "default"
	r.replace("192.0.2.9", "10.77.3.2", "192.0.2.", "10.77.2.")
	if e2etest.Form() == form.Helm {
		r.RunOnAll(`echo "$1" >/etc/conventions.sh`, r.ReadFile("testdata/helm.sh"))
		r.session = "[ ! -e /etc/conventions.sh ] || . /etc/conventions.sh; export KUBECONFIG=/root/admin.conf"
		for _, host := range r.Hosts {
			r.run("ssh " + host + ` install /dev/stdin /usr/bin/kubectl < <(cat "$(type -p kubectl)") # on ` + workstation)
		}
		r.RunOnAll(`echo "$1" | sed 's|server: .*|server: https://10.77.3.1:6443|; /namespace:/d' >/root/admin.conf`,
			r.ReadFile(r.AdminKubeconfig()))
		r.Host(lab.Client).Run("setsid -f quorate-arbiter serve >/var/log/arbiter.log 2>&1")
		r.replace("192.0.2.9", "10.77.2.250", "# on arbiter", "# on "+lab.Client)
	}
	r.run("quorate create service web --unit nginx --address 10.77.2.101 --health-port 80 --config /etc/nginx --yes")
	return r
}

// step gives a subtest its own session and values.
func (r *reader) step(name string, run func(*reader)) {
	r.Step(name, func(c *e2etest.Test) {
		own := *r
		own.Test = c
		run(&own)
	})
}

func (r *reader) typePage(p page, text string) {
	r.run("quorate move web node-a --yes")
	steps := tutorial.Steps(text)
	for section := range p.before {
		if !slices.ContainsFunc(steps, func(s tutorial.Step) bool { return s.Section == section }) {
			r.Fatalf("the page has no commands in section %q", section)
		}
	}
	section := ""
	for _, step := range steps {
		if prepare := p.before[step.Section]; prepare != nil && step.Section != section {
			prepare(r)
		}
		section = step.Section
		if section != p.untyped {
			r.typeStep(text, step)
		}
	}
	p.outcome(r)
	r.Host(lab.Client).Eventually("curl -fsS -m 2 http://10.77.2.101/")
}

var example = regexp.MustCompile("(?s)```yaml\n(apiVersion: quorate.io.*?)```")

// checkWizards requires that the cluster would accept each resource page's wizard, and the manifest that extends it.
// It starts nothing: the lab has neither their devices nor their images.
func checkWizards(r *reader) {
	paths, err := filepath.Glob(docs + "resources/*.md")
	r.Must(err)
	r.run("cat >erp.xml <<'EOF'\n" + r.ReadFile(docs+"../config/samples/virtual-machine/erp.xml") + "EOF")
	// These hosts have no libvirt to read the domain from. The package machines adopts a real one.
	r.replace("--adopt erp", "--domain erp.xml")
	checked := 0
	for _, path := range paths {
		text := strings.NewReplacer(r.values...).Replace(r.ReadFile(path))
		for _, step := range tutorial.Steps(text) {
			// The second guest on a file system needs the first one's running group. TestImagesShareAFileSystem has both.
			if !strings.HasPrefix(step.Command, "quorate create ") || strings.Contains(step.Command, "--adopt crm") {
				continue
			}
			checked++
			r.step(filepath.Base(path), func(r *reader) {
				r.run(strings.Replace(step.Command, " --", " --dry-run=server -o yaml >wizard.yaml --", 1))
				if manifest := example.FindStringSubmatch(text); manifest != nil {
					r.run("cat >edit.yaml <<'EOF'\n" + manifest[1] + "EOF")
					r.run("quorate simulate --event apply=wizard.yaml --event apply=edit.yaml")
				}
			})
		}
	}
	if checked < 10 {
		r.Errorf("found only %d wizards", checked)
	}
}
