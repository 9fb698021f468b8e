package balance

import (
	"flag"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/test/sim"
)

var (
	seedFlag  = flag.Uint64("sim.seed", 0, "run this seed only, and print all that happens")
	seedsFlag = flag.Uint64("sim.seeds", 60, "number of seeds")
	firstFlag = flag.Uint64("sim.first", 1, "the first seed")
)

// TestStorm: through a storm of faults, with applications that fail and settings that change, nobody is answered twice; afterwards everybody is
// answered once, in the shares that are wanted.
func TestStorm(t *testing.T) {
	if *seedFlag != 0 {
		if err := storm(*seedFlag, os.Stdout); err != "" {
			t.Fatal(err)
		}
		return
	}
	for seed := *firstFlag; seed < *firstFlag+*seedsFlag; seed++ {
		if err := storm(seed, nil); err != "" {
			t.Errorf("seed %d: %s", seed, err)
		}
	}
}

func storm(seed uint64, trace *os.File) string {
	var c *cluster
	if trace != nil {
		c = newCluster(seed, trace)
	} else {
		c = newCluster(seed, nil)
	}
	if _, ok := c.RunUntil(5*time.Second, c.shared); !ok {
		return "the address is not shared after the start: " + c.missing()
	}
	c.Storm(12*time.Second, c.Between(100*time.Millisecond, 2*time.Second), sim.DefaultWeights)
	c.life(12 * time.Second)
	if err := c.Run(c.Now() + 13*time.Second); err != nil {
		return err.Error()
	}
	c.Calm()
	c.dirty = true
	_, ok := c.RunUntil(20*time.Second, c.shared)
	if err := c.Err(); err != nil {
		return err.Error()
	}
	if !ok {
		return "the address is not shared in peace: " + c.missing()
	}
	return ""
}

// life has applications fail, hosts drained and settings changed.
func (c *cluster) life(length time.Duration) {
	end := c.Now() + length
	var next func()
	next = func() {
		n := c.nodes[c.Rand().IntN(len(c.nodes))]
		switch c.Rand().IntN(6) {
		case 0:
			n.up = !n.up
		case 1:
			n.leaving = !n.leaving
		case 2:
			weight := c.Rand().IntN(101)
			c.settings.Standings = append([]balance.Standing{}, balance.Standing{Node: "n1", Weight: &weight, Priority: 1 + c.Rand().IntN(5)})
			c.settings.Version++
		case 3:
			rules := append([]balance.Rule{}, c.settings.Rules...)
			if last := &rules[len(rules)-1]; len(rules) > 1 {
				last.From = []uint16{8080, 443}[c.Rand().IntN(2)]
				last.To = last.From
			}
			rules[0].Affinity = []balance.Affinity{balance.AffinityNone, balance.AffinitySingle}[c.Rand().IntN(2)]
			c.settings.Rules = rules
			c.settings.Version++
		case 4:
			rules := append([]balance.Rule{}, c.settings.Rules...)
			if rules = rules[:1]; c.Rand().IntN(2) == 0 {
				rules = append(rules, admin)
			}
			c.settings.Rules = rules
			c.settings.Version++
		}
		if c.Now() >= end {
			for _, n := range c.nodes {
				n.up, n.leaving = true, false
			}
		}
		c.tellAll()
		if c.Now() < end {
			c.After(c.Between(20*time.Millisecond, time.Second), next)
		}
	}
	c.After(0, next)
}

// tellAll has every process see how things are, each a moment later.
func (c *cluster) tellAll() {
	for _, n := range c.nodes {
		if p := n.proc; p != nil {
			p.after(c.Between(0, 50*time.Millisecond), func() {
				p.offer()
				p.look()
			})
		}
	}
}

// shared says that every client is answered, in the shares that the settings ask for.
func (c *cluster) shared() bool { return c.Err() != nil || c.missing() == "" }

func (c *cluster) missing() string {
	count := make([]int, len(c.nodes))
	for _, port := range ports {
		for bucket := range balance.Buckets {
			answered := false
			for i, n := range c.nodes {
				if n.answers(port, bucket) {
					answered = true
					if port == 80 {
						count[i]++
					}
				}
			}
			if !answered {
				return "a client is answered by nobody"
			}
		}
	}
	weights := make([]int, len(c.nodes))
	for i := range weights {
		weights[i] = balance.DefaultWeight
	}
	for _, s := range c.settings.Standings {
		weights[0] = *s.Weight
	}
	for i, quota := range balance.Quotas(weights) {
		if count[i] != quota && (count[i]-quota > 1 || quota-count[i] > 1) {
			return "the shares are not those that the weights ask for"
		}
	}
	return ""
}
