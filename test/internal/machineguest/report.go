package machineguest

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// Kind says what the counter guest reports.
type Kind byte

// The kinds of reports.
const (
	// Booted follows the write that counts a boot. Its Count is the one that the guest found on the disk.
	Booted Kind = 'B'
	// Wrote follows a write that the disk has acknowledged.
	Wrote Kind = 'W'
	// Ticked comes between two writes, and needs no disk.
	Ticked Kind = 'T'
	// Mismatched says that the disk differs from the guest's memory.
	Mismatched Kind = 'M'
	// Failed says that the guest has seen an I/O error.
	Failed Kind = 'E'
)

// Report is one line from the counter guest, with the two numbers in its memory.
type Report struct {
	Kind        Kind
	Boot, Count uint32
	// At is when a [Listener] received the report.
	At time.Time
}

func (r Report) String() string { return fmt.Sprintf("%c, boot %d, count %d", r.Kind, r.Boot, r.Count) }

var reportLine = regexp.MustCompile(`([BWTME]) ([0-9A-F]{8}) ([0-9A-F]{8})\r?\n`)

// ParseReports reads the output of the guest's serial port. It skips lines that a move or a power cut has torn.
func ParseReports(text string) (reports []Report) {
	for _, match := range reportLine.FindAllStringSubmatch(text, -1) {
		boot, _ := strconv.ParseUint(match[2], 16, 32) // the pattern admits only such numbers
		count, _ := strconv.ParseUint(match[3], 16, 32)
		reports = append(reports, Report{Kind: Kind(match[1][0]), Boot: uint32(boot), Count: uint32(count)})
	}
	return reports
}

// Summary counts the boots and the acknowledged writes that a guest has reported.
type Summary struct{ Boots, Writes int }

// Check fails if the reports of one guest show a lost write, an I/O error, or two copies of the guest. The reports can
// be in any order, so those of several hosts can be concatenated.
func Check(reports []Report) (summary Summary, err error) {
	var problems []error
	var boots []Report
	seen := map[Report]bool{}
	lastWrite := map[uint32]uint32{}
	for _, r := range reports {
		r.At = time.Time{}
		if seen[r] {
			problems = append(problems, fmt.Errorf("two copies of the guest have reported %s", r))
		}
		seen[r] = true
		switch r.Kind {
		case Booted:
			boots = append(boots, r)
		case Wrote:
			summary.Writes++
			lastWrite[r.Boot] = max(lastWrite[r.Boot], r.Count)
		case Mismatched:
			problems = append(problems, fmt.Errorf("the disk differs from the guest's memory: %s", r))
		case Failed:
			problems = append(problems, fmt.Errorf("the guest has seen an I/O error: %s", r))
		case Ticked:
		}
	}
	summary.Boots = len(boots)
	for i, boot := range boots {
		if hasBoot(boots[:i], boot.Boot) {
			problems = append(problems, fmt.Errorf("the write that counted boot %d was lost", boot.Boot))
		}
		for earlier, count := range lastWrite {
			if earlier < boot.Boot && count > boot.Count {
				problems = append(problems, fmt.Errorf("boot %d wrote %d, but boot %d found %d",
					earlier, count, boot.Boot, boot.Count))
			}
		}
	}
	return summary, errors.Join(problems[:min(len(problems), 10)]...)
}

func hasBoot(reports []Report, boot uint32) bool {
	return slices.ContainsFunc(reports, func(r Report) bool { return r.Boot == boot })
}
