package replica

import "github.com/quorate/quorate/api/v1alpha1"

// KeepEpochs raises each group's epoch floor to the highest epoch that an earlier copy knew, if c is behind it. A lagging API cache
// can be older than a journal that has just been replayed, and a later session must not use that journal's epochs again (J4).
func (c *Copy) KeepEpochs(earlier *Copy) {
	if earlier == nil {
		return
	}
	highest := func(g *v1alpha1.ResourceGroup) int64 { return max(EpochOf(g), g.Status.EpochFloor) }
	known := make(map[string]int64, len(earlier.Groups))
	for _, g := range earlier.Groups {
		known[g.Identity()] = highest(g)
	}
	for i, g := range c.Groups {
		if epoch := known[g.Identity()]; epoch > highest(g) {
			raised := *g
			raised.Status.EpochFloor = epoch
			c.Groups[i] = &raised
		}
	}
}
