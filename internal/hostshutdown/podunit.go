package hostshutdown

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/pkg/systemd"
)

// runtimeUnits exists exactly on hosts that were booted with systemd (sd_booted(3)).
const runtimeUnits = "/run/systemd/system"

// podStop requests the shutdown and waits for the agent. It is a script because a pod installs no binary on its host. The second probe
// bridges the gap between an agent that dies and its successor.
const podStop = `[ "$(systemctl is-system-running)" = stopping ] || exit 0; ` +
	`cd "$RUN_DIR" && exec 9>>` + requestFile + ` && flock -s 9 || exit 1; ` +
	`while flock ` + inhibitFile + ` true && sleep 1 && ! flock -n ` + inhibitFile + ` true; do :; done`

// podUnit is the package's unit with podStop as its command.
func podUnit(runDir string) string {
	shared, _, _ := strings.Cut(packaging.ShutdownUnit, "\nEnvironment=")
	return fmt.Sprintf("%s\nEnvironment=%s\nExecStop=/bin/sh -c '%s'\n", shared,
		strings.ReplaceAll(strconv.Quote("RUN_DIR="+runDir), "%", "%%"), strings.ReplaceAll(podStop, "$", "$$"))
}

// HasSystemd reports whether systemd is the host's init.
func HasSystemd() bool {
	_, err := os.Stat(runtimeUnits)
	return err == nil
}

// InstallPodUnit installs and starts the shutdown unit, until the next boot, for an agent that was started from a pod.
func InstallPodUnit(ctx context.Context, manager *systemd.Manager, runDir string) error {
	changed := false
	for name, want := range map[string]string{
		systemd.ShutdownUnit:                   podUnit(runDir),
		"cri-containerd-.scope.d/quorate.conf": packaging.PodOrder,
		"crio-.scope.d/quorate.conf":           packaging.PodOrder,
	} {
		path := filepath.Join(runtimeUnits, name)
		if have, err := os.ReadFile(path); err == nil && string(have) == want {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := durable.ReplaceVolatile(path, []byte(want), 0o644); err != nil {
			return err
		}
		changed = true
	}
	if changed {
		if err := manager.Reload(ctx); err != nil {
			return err
		}
	}
	result, err := manager.Start(ctx, systemd.ShutdownUnit)
	if err == nil && result != "done" {
		return fmt.Errorf("starting %s: the job ended with %q", systemd.ShutdownUnit, result)
	}
	return err
}
