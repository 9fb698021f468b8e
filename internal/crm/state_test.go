package crm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func booted(node, boot string, now time.Time) *State {
	s := &State{}
	s.SetMember(node, Member{Boot: boot, Role: Unpromoted}, now)
	return s
}

func value(s *State, k Key) string {
	if a, found := s.Get(k); found {
		return a.Value
	}
	return "unset"
}

func TestLaterWriteWinsAlthoughItsClockIsBehind(t *testing.T) {
	early, late := time.Unix(10, 0), time.Unix(1000, 0)
	a, b, k := booted("a", "1", late), booted("b", "1", early), Key{Scope: Property, Name: "primary"}
	must(t, a.Write(Attribute{Key: k, Value: "a", Writer: "a"}, late))
	stale := a.Clone()
	b.Merge("b", a)
	must(t, b.Write(Attribute{Key: k, Value: "b", Writer: "b"}, early))
	if a.Merge("a", b); value(a, k) != "b" {
		t.Errorf("the property is %s", value(a, k))
	}
	must(t, a.Write(Attribute{Key: k, Deleted: true, Writer: "a"}, early))
	if a.Merge("a", stale); value(a, k) != "unset" {
		t.Errorf("the deleted property came back as %s", value(a, k))
	}
}

func TestRebootEndsOnlyTransientAttributes(t *testing.T) {
	before, after := time.Unix(1000, 0), time.Unix(10, 0) // the clock goes back, too
	store, clone := Store(t.TempDir()), &Clone{StateDir: t.TempDir()}
	old, err := store.Update(t.Context(), clone, func(s *State) error {
		s.SetMember("a", Member{Boot: "1"}, before)
		s.RecordPromotion("a", before)
		must(t, s.Write(Attribute{Key: Key{Permanent, "a", ScoreName("db")}, Value: "5", Writer: "a"}, before))
		return s.Write(Attribute{Key: Key{Transient, "a", ScoreName("db")}, Value: "INFINITY", Writer: "a"}, before)
	})
	must(t, err)
	must(t, store.Persist(t.Context(), clone))
	b := booted("b", "1", before)
	if b.Merge("b", old); b.Score("db", "a") != Infinity {
		t.Fatalf("the transient score does not override the permanent one: %+v", b)
	}

	a, err := Store(t.TempDir()).State(clone)
	must(t, err)
	if a.Score("db", "a") != 5 || a.Promotion.Node != "a" {
		t.Fatalf("after the reboot: %+v", a)
	}
	a.SetMember("a", Member{Boot: "2", Role: Stopped}, after)
	a.Merge("a", b)
	b.Merge("b", a)
	if !a.Equal(b) || b.Score("db", "a") != 5 || b.Members["a"].Role != Stopped {
		t.Errorf("a has %+v, and b has %+v", a, b)
	}
}

func TestLimits(t *testing.T) {
	s, now := &State{}, time.Unix(1, 0)
	for _, bad := range []Attribute{{}, {Key: Key{Name: "\xff"}}, {Key: Key{Name: "x"}, Value: strings.Repeat("v", maxValue+1)}} {
		if s.Write(bad, now) == nil {
			t.Errorf("accepted %.40q=%.40q", bad.Name, bad.Value)
		}
	}
	node := strings.Repeat("n", 63)
	for n := 0; ; n++ {
		a := Attribute{Key: Key{Permanent, node, fmt.Sprint(n)}, Value: strings.Repeat("\x01", maxBytes/maxAttributes), Writer: node}
		if s.Write(a, now) != nil {
			must(t, s.Write(Attribute{Key: s.Attributes[0].Key, Deleted: true}, now))
			break
		}
	}
	if raw, _ := fileformat.Marshal(format, s); len(s.Attributes) < 100 || len(raw) > 1<<20 {
		t.Errorf("%d attributes take %d bytes", len(s.Attributes), len(raw))
	}
}

func TestParseScore(t *testing.T) {
	for text, want := range map[string]int32{
		"1001": 1001, "-1000": -1000, "+7": 7, "": 0, "high": 0, "INFINITY": Infinity, "+INFINITY": Infinity, "-INFINITY": -Infinity, "99999999999": Infinity,
	} {
		if got := ParseScore(text); got != want {
			t.Errorf("ParseScore(%q) = %d, want %d", text, got, want)
		}
	}
}

// FuzzMerge plays writes, reboots and merges on three nodes with arbitrary clocks. The copies must then converge.
func FuzzMerge(f *testing.F) {
	f.Add([]byte{0, 0, 9, 1, 1, 3, 4, 1, 0, 3, 0, 1, 2, 5, 2, 4, 2, 7})
	f.Add([]byte("the quick brown fox jumps over the lazy dog, and then over the other dog"))
	f.Fuzz(func(t *testing.T, script []byte) {
		nodes, copies, boots := []string{"a", "b", "c"}, map[string]*State{}, map[string]string{}
		for _, node := range nodes {
			copies[node], boots[node] = booted(node, "first", time.Unix(0, 0)), "first"
		}
		for n := 0; n+2 < len(script); n += 3 {
			self, other, now := nodes[script[n+1]%3], nodes[script[n+1]/3%3], time.UnixMicro(int64(script[n+2]))
			s := copies[self]
			switch op := script[n] % 6; op {
			case 0, 1, 2:
				a := Attribute{Key: Key{[]Scope{Transient, Permanent}[op%2], other, "x"}, Value: fmt.Sprint(n), Deleted: op == 2, Writer: self}
				must(t, s.Write(a, now))
				if got, found := s.Get(a.Key); found == a.Deleted || found && got.Value != a.Value {
					t.Fatalf("%s wrote %+v and reads %+v", self, a, got)
				}
			case 3:
				copies[self], boots[self] = s.durable(), fmt.Sprint(n)
				copies[self].SetMember(self, Member{Boot: boots[self]}, now)
			case 4:
				s.Merge(self, copies[other].Clone())
			default:
				s.RecordPromotion(self, now)
			}
		}
		for range 3 {
			for n := range 9 {
				copies[nodes[n%3]].Merge(nodes[n%3], copies[nodes[n/3]].Clone())
			}
		}
		for _, node := range nodes {
			if s := copies[node]; !s.Equal(copies["a"]) || s.Members[node].Boot != boots[node] || slices.ContainsFunc(s.Attributes, s.expired) {
				t.Fatalf("%s has %+v, and a has %+v", node, s, copies["a"])
			}
		}
	})
}

func TestTransitionEnvironment(t *testing.T) {
	c := &Clone{Resource: "db", Self: "b", Nodes: []Node{{Name: "a"}, {Name: "b", ID: 7}, {Name: "c"}, {Name: "d"}}}
	transition := Transition{Promoted: []string{"a"}, Unpromoted: []string{"c", "b"}, Demote: []string{"a"}, Promote: []string{"b"}}
	env := append(c.Environment(), transition.Environment(c)...)
	for _, want := range []string{
		"clone=1", "clone_max=4", "master_max=1", "promoted_max=1", "promotable=true", "on_node=b", "on_node_uuid=7",
		"notify_active_uname=a b c", "notify_active_resource=db:0 db:1 db:2", "notify_inactive_resource=db:3", "notify_stop_uname= ",
		"notify_master_uname=a", "notify_promoted_uname=a", "notify_slave_uname=b c", "notify_unpromoted_resource=db:1 db:2",
		"notify_demote_uname=a", "notify_promote_resource=db:1",
	} {
		if !slices.Contains(env, "OCF_RESKEY_CRM_meta_"+want) {
			t.Errorf("%q is missing from %q", want, env)
		}
	}
}

func TestFrozenFiles(t *testing.T) {
	frozenFile[State](t, "state/ocf-attributes.json")
	frozenFile[Clone](t, "run/ocf-clone.json")
}

func frozenFile[T any](t *testing.T, name string) {
	t.Helper()
	path := Store(t.TempDir()).path("file")
	frozen.File(t, name, path, func(v *T) error { return write(path, v, false) }, func() (*T, error) { return read[T](path) })
}
