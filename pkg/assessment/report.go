package assessment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/plural"
)

// Finding is a check with what it has found: one for each thing, or one that has passed.
type Finding = v1alpha1.ValidationFinding

// Report is what an assessment has found. Its JSON form is part of the command line's interface.
type Report struct {
	Cluster string `json:"cluster"`
	// Result is the worst of all: Fail, Unknown, Warning, Pass.
	Result   v1alpha1.ValidationResult `json:"result"`
	Passed   int                       `json:"passed"`
	Warnings int                       `json:"warnings"`
	Failed   int                       `json:"failed"`
	Unknown  int                       `json:"unknown"`
	// Findings are in order: what fails first, then what cannot be told, warnings, and what is well.
	Findings []Finding `json:"findings"`
}

// Categories in the order in which they are looked at.
var Categories = []v1alpha1.ValidationCategory{
	v1alpha1.ValidationNetworks, v1alpha1.ValidationStorage, v1alpha1.ValidationSystem, v1alpha1.ValidationConfiguration,
}

// ParseCategory finds a category whatever the case of its letters.
func ParseCategory(text string) (v1alpha1.ValidationCategory, error) {
	var names []string
	for _, c := range Categories {
		if strings.EqualFold(string(c), text) {
			return c, nil
		}
		names = append(names, strings.ToLower(string(c)))
	}
	return "", fmt.Errorf("%q is not one of %s", text, strings.Join(names, ", "))
}

// check is one question.
type check struct {
	category v1alpha1.ValidationCategory
	name     string
	// well is what is said when nothing is found.
	well string
	// agents says that the answer is in what agents report: one that has not reported leaves it open.
	agents bool
	// admits says that it keeps a new node out if it fails there (Refusal).
	admits bool
	look   func(*scene) []Finding
}

// Checks are the names of all checks, by category.
func Checks() map[v1alpha1.ValidationCategory][]string {
	names := map[v1alpha1.ValidationCategory][]string{}
	for _, c := range checks() {
		names[c.category] = append(names[c.category], c.name)
	}
	return names
}

func checks() []check {
	return slices.Concat(networkChecks, storageChecks, systemChecks, configurationChecks)
}

// Options are what an assessment needs beside the facts.
type Options struct {
	// Manager is the version of the manager; empty when it is not known.
	Manager string
	// Categories to look at; empty for all.
	Categories []v1alpha1.ValidationCategory
	// Planned says that the objects are manifests of a cluster that need not be there: what only agents can tell is left out.
	Planned bool
	// MostTrials bounds the work of trying out failures: groups times nodes. 0 is no bound.
	MostTrials int
	// Stale is the reason why the agents' reports are out of date, or empty. No check that relies on them passes then.
	Stale string
}

// Run makes all checks.
func Run(f *Facts, opts Options) *Report {
	s := newScene(f.objects, opts)
	s.refused = *f.refused
	r := &Report{Cluster: f.objects.Name}
	for _, c := range checks() {
		if len(opts.Categories) > 0 && !slices.Contains(opts.Categories, c.category) {
			continue
		}
		r.Findings = append(r.Findings, c.run(s)...)
	}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int { return cmp.Compare(badness(b.Result), badness(a.Result)) })
	r.count()
	return r
}

// run makes the check, and says so when it has found nothing.
func (c check) run(s *scene) []Finding {
	found := c.look(s)
	planned := c.agents && s.opts.Planned
	if planned {
		found = slices.DeleteFunc(found, func(f Finding) bool { return f.Result == v1alpha1.ValidationUnknown })
	} else if c.agents {
		if s.opts.Stale != "" {
			found = append(found, unknown(s.clusterRef(), manual.Commands("the status is stale (%s): see `kubectl quorate status`"), s.opts.Stale))
		}
		if silent := s.silent(); len(silent) > 0 {
			found = append(found, unknown(silent, "the agents of these nodes have not reported yet: start them, and check that they reach the API server"))
		}
	}
	if len(found) == 0 && !planned { // where nobody reports, that nothing is found proves nothing
		found = []Finding{{Result: v1alpha1.ValidationPass, Message: c.well}}
	}
	for i := range found {
		found[i].Category, found[i].Check = c.category, c.name
	}
	return found
}

func (r *Report) count() {
	r.Result = v1alpha1.ValidationPass
	for i := range r.Findings {
		result := r.Findings[i].Result
		switch result {
		case v1alpha1.ValidationPass:
			r.Passed++
		case v1alpha1.ValidationWarning:
			r.Warnings++
		case v1alpha1.ValidationFail:
			r.Failed++
		case v1alpha1.ValidationUnknown:
			r.Unknown++
		}
		if badness(result) > badness(r.Result) {
			r.Result = result
		}
	}
}

// Summary is the report in a sentence.
func (r *Report) Summary() string {
	return fmt.Sprintf("%d failed, %d unknown, %s, %d passed", r.Failed, r.Unknown, plural.Count(r.Warnings, "warning"), r.Passed)
}

// badness orders results.
func badness(r v1alpha1.ValidationResult) int {
	return slices.Index([]v1alpha1.ValidationResult{
		v1alpha1.ValidationPass, v1alpha1.ValidationWarning, v1alpha1.ValidationUnknown, v1alpha1.ValidationFail,
	}, r)
}

func finding(result v1alpha1.ValidationResult, objects []string, format string, args ...any) Finding {
	return Finding{Result: result, Objects: objects, Message: fmt.Sprintf(format, args...)}
}

func fail(objects []string, format string, args ...any) Finding {
	return finding(v1alpha1.ValidationFail, objects, format, args...)
}

func warning(objects []string, format string, args ...any) Finding {
	return finding(v1alpha1.ValidationWarning, objects, format, args...)
}

func unknown(objects []string, format string, args ...any) Finding {
	return finding(v1alpha1.ValidationUnknown, objects, format, args...)
}
