package systemd

import (
	"context"
	"slices"
	"strings"
)

// partsOf reads Unit.Parts. Both directions must hold: fail2ban.service is PartOf nftables.service, which does not
// start it, and many units start services that other units need too.
func partsOf(p map[string]any) []string {
	if read[string](p, "Type") != "oneshot" {
		return nil
	}

	var parts []string
	for _, dependency := range []string{"Wants", "Requires", "BindsTo", "Upholds"} {
		for _, name := range read[[]string](p, dependency) {
			if strings.HasSuffix(name, ".service") && slices.Contains(read[[]string](p, "ConsistsOf"), name) {
				parts = append(parts, name)
			}
		}
	}
	slices.Sort(parts)
	return slices.Compact(parts)
}

// AllParts describes the unit's Parts, and their parts in turn. describe is usually Manager.Unit.
func (u *Unit) AllParts(ctx context.Context, describe func(context.Context, string) (*Unit, error)) ([]*Unit, error) {
	found := []*Unit{u}
	for i := 0; i < len(found); i++ {
		for _, name := range found[i].Parts {
			if slices.ContainsFunc(found, func(known *Unit) bool { return known.Name == name }) {
				continue
			}
			part, err := describe(ctx, name)
			if err != nil {
				return nil, err
			}
			found = append(found, part)
		}
	}
	return found[1:], nil
}
