package progress

import (
	"fmt"
	"testing"
)

func TestCheck(t *testing.T) {
	same := Tie{"the group", "1", "1"}
	for _, c := range []struct {
		tie  Tie
		want string
	}{
		{Tie{"the disk", "a", "a"}, "<nil>"},
		{Tie{"the disk", "", "b"}, "<nil>"},
		{Tie{"the disk", "a", "b"}, "the disk was a, and is now b"},
		{Tie{"the disk", "a", ""}, "the disk was a, and is now unknown"},
		{Unused("web", false), "<nil>"},
		{Unused("web", true), "web was not in use, and is now in use or has been"},
	} {
		if got := fmt.Sprint(Check(same, c.tie)); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.tie, got, c.want)
		}
	}
}
