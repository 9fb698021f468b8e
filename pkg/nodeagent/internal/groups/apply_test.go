package groups

import (
	"testing"

	"github.com/quorate/quorate/pkg/kube"
)

func TestAppliedEditIsAnnounced(t *testing.T) {
	g, r := shop()
	b := newBench(t, g, r)
	b.rec.loop.begun = 3
	var announced []string
	b.rec.cfg.OnEditApplied = func(key kube.Key) {
		if applied, _ := b.rec.Applied(g.Identity()); applied.Generations[r.Identity()] == r.Generation {
			announced = append(announced, key.Name)
		}
	}
	b.groups()
	r.Generation++
	r.Status.Conditions[0].ObservedGeneration = r.Generation
	b.update(r)
	b.groups()
	b.groups()
	b.want(announced, r.Name)
}
