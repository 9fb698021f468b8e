package standalone

import (
	"os"
	"regexp"
	"strings"

	"github.com/quorate/quorate/test/internal/e2etest"
)

// typeSection types the transcripts in one section of a how-to, and requires the output that they show.
// A prompt names the host. Three dots stand for any text, or in a command for the join line that was printed last.
func typeSection(c *e2etest.Test, page, heading string) {
	c.Helper()
	text, err := os.ReadFile("../../../docs/how-to/" + page)
	c.Must(err)
	_, section, _ := strings.Cut(string(text), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section = strings.ReplaceAll(section, "192.0.2.", "10.77.2.")
	blocks := regexp.MustCompile("(?s)```console\n(.*?)\n```").FindAllStringSubmatch(section, -1)
	if len(blocks) == 0 {
		c.Fatalf("%s has no transcript under %q", page, heading)
	}
	var output string
	for _, block := range blocks {
		for line := range strings.SplitSeq(block[1], "\n") {
			if host, command, typed := strings.Cut(line, "# "); typed {
				if command == "quorate join ..." {
					command = joinLineIn(output)
				}
				output = c.Host(host).Run("exec 2>&1; " + command)
				c.Logf("%s\n%s", line, output)
				continue
			}
			want := strings.ReplaceAll(regexp.QuoteMeta(line), `\.\.\.`, ".*")
			if !regexp.MustCompile("(?m)^" + want + "$").MatchString(output) {
				c.Errorf("%s shows %q, but the output is\n%s", page, line, output)
			}
		}
	}
}
