package lifecycle

import "testing"

func TestUnfencedHostBlocks(t *testing.T) {
	host := UnfencedHost{Suspects: []string{"batch"}, Exempt: map[string]string{"web": "nginx", "twin": "batch"}}
	for _, c := range []struct {
		uid, fingerprint string
		blocked          bool
	}{
		{"web", "nginx", false},
		{"web", "apache", false},
		{"web", "batch", true},
		{"twin", "batch", false},
		{"new", "anything", true},
	} {
		if got := host.Blocks(c.uid, c.fingerprint); got != c.blocked {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
