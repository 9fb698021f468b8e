package bench

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/observe"
)

// checkpointRoot is private to each lab host.
const checkpointRoot = "/var/lib/settings"

// checkpoint times a change of a checkpointed file until every host has it in its stored save. Agents sync a save before they rename it.
func (b *shareBench) checkpoint(ctx context.Context) error {
	c := &v1alpha1.Cluster{}
	if err := b.cluster.Get(ctx, client.ObjectKey{Name: "demo"}, c); err != nil {
		return err
	}
	before := c.DeepCopy()
	c.Spec.AllowedResourceTypes[0].CheckpointRoots = []string{checkpointRoot}
	if err := b.cluster.Patch(ctx, c, client.MergeFrom(before)); err != nil {
		return err
	}
	roots := map[string]string{}
	for _, host := range stockHosts {
		pid, err := b.lab.PID(host)
		if err != nil {
			return err
		}
		roots[host] = fmt.Sprintf("/proc/%d/root", pid)
		if err := os.MkdirAll(roots[host]+checkpointRoot, 0o755); err != nil {
			return err
		}
	}
	r := fileServer.Resource("settings", v1alpha1.TypeGenericApplication)
	r.Spec.GenericApplication = &v1alpha1.GenericApplication{Command: []string{"/bin/sleep", "infinity"}}
	r.Spec.Checkpoints = []v1alpha1.Checkpoint{{Path: checkpointRoot}}
	if err := b.servers.Add(ctx, r); err != nil {
		return err
	}
	owner, err := b.servers.Owner(ctx, fileServer)
	if err != nil {
		return err
	}
	for range 4 * b.Repetitions {
		time.Sleep(settle)
		content, began := []byte(rand.Text()), time.Now()
		if err := os.WriteFile(filepath.Join(roots[owner], checkpointRoot, "app.conf"), content, 0o644); err != nil {
			return err
		}
		if err := waitForSaves(ctx, roots, r.Identity(), content); err != nil {
			return err
		}
		b.add("checkpoint change stored on all three hosts", "1 s", time.Since(began))
	}
	return b.servers.Remove(ctx, r)
}

func waitForSaves(ctx context.Context, roots map[string]string, identity string, content []byte) error {
	return observe.Wait(ctx, recovery, "every host has the change", func(context.Context) (bool, string, error) {
		for host, root := range roots {
			save, err := os.ReadFile(filepath.Join(root, "/var/lib/quorate/checkpoints", identity+".save"))
			if !bytes.Contains(save, content) {
				return false, host + " lacks it", err
			}
		}
		return true, "", nil
	})
}
