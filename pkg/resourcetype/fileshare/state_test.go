package fileshare

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

func TestFrozenState(t *testing.T) {
	s := &share{dir: t.TempDir()}
	frozen.File(t, "run/share-state.json", s.statePath(), s.save, s.load)
}

// TestNamesDoNotDependOnTheOrderOfStarts: otherwise a name could lead to another directory after a failover.
func TestNamesDoNotDependOnTheOrderOfStarts(t *testing.T) {
	with := func(name string, subdirectories ...directory) member {
		return member{
			Resource: resourcetype.Identity{UID: name, Name: name}, Spec: v1alpha1.FileShare{ShareName: name, Path: "/" + name}, Subdirectories: subdirectories,
		}
	}
	members := []member{with("a", directory{Name: "x", Born: 2}, directory{Name: "B", Born: 1}), with("b", directory{Name: "X", Born: 1})}
	for range 2 {
		shares, skipped := resolve(members, backend.Traits{Key: strings.ToLower})
		var paths []string
		for _, s := range shares {
			for _, e := range s.Exports {
				paths = append(paths, e.Path)
			}
		}
		if slices.Sort(paths); !slices.Equal(paths, []string{"/a", "/b", "/b/X"}) || len(skipped["a"]) != 2 {
			t.Errorf("got %v, and skipped %v", paths, skipped)
		}
		slices.Reverse(members)
	}
}

func TestNewestSubdirectoriesExceedTheLimit(t *testing.T) {
	m := member{Subdirectories: []directory{{Name: "new", Born: 2}, {Name: "old", Born: 1}}}
	shares, skipped := resolve([]member{m}, backend.Traits{MaxSubdirectories: 1})
	if exports := shares[0].Exports; len(exports) != 2 || exports[1].Name != "old" || len(skipped[""]) != 1 {
		t.Errorf("got %v, and skipped %v", exports, skipped)
	}
}

func TestClientsCannotGrowTheStateWithoutBound(t *testing.T) {
	refused, usable := []directory{{Refused: "why"}}, []directory{{Name: "usable"}}
	kept := bounded(slices.Concat(slices.Repeat(refused, 3*maxSubdirectories), slices.Repeat(usable, 3*maxSubdirectories)))
	if len(kept) != 4*maxSubdirectories || slices.Index(kept, usable[0]) != 2*maxSubdirectories {
		t.Errorf("%d directories are kept, the usable ones from %d on", len(kept), slices.Index(kept, usable[0]))
	}
}
