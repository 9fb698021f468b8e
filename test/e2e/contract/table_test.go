package contract

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// rule is one row of the table. Its phases run in sequence, and all checks of a phase run at the same time, for all types.
type rule struct {
	name   string
	phases []phase
	// unaudited says why the live audit cannot watch the rule.
	unaudited string
	// waits is set if the rule mostly waits, and none of its checks calls together. Such rules run at the same time.
	waits bool
}

// phase returns the checks that a fixture has the scripts for.
type phase func(*fixture) []check

type check struct {
	name string
	run  func(*cell)
}

// only returns the check if the condition holds.
func only(condition bool, name string, run func(*cell)) []check {
	if !condition {
		return nil
	}
	return []check{{name, run}}
}

// apiTypes reads the enum of spec.type from the generated CRD.
func apiTypes(t *testing.T) []v1alpha1.ResourceType {
	t.Helper()
	var crd apiextensionsv1.CustomResourceDefinition
	beside.Must(t, yaml.Unmarshal([]byte(read(t, "../../../config/crd/bases/quorate.io_resources.yaml")), &crd))
	var types []v1alpha1.ResourceType
	for _, value := range crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"].Properties["type"].Enum {
		types = append(types, v1alpha1.ResourceType(strings.Trim(string(value.Raw), `"`)))
	}
	if len(types) == 0 {
		t.Fatal("the CRD has no enum for spec.type")
	}
	return types
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	beside.Must(t, err)
	return string(content)
}

// TestTableIsComplete needs no lab. Every type of the API has a fixture, and every cell has either checks or a reason.
func TestTableIsComplete(t *testing.T) {
	for _, name := range apiTypes(t) {
		if !slices.ContainsFunc(fixtures, func(f *fixture) bool { return f.kind == name }) {
			t.Errorf("the type %s has no entry: add a fixture to fixtures_test.go", name)
		}
	}
	for _, f := range fixtures {
		unknown := maps.Clone(f.exempt)
		for _, r := range rules {
			delete(unknown, r.name)
			checked := slices.ContainsFunc(r.phases, func(p phase) bool { return len(p(f)) > 0 })
			switch reason := f.exempt[r.name]; {
			case !checked && reason == "":
				t.Errorf("%s, rule %s: add the scripts that the rule needs, or say in exempt why it does not apply", f, r.name)
			case checked && reason != "":
				t.Errorf("%s, rule %s: the fixture has the scripts for the rule, but is also exempt from it", f, r.name)
			}
		}
		if len(unknown) > 0 {
			t.Errorf("%s is exempt from rules that do not exist: %v", f, unknown)
		}
	}
}

// results counts the checks that ran and that failed, by rule and fixture.
type results struct {
	mu          sync.Mutex
	ran, failed map[string]int
}

func (r *results) record(key string, failed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ran[key]++
	if failed {
		r.failed[key]++
	}
}

// runTable runs all rules for the fixtures of a bed, and logs the table.
func (b *bed) runTable(t *testing.T) {
	t.Helper()
	own := slices.DeleteFunc(slices.Clone(fixtures), func(f *fixture) bool { return !b.runs(f) })
	outcome := &results{ran: map[string]int{}, failed: map[string]int{}}

	var waiting []rule
	for _, r := range rules {
		if r.waits && !b.emulated { // emulated guests have no CPU to spare
			waiting = append(waiting, r)
		}
	}

	for _, r := range rules {
		switch {
		case !r.waits || b.emulated:
			t.Run(r.name, func(t *testing.T) { b.runRule(b.watch(t, r), r, own, outcome) })
		case r.name == waiting[0].name:
			b.runOverlapped(t, waiting, own, outcome)
		}
	}
	t.Log(outcome.table(own))
}

func (b *bed) runRule(test *e2etest.Test, r rule, own []*fixture, outcome *results) {
	for _, p := range r.phases {
		b.runPhase(test, own, p, func(f *fixture, failed bool) { outcome.record(r.name+f.String(), failed) })
	}
}

func (b *bed) runPhase(test *e2etest.Test, own []*fixture, p phase, record func(*fixture, bool)) {
	var running sync.WaitGroup
	shared := &sharedStep{}
	shared.waiting.Add(1)
	for _, f := range own {
		for _, c := range p(f) {
			shared.waiting.Add(1)
			running.Go(func() {
				arrive := sync.OnceFunc(shared.waiting.Done)
				defer arrive()
				test.Step(f.String()+"/"+c.name, func(test *e2etest.Test) {
					test.Cleanup(func() { record(f, test.Failed()) })
					b.stagger()
					cell := b.newCell(test, f)
					cell.together = func(step func()) {
						arrive()
						shared.await(cell, step)
					}
					c.run(cell)
				})
			})
		}
	}
	shared.waiting.Done()
	running.Wait()
}

// sharedStep runs once, when all checks of a phase have asked for it or have ended.
type sharedStep struct {
	waiting sync.WaitGroup
	once    sync.Once
	done    bool
}

func (s *sharedStep) await(c *cell, step func()) {
	s.waiting.Wait()
	s.once.Do(func() {
		step()
		s.done = true
	})
	if !s.done {
		c.Fatal("the step that all checks share has failed in another check")
	}
}

func (r *results) table(own []*fixture) string {
	var text, reasons strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "\nTYPE")
	for _, rule := range rules {
		fmt.Fprint(w, "\t", rule.name)
	}
	for _, f := range own {
		fmt.Fprint(w, "\n", f)
		for _, rule := range rules {
			switch key := rule.name + f.String(); {
			case f.exempt[rule.name] != "":
				fmt.Fprint(w, "\tn/a")
				fmt.Fprintf(&reasons, "\n%s, %s: %s", f, rule.name, f.exempt[rule.name])
			case r.ran[key] == 0:
				fmt.Fprint(w, "\tnot run")
			case r.failed[key] > 0:
				fmt.Fprintf(w, "\tFAILED %d/%d", r.failed[key], r.ran[key])
			default:
				fmt.Fprint(w, "\tpassed")
			}
		}
	}
	_ = w.Flush() // a strings.Builder does not fail
	return text.String() + "\n" + reasons.String()
}
