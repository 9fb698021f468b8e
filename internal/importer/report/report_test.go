package report

import (
	"strings"
	"testing"
)

func TestTextStaysInItsCell(t *testing.T) {
	const text = "a\nb\tc\x1b"
	r := Report{Entries: []Entry{{Severity: Todo, ID: text, File: text, What: text, Do: text}}}
	var out strings.Builder
	if err := r.Write(&out); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(out.String(), `a; b c\u001b`); got != 4 {
		t.Errorf("%d of 4 fields are escaped in\n%s", got, &out)
	}
}
