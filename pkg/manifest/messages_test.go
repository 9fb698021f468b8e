package manifest

import (
	"fmt"
	"strings"
	"testing"
)

func TestWrongFormatExplainsTheField(t *testing.T) {
	const head = "apiVersion: quorate.io/v1alpha1\nkind: Resource\nmetadata: {name: a}\nspec:\n  group: g\n  "
	for spec, want := range map[string]string{
		`networkName: {dns: {server: "dns://ns1"}}`:                       "with an optional port (default 53): 192.0.2.1, [2001:db8::1]:5353, ns1.example.org",
		`fileShare: {smb: {netBIOS: {winsServers: [wins1.example.org]}}}`: "15 bytes; winsServers are the IPv4 addresses",
	} {
		_, problems := read(t, head+spec+"\n", Options{})
		if !strings.Contains(fmt.Sprint(problems), want) {
			t.Errorf("%s: got %v, want %q", spec, problems, want)
		}
	}
}
