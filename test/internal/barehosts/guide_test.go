package barehosts

import (
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/tutorial"
)

func TestReadmeShowsTheGuidesCommands(t *testing.T) {
	guide, err := NewGuide("../../..", nil, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	got := slices.DeleteFunc(tutorial.Steps(string(readme)), func(s tutorial.Step) bool { return s.Section != "Two servers, eight commands" })
	same := func(a, b tutorial.Step) bool {
		return slices.Equal(strings.Fields(a.Command), strings.Fields(b.Command))
	}
	if want := guide.Remaining[:8]; !slices.EqualFunc(got, want, same) {
		t.Errorf("the README has %v, want %v", got, want)
	}
}
