package keepalived

import (
	"encoding/json"
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/importer/report"
)

var seed = flag.Uint64("keepalived.seed", 1, "seed of the property tests")

var choice = regexp.MustCompile(`<(.*?)>`)

func readText(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// usual replaces each choice with its first value.
func usual(text string) string {
	return choice.ReplaceAllStringFunc(text, func(values string) string {
		first, _, _ := strings.Cut(values[1:], "|")
		return first
	})
}

// outcome returns the manifests and the report as one text, and whether the report has an entry for a line of a file.
func outcome(t *testing.T, files []string, line int) (text string, reported bool) {
	t.Helper()
	r, err := tryImport(true, files...)
	if err != nil {
		t.Fatal(err)
	}
	all, err := json.Marshal([]any{r.Manifests(), r.Report})
	if err != nil {
		t.Fatal(err)
	}
	return string(all), slices.ContainsFunc(r.Report.Entries, func(e report.Entry) bool { return e.Line == line })
}

// Two values that differ in meaning never give the same manifests and report, on whichever hosts they are stated.
func TestEveryValueShows(t *testing.T) {
	template := readText(t, "testdata/keywords.conf")
	base := usual(template)
	unchanged, _ := outcome(t, []string{base, base}, 0)

	for _, at := range choice.FindAllStringSubmatchIndex(template, -1) {
		values := strings.Split(template[at[2]:at[3]], "|")
		before := usual(template[:at[0]])
		line := before[strings.LastIndex(before, "\n")+1:]

		for hosts, ignores := range map[string]string{"both": "@none", "lb1": "@lb2", "lb2": "@lb1"} {
			if strings.HasPrefix(line, ignores) {
				continue
			}
			seen := map[string]string{unchanged: values[0]}
			for _, value := range values[1:] {
				text := before + value + usual(template[at[1]:])
				files := map[string][]string{"both": {text, text}, "lb1": {text, base}, "lb2": {base, text}}[hosts]
				got, _ := outcome(t, files, 0)
				if other, same := seen[got]; same {
					t.Errorf("line %d on %s: %s%s is imported like %q", 1+strings.Count(before, "\n"), hosts, line, value, other)
				}
				// The report says that a standby's settings differ, but not how.
				if hosts == "both" {
					seen[got] = value
				}
			}
		}
	}
}

// Each keyword without an equivalent is reported with its line, in a random block and among random other values.
func TestEveryLostKeywordIsReported(t *testing.T) {
	rng := rand.New(rand.NewPCG(*seed, 0))
	template, _, _ := strings.Cut(readText(t, "testdata/keywords.conf"), "virtual_server")
	blocks := regexp.MustCompile(`(?m)^(global_defs|vrrp_).*\n`)

	for _, v := range verdicts {
		for pattern := range strings.SplitSeq(strings.Trim(v.keywords.String(), "^()$"), "|") {
			text := choice.ReplaceAllStringFunc(template, func(list string) string {
				values := strings.Split(strings.Trim(list, "<>"), "|")
				return values[rng.IntN(len(values))]
			})
			places := blocks.FindAllStringIndex(text, -1)
			at := places[rng.IntN(len(places))][1]

			keyword := strings.ReplaceAll(pattern, ".*", "x")
			text = text[:at] + keyword + " 7\n" + text[at:]
			if _, reported := outcome(t, []string{text, text}, 1+strings.Count(text[:at], "\n")); !reported {
				t.Errorf("seed %d: %s is not reported in\n%s", *seed, keyword, text)
			}
		}
	}
}

// A keyword that the conversion starts to read must be added to the file that TestEveryValueShows varies.
func TestEveryKeywordIsVaried(t *testing.T) {
	word := regexp.MustCompile(`\w+`)
	varied := word.FindAllString(readText(t, "testdata/keywords.conf"), -1)
	reads := regexp.MustCompile(`im\.(?:all|items|one|flag|word|number|seconds)\([^"()]*((?:"\w+"(?:, )?)+)`)

	sources, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	var keywords []string
	for _, name := range sources {
		for _, call := range reads.FindAllStringSubmatch(readText(t, name), -1) {
			keywords = append(keywords, word.FindAllString(call[1], -1)...)
		}
	}

	if len(keywords) == 0 {
		t.Fatal("no keyword was found in the source")
	}
	for _, keyword := range keywords {
		if !slices.Contains(varied, keyword) {
			t.Errorf("testdata/keywords.conf lacks %s", keyword)
		}
	}
}
