package frozen

import (
	"encoding/json"
	"slices"
	"testing"
)

type released struct {
	Epoch int `json:"epoch,omitempty"`
	View  int `json:"view"`
}

// wantLost reads a sample of released into a T and writes it again.
func wantLost[T any](t *testing.T, reading, writing []string) {
	t.Helper()
	raw, err := json.Marshal(Filled[released]())
	must(t, err)
	var v T
	must(t, json.Unmarshal(raw, &v))
	again, err := json.Marshal(v)
	must(t, err)
	if got := missing(values(Filled[released]()), values(v)); !slices.Equal(got, reading) {
		t.Errorf("reading a %T loses %q, want %q", v, got, reading)
	}
	if got := missing(content(t, raw), content(t, again)); !slices.Equal(got, writing) {
		t.Errorf("writing a %T loses %q, want %q", v, got, writing)
	}
}

func TestChangesAreDetected(t *testing.T) {
	type extended struct {
		released
		Added int `json:"added"`
	}
	type renamed struct {
		Epoch int `json:"term"`
		View  int `json:"view"`
	}
	type swapped struct {
		Epoch int `json:"view"`
		View  int `json:"epoch"`
	}
	wantLost[extended](t, nil, nil)
	wantLost[renamed](t, []string{".Epoch = 2"}, []string{".epoch = 2"})
	wantLost[swapped](t, []string{".Epoch = 2", ".View = 3"}, nil)
}
