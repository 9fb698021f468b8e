// Package progress decides whether the record of an interrupted command still applies.
//
// A record can be months old when a command reads it, and an operator may have finished, undone or replaced the work
// since. So a record names what it describes, and a command compares that with the present before it acts on the record.
package progress

import "fmt"

// Tie binds a record to one thing that it describes, such as an object, a disk or a database.
type Tie struct {
	// Subject names the thing in an error, as in "the disk".
	Subject string
	// Recorded identifies the thing in the record. It is empty in a record of a release that did not store it.
	Recorded string
	// Present identifies the thing now. It is empty if that is unknown.
	Present string
}

// Check returns nil if the record applies. An unknown present does not confirm a record.
func Check(ties ...Tie) error {
	for _, t := range ties {
		switch {
		case t.Recorded == "", t.Recorded == t.Present:
		case t.Present == "":
			return fmt.Errorf("%s was %s, and is now unknown", t.Subject, t.Recorded)
		default:
			return fmt.Errorf("%s was %s, and is now %s", t.Subject, t.Recorded, t.Present)
		}
	}
	return nil
}

// Unused ties a record to something that must not have been put to use since, because it would then have newer data.
func Unused(subject string, used bool) Tie {
	t := Tie{Subject: subject, Recorded: "not in use", Present: "not in use"}
	if used {
		t.Present = "in use or has been"
	}
	return t
}
