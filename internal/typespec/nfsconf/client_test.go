package nfsconf

import (
	"strings"
	"testing"
)

func TestParseClient(t *testing.T) {
	for text, want := range map[string]string{
		"192.0.2.7": "192.0.2.7/32", "192.0.2.7/24": "192.0.2.0/24", "::ffff:192.0.2.7": "192.0.2.7/32", "2001:db8::1/128": "2001:db8::1/128",
		"App.example.com": "app.example.com", "192.0.2.256": "", "192.0.2": "", "*.example.com": "", "@group": "", "fe80::1%eth0": "",
		"2001:db8::/112": "", "a b": "", "a\n": "", "..": "",
	} {
		c, err := ParseClient(text)
		got := c.Host
		if c.Network.IsValid() {
			got = c.Network.String()
		}
		if got != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q and error %v, want %q", text, got, err, want)
		}
	}
}

// FuzzParseClient: a host name becomes a file name.
func FuzzParseClient(f *testing.F) {
	f.Add("app.example.com.")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := ParseClient(text)
		if err == nil && (c.Network.IsValid() == (c.Host != "") || strings.ContainsAny(c.Host, "/\x00\n") || strings.HasPrefix(c.Host, ".")) {
			t.Errorf("%q: got %+v", text, c)
		}
	})
}
