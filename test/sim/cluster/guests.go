package cluster

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/snapshot"
)

// migrationTimeout is the guests' spec.virtualMachine.migration.timeout.
const migrationTimeout = 2 * time.Second

const guestDomain = `<domain type='qemu'><name>guest%d</name><uuid>6f1f3c52-0c6e-4a5e-9d3b-%012d</uuid>
<memory unit='MiB'>256</memory>
<os><type arch='x86_64' machine='pc-i440fx-7.2'>hvm</type></os><cpu mode='custom'><model>qemu64</model></cpu></domain>`

func guestParameters(i int, policy v1alpha1.MigrationPolicy) v1alpha1.ResourceParameters {
	return v1alpha1.ResourceParameters{VirtualMachine: &v1alpha1.VirtualMachine{
		Domain:    fmt.Sprintf(guestDomain, i, i),
		Migration: &v1alpha1.Migration{Policy: policy, Timeout: &metav1.Duration{Duration: migrationTimeout}},
	}}
}

// guests is what really happened to the resources that move live, by UID.
type guests struct {
	// runs counts each time that a guest began to execute, on any host. An image is current only while the count stays.
	runs map[string]int
	// boots counts the starts without an image.
	boots map[string]int
	// completed has the images that a target has loaded.
	completed map[runstate.ImageID]bool
}

// guestPolicy returns the policy of a resource by its UID. It is Restart for all but guests.
func (k *checker) guestPolicy(group, uid string) v1alpha1.MigrationPolicy {
	for _, r := range k.resources(group) {
		if r.Identity() == uid {
			policy, _ := snapshot.Migration(r)
			return policy
		}
	}
	return v1alpha1.MigrationRestart
}

// runsGuest checks that a guest starts from an image only if it has run nowhere since that was taken (O70).
func (k *checker) runsGuest(inst *instance, from *image) {
	switch {
	case from == nil:
		k.guests.boots[inst.resource]++
	case from.run != k.guests.runs[inst.resource]:
		k.c.Fail("O70: node %d resumes %s from an image, although it has run elsewhere since", inst.node.id, inst.name)
	default:
		k.c.count("live migration", 1)
	}
	k.guests.runs[inst.resource]++
}

// stopsGuest checks a planned move that is about to stop a running guest. That needs a complete image at the target
// (O71), or a policy that allows a restart (O73).
func (k *checker) stopsGuest(g *group, d *monitor.GroupDesired, reason model.Reason) {
	n := g.agent.node
	if !d.Image.IsZero() {
		if !k.guests.completed[d.Image] {
			k.c.Fail("O71: %s stops %s before its image is complete", n.name, g.name)
		}
		return
	}
	planned := reason == model.ReasonMove || reason == model.ReasonDrain || reason == model.ReasonFailback
	for _, inst := range n.all() {
		if planned && inst.group == g.uid && k.guestPolicy(g.name, inst.resource) == v1alpha1.MigrationLive {
			k.c.Fail("O73: %s shuts %s down for a %s, although it may only move live", n.name, inst.name, reason)
		}
	}
}

// migrations checks the bounds on pauses (O71), on images without a lease (O72), and on migrations per host (O74).
func (k *checker) migrations(n *node) {
	sending := 0
	for _, inst := range n.all() {
		if g := n.groupOf(inst); g != nil && g.sends(inst) {
			sending++
		}
		if inst.pausedAt != 0 && k.c.Now()-inst.pausedAt > monitor.MigrationPauseLimit+2*time.Second && n.agent != nil {
			k.c.Fail("O71: %s has been paused on %s since %v", inst.name, n.name, inst.pausedAt)
		}
	}
	if sending+len(n.images) > 2 && sending > 0 {
		k.c.Fail("O74: %s takes part in %d live migrations", n.name, sending+len(n.images))
	}
	for _, img := range n.images {
		overdue := n.now() > n.runDeadline()+grace+250*time.Millisecond
		if img.life < n.lease.Generation || overdue {
			k.c.Fail("O72: %s keeps a memory image without its lease", n.name)
		}
	}
}

func (g *group) sends(inst *instance) bool {
	return g.migration.Phase == monitor.MigrationSending && g.migration.Image.Resource == inst.resource
}

func (n *node) groupOf(inst *instance) *group {
	if n.agent == nil {
		return nil
	}
	return n.agent.groups[inst.group]
}

// migrationsLeft names what remains of a migration, or returns "".
func (k *checker) migrationsLeft() string {
	for _, n := range k.c.nodes {
		if len(n.images) > 0 {
			return "a memory image is left on " + n.name
		}
		for _, inst := range n.all() {
			if inst.pausedAt != 0 {
				return inst.name + " is paused on " + n.name
			}
		}
	}
	return ""
}
