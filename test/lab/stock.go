package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/test/lab/protocol"
)

// Reboot runs "systemctl reboot" on a host of a lab with Options.Systemd. It returns when the host has booted far enough
// to run commands; its network and agent may still be starting. It fails if the host loses power during the shutdown.
func (l *Lab) Reboot(ctx context.Context, host string) error {
	return l.call(ctx, "host/reboot", protocol.HostRequest{Host: host}, nil)
}

// PowerOff runs "systemctl poweroff" on a host of a lab with Options.Systemd and waits until the host is down.
// [Lab.Start] turns it on again.
func (l *Lab) PowerOff(ctx context.Context, host string) error {
	return l.call(ctx, "host/poweroff", protocol.HostRequest{Host: host}, nil)
}

// completeSystemd checks the options for systemd hosts and makes their paths absolute.
func completeSystemd(o *Options) error {
	switch {
	case !o.Systemd && (o.Package != "" || o.HostRoot != ""):
		return errors.New("--package and --host-root need --systemd")
	case !o.Systemd && o.Bridge:
		return errors.New("--bridge needs --systemd")
	case !o.Systemd:
		return nil
	case o.Kubelet && o.Package != "":
		return errors.New("agents in pods come from an image: choose one of --package and --install helm")
	}
	target := "stock-host"
	if o.Kubelet {
		target = "stock-host-servers" // it has containerd
	}
	roots := filepath.SplitList(o.HostRoot)
	if len(roots) == 0 {
		roots = []string{filepath.Join(repository(), "bin", target)}
	}
	for i := range roots {
		if _, err := os.Stat(filepath.Join(roots[i], "lib/systemd/systemd")); err != nil {
			return fmt.Errorf("%w: build the hosts' root file system with make %s, or name another with --host-root", err, target)
		}
		if err := resolvePath("--host-root", &roots[i]); err != nil {
			return err
		}
	}
	o.HostRoot = strings.Join(roots, string(filepath.ListSeparator))
	return errors.Join(resolvePath("--package", &o.Package), resolvePath("--packages", &o.Packages))
}

// resolvePath checks that an optional path exists, and makes it absolute.
func resolvePath(flag string, path *string) (err error) {
	if *path == "" {
		return nil
	}
	if _, err := os.Stat(*path); err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	*path, err = filepath.Abs(*path)
	return err
}

// buildPackage packages the agent of BinDir into the lab's directory, if the hosts need a package and none was named.
func buildPackage(ctx context.Context, layout protocol.Layout, o *Options) error {
	if !o.Systemd || o.Kubelet || o.Package != "" || o.NoAgents || o.NoControlPlane {
		return nil
	}
	if err := layout.MakeDirs(); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, filepath.Join(repository(), "hack", "deb.sh"))
	cmd.Env = append(os.Environ(), "QUORATE_BIN="+o.BinDir, "DIST="+layout.Dir(), "COMPRESSION=none")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the agent's package (or name one with --package): %w: %s", err, out)
	}
	built, err := filepath.Glob(filepath.Join(layout.Dir(), "*.deb"))
	if err != nil || len(built) != 1 {
		return errors.Join(fmt.Errorf("hack/deb.sh built %d packages, not one", len(built)), err)
	}
	o.Package = built[0]
	return nil
}
