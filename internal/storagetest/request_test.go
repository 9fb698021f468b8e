package storagetest

import "testing"

func TestParse(t *testing.T) {
	const valid = `{"id":7,"sequence":2,"device":"/dev/sdb","step":"Reserve"}`
	if got, err := Parse(valid); err != nil || got != (Request{ID: 7, Sequence: 2, Device: "/dev/sdb", Step: Reserve}) || got.String() != valid {
		t.Errorf("Parse() = %+v, %v", got, err)
	}
	for _, r := range []Request{
		{ID: MaxID + 1, Sequence: 1, Device: "/dev/sdb", Step: Inspect},
		{ID: 1, Sequence: 0, Device: "/dev/sdb", Step: Inspect},
		{ID: 1, Sequence: 1, Device: "sdb", Step: Inspect},
		{ID: 1, Sequence: 1, Device: "/dev/../sdb", Step: Inspect},
		{ID: 1, Sequence: 1, Device: "/dev/sdb", Step: "Format"},
	} {
		if _, err := Parse(r.String()); err == nil {
			t.Errorf("%s is accepted", r)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`{"id":7,"sequence":2,"device":"/dev/sdb","step":"Reserve"}`)
	f.Add(`null`)
	f.Fuzz(func(t *testing.T, text string) {
		r, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(r.String()); err != nil || again != r {
			t.Errorf("%+v is read back as %+v, %v", r, again, err)
		}
	})
}
