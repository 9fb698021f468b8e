package alerts

import (
	"io"
	"strings"
	"testing"
)

// These are refused before the command connects.
func TestMistakes(t *testing.T) {
	for args, want := range map[string]string{
		"lst":                                    "unknown command",
		"add|a":                                  "exactly one of",
		"add|A|--program|/bin/true":              "lower-case",
		"add|a|--program|/usr/bin/logger -t q":   "--arg",
		"add|a|--program|/usr/bin/logger|--arg|": "single quotes",
		"add|a|--program|/bin/true|--smtp|m:25":  "does not apply",
		"add|a|--webhook|chat":                   "https://HOST/PATH",
		"add|a|--mail|a@b|--smtp|m":              "HOST:PORT",
		"add|a|--mail|a@b|--smtp|m:25|--login|a": "--password-file",
		`add|a|--webhook|http://127.0.0.1/|--template|{"text":""}`: "single quotes",
		"add|a|--webhook|https://127.0.0.1/|--ca-file|/dev/zero":   "16384 bytes",
		"add|a|--webhook|http://127.0.0.1/hook ":                   "a space",
		"add|a|--webhook|http://127.0.0.1/api/v2/alerts/":          "further slash",
		"add|a|--heartbeat|http://127.0.0.1/|--interval|1s":        "5s to 24h",
	} {
		c := Command(nil)
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		c.SetArgs(strings.Split(args, "|"))
		if err := c.Execute(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}
