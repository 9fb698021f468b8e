package standalone

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/server"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/pkg/runstate"
)

// Leave evicts this host, which moves its groups and hands over its vote, and then resets it.
func Leave(ctx context.Context, out io.Writer) error {
	m, err := readMember()
	if err != nil {
		return err
	}
	if !m.isResetting() {
		if err := evict(ctx, out, m.Node); err != nil {
			return err
		}
	}
	return reset(ctx, out, m)
}

func evict(ctx context.Context, out io.Writer, name string) error {
	api, err := connect()
	if err != nil {
		return err
	}
	// A host loses its access with its Node.
	gone := func(err error) bool { return apierrors.IsNotFound(err) || apierrors.IsUnauthorized(err) }
	nodes := &v1alpha1.NodeList{}
	switch err := api.List(ctx, nodes); {
	case gone(err) && !datadir.Default.Local().Exists(): // the host with the only copy cannot have been evicted
		return nil
	case err != nil:
		return fmt.Errorf("leaving needs the API; if the cluster is gone, run `quorate reset`: %w", err)
	case len(nodes.Items) == 1 && nodes.Items[0].Name == name:
		return errors.New("this is the cluster's last host: `quorate reset` stops its groups and removes the cluster")
	}
	node := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if err := api.Delete(ctx, node); err != nil && !gone(err) {
		if _, advice, denied := strings.Cut(err.Error(), "denied request: "); denied {
			return errors.New(advice)
		}
		return err
	}
	say(out, "Moving the groups and the vote of %s to the other hosts.", name)
	return await(ctx, "the eviction", func(ctx context.Context) error {
		if err := api.Get(ctx, client.ObjectKeyFromObject(node), node); !gone(err) {
			return errors.Join(errors.New("the cluster still needs this node: see `quorate status`"), err)
		}
		return nil
	})
}

// Reset removes this host from its cluster without the cluster's help. It refuses while the host could leave in order.
func Reset(ctx context.Context, out io.Writer) error {
	m, _ := readMember() // a host with a damaged record can be reset too
	if api, err := connect(); err == nil && !m.isResetting() {
		nodes := &v1alpha1.NodeList{}
		hasPeers := api.List(ctx, nodes) == nil && len(nodes.Items) > 1
		if hasPeers && slices.ContainsFunc(nodes.Items, func(n v1alpha1.Node) bool { return n.Name == m.Node }) {
			return errors.New("this host is a member of a running cluster with other hosts: run `quorate leave` here, or evict the others first")
		}
	}
	return reset(ctx, out, m)
}

func reset(ctx context.Context, out io.Writer, m member) error {
	now := time.Now()
	m.Unfinished = "reset"
	err := inOrder(
		m.write,
		func() error { return run(ctx, "systemctl", "disable", "--now", saveTimer) },
		func() error { return run(ctx, "systemctl", "stop", agentUnit, "quorate-save.service", changesUnit) },
		func() error { return configureAgent("", "") },
		func() error { return await(ctx, "the resources to stop", stopGuardian) },
		func() error { return hostSaves.erase(ctx) },
		func() error { return retireEntries(agentRunDir, now) },
		func() error { return retireEntries(agentStateDir, now) },
		func() error { return datadir.Default.Retire(kept.Request{Reason: "the host was reset", Hold: true}) },
		func() error { return releaseServices(ctx) },
		func() error { return os.RemoveAll(server.RunDir) },
		credentials.Remove,
		func() error { return errors.Join(os.Remove(memberPath), durable.SyncDir(pki.HostDir)) },
	)
	if err != nil {
		return err
	}
	say(out, "This host is in no cluster. Its disks are untouched, and its former state is in %s/%s and in "+
		"`quorate-agent kept list`.", agentStateDir, datadir.RetiredName(now))
	return nil
}

// stopGuardian fails until no resource runs and the guardian has exited.
func stopGuardian(context.Context) error {
	raw, _ := os.ReadFile(filepath.Join(agentRunDir, "lease"))
	if lease, err := runstate.ParseLease(raw); err == nil && lease.Active {
		return errors.New("some may still be running: reboot the host")
	}
	raw, _ = os.ReadFile(filepath.Join(agentRunDir, "guardian.pid"))
	pid, _ := strconv.Atoi(strings.TrimSpace(string(raw)))
	command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if !bytes.Contains(command, []byte("\x00guardian\x00")) {
		return nil
	}
	return errors.Join(errors.New("the guardian is still running"), syscall.Kill(pid, syscall.SIGTERM))
}

// retireEntries moves the contents of dir into a subdirectory. They may include the only copy of a checkpoint.
func retireEntries(dir string, now time.Time) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	retired := filepath.Join(dir, datadir.RetiredName(now))
	if err := errors.Join(err, os.Mkdir(retired, 0o700)); err != nil {
		return err
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "retired-") {
			continue
		}
		err := os.Rename(filepath.Join(dir, e.Name()), filepath.Join(retired, e.Name()))
		if err != nil && !errors.Is(err, syscall.EBUSY) { // a mount point stays
			return err
		}
	}
	return durable.SyncDir(dir)
}

// releaseServices removes the conditions that keep clustered units from starting without an agent.
func releaseServices(ctx context.Context) error {
	for _, dir := range []string{"/etc", "/run"} {
		guards, _ := filepath.Glob(dir + "/systemd/system/*.d/zz-quorate-guard.conf")
		for _, guard := range guards {
			if err := os.Remove(guard); err != nil {
				return err
			}
		}
	}
	return run(ctx, "systemctl", "daemon-reload")
}
