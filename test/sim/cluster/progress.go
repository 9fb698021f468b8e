package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/quorum"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// lasting is the duration of a fault that is never repaired.
	lasting = 24 * time.Hour
	// progressLimit is the bound of L2 after a storm. It includes the end of its last faults, and a change of the leading manager.
	progressLimit = 25 * time.Second
)

// outlast brings a lasting fault back after the calm, and checks L2. It checks twice, because an exclusion may have been under way.
func (c *Cluster) outlast(f Fault) error {
	f.Node = 1 + (f.Node-1)%len(c.nodes)
	c.fire(f)
	if err := c.servesDespite(c.host(f), progressLimit); err != nil {
		return err
	}
	if err := c.Run(c.Now() + 12*time.Second); err != nil {
		return err
	}
	if err := c.servesDespite(c.host(f), progressLimit); err != nil {
		return err
	}
	return c.spendMargin()
}

// servesDespite checks L2: while one host has a lasting fault, every failover group serves within the limit, provided that the other
// hosts have quorum without it. sick is nil if there is no such host.
func (c *Cluster) servesDespite(sick *node, limit time.Duration) error {
	end := c.Now() + limit
	for c.downGroup() != "" && c.Now() < end {
		if err := c.Run(c.Now() + 100*time.Millisecond); err != nil {
			return err
		}
	}
	down := c.downGroup()
	if down == "" || !c.quorateWithout(sick) {
		return nil
	}
	return fmt.Errorf("at %v: L2: %s is down for %v (autonomy %t)\n%s", c.Now(), down, limit, c.autonomy, c.describe())
}

// downGroup returns a failover group that is not served, or "".
func (c *Cluster) downGroup() string {
	for _, name := range c.groups {
		if g := c.api.group(name); g != nil && !snapshot.Balanced(g) && c.check.serving(name) == nil {
			return name
		}
	}
	return ""
}

// quorateWithout reports whether the other running hosts and the witness have a majority under every vote record that may bind them.
func (c *Cluster) quorateWithout(sick *node) bool {
	committed := c.committedRecord()
	var records []*quorum.Record
	for _, n := range c.nodes {
		stored := n.host.Stored()
		records = append(records, stored.Committed, stored.Tentative)
	}
	healthy := func(id model.NodeID) bool { return c.nodes[id-1] != sick && c.nodes[id-1].up }
	return !slices.ContainsFunc(records, func(r *quorum.Record) bool { return quorum.Compare(r, committed) >= 0 && !r.Quorate(healthy, true) })
}

// committedRecord returns the highest vote record that any host has committed.
func (c *Cluster) committedRecord() (highest *quorum.Record) {
	for _, n := range c.nodes {
		if r := n.host.Stored().Committed; quorum.Compare(r, highest) > 0 {
			highest = r
		}
	}
	return highest
}
