package releasetest

import (
	"strings"
	"testing"
)

func TestHelpFitsOneScreen(t *testing.T) {
	help := newCheckout(t).run(`cd "$SOURCE"; make help`, "Start here\n  demo ", "  help-all ")
	lines := strings.Split(help, "\n")
	if len(lines) > 23 {
		t.Errorf("make help has %d lines: with the prompt, that is more than 24", len(lines))
	}
	for _, line := range lines {
		if len(line) > 80 {
			t.Errorf("this line is wider than 80 columns: %s", line)
		}
	}
}
