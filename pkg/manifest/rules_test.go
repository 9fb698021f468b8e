package manifest

import (
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
)

// TestShortcutsAgreeWithTheValidators damages the samples, and requires the errors of the API server's unchanged validators.
func TestShortcutsAgreeWithTheValidators(t *testing.T) {
	rounds := 2
	if os.Getenv("QUORATE_TEST_FULL") != "" {
		rounds = 100
	}
	random, violations := rand.New(rand.NewPCG(1, 2)), 0
	for _, e := range sampleEntries(t) {
		k := e.schema
		basic := validation.NewSchemaValidatorFromOpenAPI(k.structural.ToKubeOpenAPI())
		for range rounds {
			object := runtime.DeepCopyJSON(e.object)
			damage(random, object["spec"])
			defaulting.Default(object, k.structural)
			want := validation.ValidateCustomResource(nil, object, basic)
			sameErrors(t, object, validation.ValidateCustomResource(nil, object, k.basic), want)
			if !slices.ContainsFunc(want, blocking) {
				want, _ = k.rules.validator().Validate(t.Context(), nil, k.structural, object, nil, celconfig.RuntimeCELCostBudget)
				sameErrors(t, object, k.rules.validate(object, nil), want)
				violations += len(want)
			}
		}
	}
	if violations < 10 {
		t.Errorf("only %d rules were violated", violations)
	}
}

func sampleEntries(t *testing.T) (entries []*entry) {
	t.Helper()
	for _, pattern := range []string{"*.yaml", "*/*.yaml"} {
		files, _ := filepath.Glob("../../config/samples/" + pattern)
		for _, f := range files {
			content, err := os.ReadFile(f)
			if err != nil {
				t.Fatal(err)
			}
			set, _ := read(t, string(content), Options{})
			entries = append(entries, slices.SortedFunc(maps.Values(set.entries), func(a, b *entry) int { return a.lineOf("") - b.lineOf("") })...)
		}
	}
	return entries
}

// damage removes or replaces some values, keeping their types.
func damage(random *rand.Rand, value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			damage(random, item)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			if random.IntN(12) > 0 {
				damage(random, value[key])
				continue
			}
			switch value[key].(type) {
			case string:
				value[key] = []string{"0s", "9999h", "x", "/a/../b", "10.0.0.1"}[random.IntN(5)]
			case int64:
				value[key] = random.Int64N(3)
			default:
				delete(value, key)
			}
		}
	}
}

func sameErrors(t *testing.T, object map[string]any, got, want field.ErrorList) {
	t.Helper()
	texts := func(errs field.ErrorList) (all []string) {
		for _, e := range errs {
			all = append(all, e.Error())
		}
		return slices.Sorted(slices.Values(all))
	}
	if !slices.Equal(texts(got), texts(want)) {
		t.Errorf("%v:\ngot  %v\nwant %v", object, got, want)
	}
}
