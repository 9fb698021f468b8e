package releasetest

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

type workflow struct {
	Permissions map[string]string
	Jobs        map[string]job
}

type job struct {
	Permissions map[string]string
	Needs       []string
	If, Uses    string
	Container   struct{ Image string }
	With        struct{ Target string }
	Steps       []struct{ Uses, Run string }
}

func readWorkflows(t *testing.T) map[string]workflow {
	t.Helper()
	files, err := filepath.Glob(root + "/.github/workflows/*")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no workflows: %v", err)
	}
	workflows := map[string]workflow{}
	for _, file := range files {
		var w workflow
		must(t, yaml.Unmarshal([]byte(read(t, file)), &w))
		workflows[filepath.Base(file)] = w
	}
	return workflows
}

func TestWorkflowsOnlyCallMake(t *testing.T) {
	c := newCheckout(t)
	call := regexp.MustCompile(`^make ([a-z-]+|"\$MAKE_TARGET")$`)
	pinned := regexp.MustCompile(`^actions/checkout@[0-9a-f]{40}$`)
	for file, w := range readWorkflows(t) {
		for name, j := range w.Jobs {
			if j.With.Target != "" && j.With.Target != "${{ matrix.suite }}" {
				c.run("make -n " + j.With.Target)
			}
			for _, step := range j.Steps {
				if call.MatchString(step.Run) {
					c.run("MAKE_TARGET=help; " + step.Run + " -n")
				} else if !pinned.MatchString(step.Uses) {
					t.Errorf("%s, job %s: %+v is neither a make target nor a pinned checkout", file, name, step)
				}
			}
		}
	}
}

func TestWorkflowsUseTheModulesGo(t *testing.T) {
	minor := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(read(t, root+"/go.mod"))[1]
	for file, w := range readWorkflows(t) {
		for _, j := range w.Jobs {
			if image := j.Container.Image; image != "" && !strings.HasPrefix(image, "golang:"+minor+"-") {
				t.Errorf("%s uses %s, but go.mod has Go %s", file, image, minor)
			}
		}
	}
}

func TestOnlyPublishingMayWrite(t *testing.T) {
	for file, w := range readWorkflows(t) {
		if !maps.Equal(w.Permissions, map[string]string{"contents": "read"}) {
			t.Errorf("%s has the permissions %v", file, w.Permissions)
		}
		for name, j := range w.Jobs {
			publishes := file == "release.yml" && name == "publish"
			if !publishes && len(j.Permissions) > 0 {
				t.Errorf("%s, job %s has the permissions %v", file, name, j.Permissions)
			}
		}
	}
}

func TestPublishingWaitsForEverySuite(t *testing.T) {
	jobs := readWorkflows(t)["release.yml"].Jobs
	runsSuites := func(name string) bool { return jobs[name].Uses == "./.github/workflows/nightly.yml" }
	if publish := jobs["publish"]; publish.If != "" || !slices.ContainsFunc(publish.Needs, runsSuites) {
		t.Errorf("publish must depend on the suites, without a condition: %+v", publish)
	}
	newCheckout(t).run("GITHUB_OUTPUT=out make github-matrix; cat out", `suites=["test-short","test-gate-1"]`)
}

type update struct {
	Directories []string
	Allow       []allowRule
}

type allowRule struct {
	Type string `json:"dependency-type"`
	Name string `json:"dependency-name"`
}

func TestDependabotCoversEveryModule(t *testing.T) {
	var config struct{ Updates []update }
	must(t, yaml.Unmarshal([]byte(read(t, root+"/.github/dependabot.yml")), &config))
	modules, err := filepath.Glob(root + "/hack/*/go.mod")
	must(t, err)
	toolLine := regexp.MustCompile(`(?m)^tool (\S+)`)
	for _, module := range append(modules, root+"/go.mod") {
		dir := filepath.Dir(strings.TrimPrefix(module, root))
		i := slices.IndexFunc(config.Updates, func(u update) bool { return slices.Contains(u.Directories, dir) })
		if i < 0 {
			t.Errorf("add %s to .github/dependabot.yml", dir)
			continue
		}
		for _, tool := range toolLine.FindAllStringSubmatch(read(t, module), -1) {
			allows := func(r allowRule) bool { return r.Type == "all" && strings.HasPrefix(tool[1], r.Name) }
			if !slices.ContainsFunc(config.Updates[i].Allow, allows) {
				t.Errorf("allow the module of %s in .github/dependabot.yml", tool[1])
			}
		}
	}
}
