package pacemaker

import (
	"encoding/json"
	"encoding/xml"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	importer "github.com/quorate/quorate/pkg/importer/pacemaker"
)

var changes = flag.Int("pacemaker.changes", 20, "random changes to each CIB")

// TestEveryChangeShows adds or changes one attribute or element anywhere in a CIB's configuration. The import must then differ, in the
// manifests or in the report, or refuse the CIB. hasNoMeaning lists the exceptions.
func TestEveryChangeShows(t *testing.T) {
	total := 0
	for i, path := range samples(t) {
		rng := rand.New(rand.NewPCG(*first, uint64(i)))
		configuration := readConfiguration(t, path)
		before := importText(t, configuration)
		var places []*tree
		configuration.walk(func(e *tree) { places = append(places, e) })
		for range *changes {
			at := places[rng.IntN(len(places))]
			original := *at
			if what := change(t, at, rng); what != "" {
				if total++; importText(t, configuration) == before {
					t.Errorf("%s: <%s id=%q>: %s: the import is the same", path, at.name(), at.get("id"), what)
				}
			}
			*at = original
		}
	}
	t.Logf("%d changes", total)
}

// TestEveryValueShows changes each attribute of each CIB in turn, so that no keyword depends on being drawn.
func TestEveryValueShows(t *testing.T) {
	for i, path := range samples(t) {
		rng := rand.New(rand.NewPCG(*first, uint64(i)))
		configuration := readConfiguration(t, path)
		before := importText(t, configuration)

		configuration.walk(func(e *tree) {
			for n, original := range e.Attrs {
				hidden := original.Name.Local == "value" &&
					strings.Contains(before, " "+e.get("name")+"=***") && !strings.Contains(before, original.Value) // a lost secret
				if hasNoMeaning(e, original.Name.Local) || hidden {
					continue
				}
				e.Attrs[n].Value = otherValue(original.Value, rng)
				if importText(t, configuration) == before {
					t.Errorf("%s: <%s id=%q>: the import ignores %s=%q", path, e.name(), e.get("id"), original.Name.Local, e.Attrs[n].Value)
				}
				e.Attrs[n] = original
			}
		})
	}
}

func importText(t *testing.T, configuration *tree) string {
	t.Helper()
	result, err := importer.Import(configuration.bytes(t), importer.Options{})
	if err != nil {
		return err.Error()
	}
	text, err := json.Marshal([]any{result.Objects(), result.Report})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

var credential = regexp.MustCompile(`(?i)pass|pwd|secret|token|key|community`)

// hasNoMeaning is the list of changes that need not show. docs/reference/import-pacemaker.md has the same list.
func hasNoMeaning(e *tree, attribute string) bool {
	switch attribute {
	case "id":
		return e.name() != "resource_ref" && e.name() != "obj_ref"
	case "description":
		return true
	case "score": // the score of a set only decides which of two values wins, and the other is reported
		return slices.Contains([]string{"instance_attributes", "meta_attributes", "utilization", "cluster_property_set"}, e.name())
	case "value": // Pacemaker's bookkeeping; and secrets, which the report hides
		return slices.Contains([]string{"dc-version", "cluster-infrastructure", "last-lrm-refresh"}, e.get("name")) ||
			e.name() == "recipient" || credential.MatchString(e.get("name"))
	}
	return false
}

// Attributes and elements to add. No value is a default.
var (
	newAttributes = [][2]string{
		{"made-up", "1"}, {"score", "77"}, {"role", "Promoted"}, {"rsc-role", "Promoted"}, {"with-rsc-role", "Unpromoted"}, {"kind", "Optional"},
		{"symmetrical", "false"}, {"sequential", "false"}, {"require-all", "false"}, {"influence", "false"}, {"node-attribute", "rack"},
		{"first-action", "promote"}, {"then-action", "stop"}, {"action", "stop"}, {"resource-discovery", "never"}, {"loss-policy", "fence"},
		{"timeout", "777s"}, {"interval", "77s"}, {"on-fail", "standby"}, {"enabled", "false"}, {"start-delay", "7s"}, {"type", "version"},
		{"value-source", "param"}, {"boolean-op", "or"}, {"id-ref", "made-up"}, {"template", "made-up"}, {"provider", "made-up"},
	}
	newPairs = [][2]string{
		{"made-up", "1"}, {"target-role", "Stopped"}, {"is-managed", "false"}, {"priority", "77"}, {"resource-stickiness", "77"},
		{"migration-threshold", "77"}, {"failure-timeout", "77s"}, {"allow-migrate", "true"}, {"clone-max", "77"}, {"clone-min", "2"},
		{"interleave", "true"}, {"promoted-max", "2"}, {"collocated", "false"}, {"timeout", "777s"}, {"on-fail", "standby"}, {"standby", "on"},
		{"nic", "eth77"}, {"options", "made-up"}, {"pcmk_host_map", "made-up:77"}, {"no-quorum-policy", "suicide"}, {"stop-all-resources", "true"},
	}
	newElements = []string{
		`<made-up/>`,
		`<op id="new" name="monitor" interval="77s"/>`,
		`<operations><op id="new" name="migrate_to" interval="0"/></operations>`,
		`<rule id="new" score="77"><expression id="new-e" attribute="made-up" operation="defined"/></rule>`,
		`<expression id="new" attribute="#uname" operation="ne" value="made-up"/>`,
		`<resource_ref id="made-up"/>`,
		`<primitive id="new" class="ocf" provider="heartbeat" type="Dummy"/>`,
		`<utilization id="new"><nvpair id="new-p" name="made-up" value="77"/></utilization>`,
	}
	opposites = map[string]string{
		"true": "false", "false": "true", "INFINITY": "-INFINITY", "-INFINITY": "INFINITY", "Stopped": "Started", "Started": "Stopped",
	}
)

// change makes one random change to an element, without writing to its slices. It returns "" if it made none.
func change(t *testing.T, e *tree, rng *rand.Rand) string {
	t.Helper()
	var added string
	switch kind := rng.IntN(8); {
	case kind < 4 && len(e.Attrs) > 0:
		e.Attrs = slices.Clone(e.Attrs)
		a := &e.Attrs[rng.IntN(len(e.Attrs))]
		if hasNoMeaning(e, a.Name.Local) {
			return ""
		}
		old := a.Value
		a.Value = otherValue(old, rng)
		return fmt.Sprintf("%s=%q became %q", a.Name.Local, old, a.Value)
	case kind < 6:
		a := newAttributes[rng.IntN(len(newAttributes))]
		if e.get(a[0]) != "" || hasNoMeaning(e, a[0]) {
			return ""
		}
		e.Attrs = append(slices.Clone(e.Attrs), xml.Attr{Name: xml.Name{Local: a[0]}, Value: a[1]})
		return fmt.Sprintf("added %s=%q", a[0], a[1])
	case kind == 6:
		added = newElements[rng.IntN(len(newElements))]
	default:
		pair := newPairs[rng.IntN(len(newPairs))]
		added = fmt.Sprintf(`<nvpair id="new-p" name=%q value=%q/>`, pair[0], pair[1])
		if set := []string{"", "meta_attributes", "instance_attributes"}[rng.IntN(3)]; set != "" {
			added = fmt.Sprintf(`<%s id="new">%s</%s>`, set, added, set)
		}
	}
	e.Children = append(slices.Clone(e.Children), parseTree(t, added))
	return "added " + added
}

var quantity = regexp.MustCompile(`^(\d{1,9})([a-z]*)$`)

// otherValue returns an invalid value, or a valid one with another meaning.
func otherValue(old string, rng *rand.Rand) string {
	parts := quantity.FindStringSubmatch(old)
	switch {
	case rng.IntN(3) == 0:
	case opposites[old] != "":
		return opposites[old]
	case parts != nil:
		n, _ := strconv.Atoi(parts[1])
		return strconv.Itoa(n+1) + parts[2]
	}
	return old + "x"
}
