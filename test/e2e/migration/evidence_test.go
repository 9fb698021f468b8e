package migration

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

type product string

const (
	pacemaker product = "Pacemaker"
	quorate   product = "Quorate"
)

// part is an address, mount or process of a group, as found on a host.
type part struct {
	host    string
	product product
	kind    string
	// id changes when the part restarts, if the kernel shows that.
	id string
}

// answer is a response that a client received.
type answer struct {
	Host string `json:"host"`
	PID  int    `json:"pid"`
	// Started and Count are empty for www. Count is on the disk before the client receives it.
	Started string `json:"started"`
	Count   int    `json:"count"`
}

func (a answer) instance() string { return fmt.Sprint(a.Host, " ", a.PID, " ", a.Started) }

// evidence is the history of one group.
type evidence struct {
	// states has an entry for each change of the group's parts on all hosts.
	states [][]part
	// answers come from one client, which sends one request at a time.
	answers []answer
}

func (e evidence) current() []part {
	if len(e.states) == 0 {
		return nil
	}
	return e.states[len(e.states)-1]
}

// violations returns one example for each kind of violation.
func (e evidence) violations() map[string]string {
	found := map[string]string{}
	for _, state := range e.states {
		for i, a := range state {
			for _, b := range state[:i] {
				if a.product != b.product {
					found["both products"] = fmt.Sprint(state)
				}
				if a.host != b.host {
					found["two hosts"] = fmt.Sprint(state)
				}
				if a.kind == b.kind && (a.host != b.host || a.product != b.product) {
					found["second "+a.kind] = fmt.Sprint(state)
				}
			}
		}
	}
	replaced := map[string]bool{}
	for i := 1; i < len(e.answers); i++ {
		before, now := e.answers[i-1], e.answers[i]
		if replaced[now.instance()] {
			found["replaced server answers"] = fmt.Sprint(before, now)
		}
		if now.instance() != before.instance() {
			replaced[before.instance()] = true
		}
		if before.Count > 0 && now.Count <= before.Count {
			found["lost write"] = fmt.Sprint(before, now)
		}
	}
	return found
}

// owners returns the products that ran the group, in order.
func (e evidence) owners() []product {
	var all []product
	for _, p := range slices.Concat(e.states...) {
		all = append(all, p.product)
	}
	return slices.Compact(all)
}

func kindsOf(violations map[string]string) []string {
	return slices.Sorted(maps.Keys(violations))
}

func TestViolations(t *testing.T) {
	old, moved := part{"a", pacemaker, "mount", ""}, part{"b", quorate, "mount", ""}
	for name, c := range map[string]struct {
		evidence evidence
		want     []string
	}{
		"handover":                  {evidence{[][]part{{old}, nil, {moved}}, []answer{{Host: "a", Count: 1}, {Host: "b", Count: 3}}}, nil},
		"two mounts":                {evidence{states: [][]part{{old, moved}, {moved}}}, []string{"both products", "second mount", "two hosts"}},
		"leftover on the same host": {evidence{states: [][]part{{old, {"a", quorate, "address", ""}}}}, []string{"both products"}},
		"alternating servers":       {evidence{answers: []answer{{PID: 1}, {PID: 2}, {PID: 1}}}, []string{"replaced server answers"}},
		"repeated count":            {evidence{answers: []answer{{PID: 1, Count: 7}, {PID: 2, Count: 7}}}, []string{"lost write"}},
	} {
		if diff := cmp.Diff(c.want, kindsOf(c.evidence.violations())); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
