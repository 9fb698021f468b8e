package flags

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

const page = "../../docs/reference/flags.md"

var (
	helpLine    = regexp.MustCompile(`(?m)^ +(?:-\w, )?(--[\w-]+)(?:\[=true\|false\])? (.*)$`)
	helpDefault = regexp.MustCompile(`\(default "?([^ "]+)"?\)$`)
	pageRow     = regexp.MustCompile("(?m)^\\| `(--[\\w-]+)` \\|([^|]*)\\|")
)

// between returns the part of text from start to the next end.
func between(t *testing.T, text, start, end string) string {
	t.Helper()
	_, rest, found := strings.Cut(text, start)
	if !found {
		t.Fatalf("%q is missing in:\n%s", start, text)
	}
	part, _, _ := strings.Cut(rest, end)
	return part
}

func help(t *testing.T, command string) string {
	t.Helper()
	need.Test(t, need.Binaries)
	words := strings.Fields(command)
	cmd := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("QUORATE_BIN"), words[0]), append(words[1:], "--help")...)
	cmd.Env = []string{} // some defaults come from the environment
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s --help: %v: run make build", command, err)
	}
	return string(out)
}

// TestEveryFlagIsDocumented fails when the page omits a flag, lists one that does not exist, or gives a wrong default.
func TestEveryFlagIsDocumented(t *testing.T) {
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	commands := []string{"quorate-agent run", "quorate-manager"}
	for line := range strings.Lines(between(t, help(t, "quorate-manager"), "Available Commands:\n", "\n\n")) {
		if name := strings.Fields(line)[0]; name != "help" && name != "completion" {
			commands = append(commands, "quorate-manager "+name)
		}
	}
	for _, command := range commands {
		documented := map[string]string{}
		for _, row := range pageRow.FindAllStringSubmatch(between(t, string(text), "\n## "+command+"\n", "\n## "), -1) {
			documented[row[1]] = strings.Trim(row[2], " `")
		}
		for _, line := range helpLine.FindAllStringSubmatch(between(t, help(t, command), "\nFlags:\n", "\n\n"), -1) {
			flag := line[1]
			got, found := documented[flag]
			delete(documented, flag)
			switch want := helpDefault.FindStringSubmatch(line[2]); {
			case flag == "--help" || flag == "--version":
			case !found:
				t.Errorf("%s does not list %s %s", page, command, flag)
			case want != nil && got != want[1] && got != "depends on the host":
				t.Errorf("%s gives %q as the default of %s %s, want %q", page, got, command, flag, want[1])
			}
		}
		for flag := range documented {
			t.Errorf("%s lists %s %s, which does not exist", page, command, flag)
		}
	}
}
