package machineguest

import (
	"fmt"
	"strings"
	"testing"
)

// serial formats reports such as "B 1 0, W 1 1" as the guest does.
func serial(reports string) string {
	var text strings.Builder
	for report := range strings.SplitSeq(reports, ", ") {
		words := strings.Fields(report)
		fmt.Fprintf(&text, "%s %08s %08s\n", words[0], words[1], words[2])
	}
	return text.String()
}

func TestCheck(t *testing.T) {
	for reports, want := range map[string]string{
		"B 1 0, T 1 0, W 1 1, B 2 1, W 2 2": "",
		"B 2 B, W 2 C, B 1 0, W 1 A":        "", // the last write was not reported
		"B 1 0, W 1 1, W 1 2, B 2 1":        "boot 1 wrote 2, but boot 2 found 1",
		"B 1 0, W 1 1, W 1 1":               "two copies",
		"B 1 0, B 1 5":                      "counted boot 1 was lost",
		"B 1 0, M 1 0":                      "differs",
		"B 1 0, E 1 0":                      "I/O error",
	} {
		_, err := Check(ParseReports(serial(reports)))
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", reports, err, want)
		}
	}
}

func TestTornLinesAreSkipped(t *testing.T) {
	summary, err := Check(ParseReports("W 00000001 0000" + serial("B 2 9, W 2 A") + "W 000"))
	if err != nil || summary != (Summary{Boots: 1, Writes: 1}) {
		t.Errorf("got %+v, %v", summary, err)
	}
}
