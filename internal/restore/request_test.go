package restore

import (
	"testing"
	"time"
)

func TestTargets(t *testing.T) {
	want := time.Date(2026, 5, 1, 12, 0, 0, 250e6, time.UTC)
	for _, text := range []string{"2026-05-01T12:00:00.25Z", "2026-05-01 14:00:00.25+02", "2026-05-01 17:30:00.25+05:30", "2026-05-01 12:00:00.25 UTC"} {
		if got, err := ParseTarget(text); err != nil || !got.Equal(want) {
			t.Errorf("%s: %s, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "yesterday", "2026-05-01 12:00:00", "2026-05-01 12:00:00 CEST", "0001-01-01T00:00:00Z"} {
		if got, err := ParseTarget(text); err == nil {
			t.Errorf("%q was read as %s", text, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("AB12/latest")
	f.Add("AB12/upgrade")
	f.Add("AB12/2026-05-01T12:00:00.25+02:00/other-database")
	f.Fuzz(func(t *testing.T, text string) {
		request, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(request.String()); err != nil || again != request {
			t.Errorf("%+v became %+v, %v", request, again, err)
		}
	})
}
