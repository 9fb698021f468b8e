// Package restore is the format of an operator's request to restore a database. The CLI writes it and the agent reads it.
package restore

import (
	"cmp"
	"fmt"
	"regexp"
	"time"

	"github.com/quorate/quorate/internal/manual"
)

// Latest is the target that stands for the end of the archive.
const Latest = "latest"

const otherDatabase = "/other-database"

var format = regexp.MustCompile(`^([A-Za-z0-9]{1,32})/([^/]+)(` + otherDatabase + `)?$`)

// Change is a change of the major version, which takes the place of a request's target.
type Change string

// Changes. Older agents refuse them as invalid times.
const (
	Upgrade  Change = "upgrade"
	Rollback Change = "rollback"
)

// Request is the value of v1alpha1.PrepareRestoreAnnotation after the node's name.
type Request struct {
	ID string
	// Time is zero for the end of the archive.
	Time time.Time
	// OtherDatabase accepts a backup that is not of the resource's present database.
	OtherDatabase bool
	// Change is empty for a restore from a backup.
	Change Change
}

// Parse reads a request.
func Parse(text string) (Request, error) {
	match := format.FindStringSubmatch(text)
	if match == nil {
		return Request{}, fmt.Errorf(manual.Commands("%.100q is not a request to restore: use kubectl quorate restore-database"), text)
	}
	if change := Change(match[2]); change == Upgrade || change == Rollback {
		return Request{ID: match[1], Change: change}, nil
	}
	at, err := ParseTarget(match[2])
	return Request{ID: match[1], Time: at, OtherDatabase: match[3] != ""}, err
}

// ParseTarget reads Latest, or a time with a zone in RFC 3339 or as PostgreSQL prints it.
func ParseTarget(text string) (time.Time, error) {
	if text == Latest {
		return time.Time{}, nil
	}
	for _, layout := range []string{time.RFC3339, time.DateTime + "Z07:00", time.DateTime + "Z07", time.DateTime + " UTC"} {
		at, err := time.Parse(layout, text)
		plausible := at.UTC().Year() >= 2000 && at.UTC().Year() <= 9999
		if err == nil && plausible {
			return at.UTC(), nil
		}
	}
	return time.Time{}, fmt.Errorf("%.60q is not a time with a time zone: write it as 2026-05-01T12:00:00Z or \"2026-05-01 14:00:00+02\", or write %s", text, Latest)
}

// Target returns the time, or Latest.
func (r Request) Target() string {
	if r.Time.IsZero() {
		return Latest
	}
	return r.Time.Format(time.RFC3339Nano)
}

func (r Request) String() string {
	text := r.ID + "/" + cmp.Or(string(r.Change), r.Target())
	if r.OtherDatabase {
		text += otherDatabase
	}
	return text
}

// Version returns what a forced promotion must name to apply a prepared restore.
func Version(recordVersion, id string) string { return recordVersion + "-restore-" + id }
