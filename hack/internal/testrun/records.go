package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// record is one run of a unit. A unit's records are files in a directory named for its key. They are never changed.
type record struct {
	Results []result
	// Observed holds the files that the tests opened and the helpers that they had, each with its version.
	Observed map[string]string
	// Replay is the command that repeats the run.
	Replay string
}

// save names the file for its time and its checksum. The checksum covers the key, so that a misplaced file is invalid.
func (r *runner) save(key string, rec record) error {
	content, err := json.Marshal(rec)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%d-%s", time.Now().UnixNano(), digest(key, string(content)))
	return writeFile(filepath.Join(r.store, key, name), content)
}

func writeFile(file string, content []byte) error {
	return errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, content, 0o644))
}

// loadRecords returns the records whose observations still hold, oldest first.
func (r *runner) loadRecords(key string) []record {
	entries, _ := os.ReadDir(filepath.Join(r.store, key)) // without records, the tests run
	var records []record
	for _, entry := range entries {
		var rec record
		content, err := os.ReadFile(filepath.Join(r.store, key, entry.Name()))
		if err != nil || !strings.HasSuffix(entry.Name(), digest(key, string(content))) || json.Unmarshal(content, &rec) != nil {
			// The damaged record may have held a failure, so no earlier pass counts.
			records = nil
			continue
		}

		valid := true
		for name, observed := range rec.Observed {
			valid = valid && r.unchanged(name, observed)
		}
		if valid {
			records = append(records, rec)
		}
	}
	return records
}

// history is what the records say about one test.
type history struct {
	// latest holds the results of the test and its subtests in their last run.
	latest []result
	// unexplained holds the commands that repeat its failures.
	unexplained []string
}

func (h history) passed() bool {
	return len(h.latest) > 0 && !slices.ContainsFunc(h.latest, result.failed)
}

func (r *runner) historyOf(u *unit, test string) history {
	var h history
	for _, rec := range u.records {
		var results []result
		for _, res := range rec.Results {
			if within(res.Test, test) {
				results = append(results, r.skips.judge(res, strings.Contains(u.command, "short ")))
			}
		}

		switch {
		case len(results) == 0:
		case results[0].Outcome == explained:
			h.unexplained = nil
		default:
			h.latest = results
			if !h.passed() {
				h.unexplained = append(h.unexplained, rec.Replay)
			}
		}
	}
	return h
}

// pending returns the tests of a unit that have to run. A search always runs, because it draws new seeds.
func (r *runner) pending(u *unit) []string {
	return slices.DeleteFunc(slices.Clone(u.tests), func(test string) bool {
		return u.tier != tierSearch && r.historyOf(u, test).passed()
	})
}

// explain records the cause of a test's failures. The test still has to pass.
func (r *runner) explain(test, cause string) error {
	count := 0
	for _, u := range r.units {
		if cause == "" || len(r.historyOf(u, test).unexplained) == 0 {
			continue
		}
		explanation := result{Package: u.pkg, Test: test, Outcome: explained, Reason: cause}
		if err := r.save(u.key, record{Results: []result{explanation}}); err != nil {
			return err
		}
		count++
	}
	if count == 0 {
		return errors.New("set TEST to a failure that make test-status lists, and WHY to its cause")
	}
	return nil
}

// cost is the time that a job took when it last ran all its tests and passed.
type cost struct{ Seconds, CPUSeconds float64 }

// costFile does not depend on the sources, because the last duration is also the best estimate after a change.
func (r *runner) costFile(j *job) string {
	u := j.units[0]
	return filepath.Join(r.store, "durations", digest(u.identity(), j.String()))
}

func (r *runner) costOf(j *job) cost {
	var c cost
	if content, err := os.ReadFile(r.costFile(j)); err == nil {
		_ = json.Unmarshal(content, &c) // an unknown duration only changes the order
	}
	return c
}
