package timeline

import (
	"fmt"
	"strings"
	"testing"
)

// promoted returns the history that a promotion of parent writes.
func promoted(t *testing.T, parent History, to uint32, at LSN, mark string) History {
	t.Helper()
	text := parent.Text + fmt.Sprintf("\n%d\t%s\tno recovery target specified\n", parent.Timeline, at)
	if mark != "" {
		text += MarkLine(mark)
	}
	h, err := Parse(to, text)
	if err != nil || h.Mark() != mark {
		t.Fatalf("mark %q, error %v", h.Mark(), err)
	}
	return h
}

func TestCompare(t *testing.T) {
	first := History{Timeline: 1}
	base := promoted(t, first, 2, 100, "A")
	third, unmarked := promoted(t, base, 3, 200, "B"), promoted(t, base, 3, 200, "")
	for _, c := range []struct {
		name         string
		own, primary History
		want         Relation
		fork         LSN
	}{
		{"same promotion", third, third, Same, 0},
		{"parent", base, third, Ancestor, 200},
		{"grandparent", first, third, Ancestor, 100},
		{"child", third, base, Descendant, 200},
		{"sibling", third, promoted(t, base, 4, 250, "C"), Forked, 200},
		{"same number", third, promoted(t, base, 3, 250, "C"), Ambiguous, 200},
		{"same number and position", third, promoted(t, base, 3, 200, "C"), Ambiguous, 200},
		{"same number further up", third, promoted(t, promoted(t, base, 3, 200, "C"), 4, 300, "D"), Ambiguous, 200},
		{"two unfinished promotions look alike", unmarked, promoted(t, unmarked, 4, 300, "D"), Ambiguous, 200},
		{"an unfinished promotion before a shared one", promoted(t, unmarked, 4, 300, "D"), promoted(t, unmarked, 4, 300, "D"), Same, 0},
	} {
		if got, fork := Compare(c.own, c.primary); got != c.want || fork != c.fork {
			t.Errorf("%s: got %d at %d, want %d at %d", c.name, got, fork, c.want, c.fork)
		}
	}
	if got := third.FileAfter(third.Promotions[0]); got != base.Text {
		t.Errorf("the parent's file is %q, want %q", got, base.Text)
	}
}

func TestInvalidHistories(t *testing.T) {
	for _, text := range []string{"", "1\n", "x 0/1\n", "1 nowhere\n", "3 0/1\n", "2 0/1\n1 0/2\n"} {
		if _, err := Parse(3, text); err == nil {
			t.Errorf("accepted %q", text)
		}
	}
}

func TestSegments(t *testing.T) {
	name := SegmentName(3, 0x1_5A000028, 16<<20)
	if start, ok := SegmentStart(name, 16<<20); name != "00000003000000010000005A" || start != 0x1_5A000000 || !ok {
		t.Errorf("%s starts at %s", name, start)
	}
	if _, ok := SegmentStart(name+".partial", 16<<20); ok {
		t.Error("accepted a partial segment")
	}
}

func FuzzParse(f *testing.F) {
	f.Add(uint32(4), "1\t0/3000000\tno recovery target specified\n"+MarkLine("A")+"\n2\t1/f0\tx\n")
	f.Fuzz(func(t *testing.T, timeline uint32, text string) {
		h, err := Parse(timeline, text)
		if err != nil {
			return
		}
		for i, p := range h.Promotions {
			ancestor, err := Parse(p.To, h.FileAfter(p))
			if err != nil || len(ancestor.Promotions) != i+1 || ancestor.Mark() != p.Mark || !strings.HasPrefix(text, ancestor.Text) {
				t.Fatalf("ancestor %d: %+v, %v", i, ancestor, err)
			}
			if at, err := ParseLSN(p.At.String()); err != nil || at != p.At {
				t.Fatalf("%s reads as %s, %v", p.At, at, err)
			}
		}
		if relation, _ := Compare(h, h); h.Mark() != "" && relation != Same {
			t.Fatalf("relation to itself: %d", relation)
		}
	})
}
