package problem

import (
	"strings"
	"testing"
)

func TestAdviceAgreesWithTheNumberOfHosts(t *testing.T) {
	for nodes, want := range map[string]string{"a": "that a stays off", "a,b": "that a and b stay off", "a,b,c": "back a, b and c, which"} {
		if got := GiveUp(strings.Split(nodes, ",")); !strings.Contains(got, want) || !strings.HasSuffix(got, "--gone "+nodes) {
			t.Errorf("%s: got %q", nodes, got)
		}
	}
}
