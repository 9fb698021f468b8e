package validation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// numberedGroups returns the groups 0, 1 and so on, with their dependencies.
func numberedGroups(count int, providers func(int) []int) *scope {
	o := &snapshot.Objects{}
	for i := range count {
		g := &v1alpha1.ResourceGroup{}
		g.Name = strconv.Itoa(i)
		for _, p := range providers(i) {
			g.Spec.DependsOn = append(g.Spec.DependsOn, v1alpha1.GroupReference{Name: strconv.Itoa(p)})
		}
		o.Groups = append(o.Groups, g)
	}
	return newScope(o)
}

func TestGraphFindsTheCyclesOfAPlainSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		s := numberedGroups(8, func(int) []int { return random.Perm(9)[:random.IntN(3)] })
		graph := s.graphOf(s.providersOf)
		for key := range s.groups {
			if got, want := graph.cycle(key), findCycle(key, s.providersOf); !slices.Equal(got, want) {
				t.Fatalf("the cycle of %s is %v, want %v", key, got, want)
			}
		}
	}
}

func TestLongChainsAndCyclesNeedLinearWork(t *testing.T) {
	const count = 1000
	chain, calls := numberedGroups(count, func(i int) []int { return []int{i + 1} }), 0
	graph := chain.graphOf(func(key model.GroupKey) []model.GroupKey { calls++; return chain.providersOf(key) })
	for key := range chain.groups {
		if cycle := graph.cycle(key); cycle != nil {
			t.Fatalf("a chain has the cycle %v", cycle)
		}
	}
	if calls > 3*count {
		t.Errorf("%d groups were expanded %d times", count, calls)
	}
	found := groupCycles(numberedGroups(count, func(i int) []int { return []int{(i + 1) % count} }))
	if len(found) != count {
		t.Fatalf("%d of the %d groups of a cycle are reported", len(found), count)
	}
	for i, f := range found {
		if want := fmt.Sprintf(": %d -> %d -> ... -> %[1]d", i, (i+1)%count); !strings.HasSuffix(f.Message, want) {
			t.Fatalf("got %q, want the suffix %q", f.Message, want)
		}
	}
}
