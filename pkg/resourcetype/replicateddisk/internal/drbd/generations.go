package drbd

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// justCreated is the current generation of metadata that was never promoted or synchronised.
const justCreated = 4

// Generations are DRBD's generation identifiers of one copy. A primary starts a new generation before it writes without its peer.
type Generations struct {
	Current uint64 `json:"current"`
	// Bitmap is the generation since which changed blocks are tracked, or 0.
	Bitmap  uint64    `json:"bitmap"`
	History [2]uint64 `json:"history"`
}

// ParseGenerations reads the output of drbdsetup get-gi.
func ParseGenerations(text string) (Generations, error) {
	var g Generations
	fields := strings.Split(strings.TrimSpace(text), ":")
	for i, id := range []*uint64{&g.Current, &g.Bitmap, &g.History[0], &g.History[1]} {
		if i >= len(fields) {
			return Generations{}, fmt.Errorf("too few generation identifiers in %.120q", text)
		}
		value, err := strconv.ParseUint(fields[i], 16, 64)
		if err != nil {
			return Generations{}, fmt.Errorf("cannot parse the generation identifiers %.120q", text)
		}
		*id = value &^ 1 // the lowest bit is the role
	}
	return g, nil
}

// Fresh reports whether the copy was never promoted or synchronised.
func (g Generations) Fresh() bool { return g.Current == justCreated }

func (g Generations) has(id uint64) bool {
	return id > justCreated && slices.Contains([]uint64{g.Current, g.Bitmap, g.History[0], g.History[1]}, id)
}

// Relation says how a copy relates to the primary's.
type Relation int

// Relations.
const (
	// Unrelated copies have no generation in common.
	Unrelated Relation = iota
	// Behind is in one of the primary's generations.
	Behind
	// Forked has written alone since the same generation as the primary, so the two bitmaps cover all differences.
	Forked
	// Diverged has written alone, and only a full copy removes the differences.
	Diverged
)

// RelationTo compares a copy with the primary's, as drbd_uuid_compare does in the kernel.
func (g Generations) RelationTo(primary Generations) Relation {
	switch {
	case g.Fresh(), primary.has(g.Current):
		return Behind
	case g.Bitmap > justCreated && g.Bitmap == primary.Bitmap:
		return Forked
	case primary.has(g.Bitmap), primary.has(g.History[0]), primary.has(g.History[1]):
		return Diverged
	}
	return Unrelated
}
