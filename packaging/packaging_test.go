package packaging

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

const settings = "etc/default/quorate-agent"

func command(t *testing.T, env []string, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// build makes the package of a version, with a program that is small.
func build(t *testing.T, version string) string {
	t.Helper()
	bin, dist := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "quorate-agent"), []byte("#!/bin/sh\necho "+version+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	need.Test(t, need.Built("nfpm", "nfpm"))
	command(t, []string{"QUORATE_BIN=" + bin, "DIST=" + dist, "VERSION=" + version}, "../hack/deb.sh")
	files, err := filepath.Glob(filepath.Join(dist, "quorate-agent_*.deb"))
	if err != nil || len(files) != 1 {
		t.Fatalf("built %v, %v; want one package", files, err)
	}
	return files[0]
}

// TestInstall installs the package below a directory, upgrades it and removes it. The administrator's settings stay as they are, and the
// machine's own systemd hears of nothing.
func TestInstall(t *testing.T) {
	need.Test(t, need.Programs("dpkg", "dpkg-deb"))
	need.Test(t, need.Root)
	root := t.TempDir()
	for _, dir := range []string{"var/lib/dpkg/info", "var/lib/dpkg/updates", "var/log"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(root, "var/lib/dpkg/status"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	dpkg := func(args ...string) string {
		t.Helper()
		return command(t, nil, "dpkg", append([]string{"--root=" + root, "--force-script-chrootless", "--force-depends", "--log=/dev/null"}, args...)...)
	}
	content := func(path string) string {
		t.Helper()
		raw, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	dpkg("--install", build(t, "v1.0.0"))
	if content("usr/lib/systemd/system/quorate-agent.service") != Unit {
		t.Error("the unit is another one")
	}
	if content("usr/lib/systemd/system/quorate-shutdown.service") != ShutdownUnit {
		t.Error("the package has another shutdown unit")
	}
	if link, err := os.Readlink(filepath.Join(root, "etc/systemd/system/multi-user.target.wants/quorate-agent.service")); err != nil {
		t.Errorf("the agent does not start with the host: %v", err)
	} else if !strings.HasSuffix(link, "/quorate-agent.service") {
		t.Errorf("what starts with the host is %s", link)
	}
	mine := strings.Replace(content(settings), "QUORATE_CLUSTER=\n", "QUORATE_CLUSTER=prod\n", 1)
	if err := os.WriteFile(filepath.Join(root, settings), []byte(mine), 0o644); err != nil {
		t.Fatal(err)
	}
	dpkg("--install", build(t, "v1.0.0-3-gabcdef0"))
	if got := content("usr/bin/quorate-agent"); !strings.Contains(got, "gabcdef0") {
		t.Errorf("the program was not upgraded: %s", got)
	}
	if got := command(t, nil, "dpkg-query", "--admindir="+filepath.Join(root, "var/lib/dpkg"), "-W", "-f=${Version} ${Status}", "quorate-agent"); got != "1.0.0+3.gabcdef0 install ok installed" {
		t.Errorf("installed is %q", got)
	}
	if content(settings) != mine {
		t.Error("the upgrade changed the settings")
	}
	guard := filepath.Join(root, "etc/systemd/system/nginx.service.d/zz-quorate-guard.conf")
	if err := errors.Join(os.MkdirAll(filepath.Dir(guard), 0o755), os.WriteFile(guard, nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	dpkg("--remove", "quorate-agent")
	if _, err := os.Stat(guard); err == nil {
		t.Error("a clustered unit still cannot start after the removal")
	}
	if content(settings) != mine {
		t.Error("the removal took the settings along")
	}
	if _, err := os.Stat(filepath.Join(root, "usr/bin/quorate-agent")); err == nil {
		t.Error("the program is left")
	}
	dpkg("--purge", "quorate-agent")
	if _, err := os.Stat(filepath.Join(root, settings)); err == nil {
		t.Error("the settings are left after a purge")
	}
}

// TestPurgeOfReplacedPackage purges quorate-agent on a host where the package quorate has installed the agent again.
func TestPurgeOfReplacedPackage(t *testing.T) {
	root := t.TempDir()
	guard := filepath.Join(root, "etc/systemd/system/nginx.service.d/zz-quorate-guard.conf")
	for _, file := range []string{guard, filepath.Join(root, "usr/bin/quorate-agent")} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, nil, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	command(t, []string{"DPKG_ROOT=" + root}, "sh", "deb/postrm", "purge")
	if _, err := os.Stat(guard); err != nil {
		t.Errorf("a clustered unit has lost its guard: %v", err)
	}
}

// TestVersions: what is built later sorts later.
func TestVersions(t *testing.T) {
	need.Test(t, need.Programs("dpkg", "dpkg-deb"))
	last := "0~"
	for _, version := range []string{"abcdef0", "v0.1.0-rc.1", "v0.1.0-rc.1-2-gabcdef0", "v0.1.0", "v0.1.0-2-gabcdef0", "v0.1.1"} {
		got := strings.TrimSpace(command(t, nil, "dpkg-deb", "--field", build(t, version), "Version"))
		command(t, nil, "dpkg", "--compare-versions", last, "lt", got)
		last = got
	}
}

// TestUnit has systemd read the unit.
func TestUnit(t *testing.T) {
	need.Test(t, need.Programs("systemd-analyze"))
	file := filepath.Join(t.TempDir(), "quorate-agent.service")
	// It looks for the program, which is not installed here.
	unit := bytes.ReplaceAll([]byte(Unit), []byte("/usr/bin/quorate-agent"), []byte("/usr/bin/env"))
	if err := os.WriteFile(file, unit, 0o644); err != nil {
		t.Fatal(err)
	}
	if out := command(t, nil, "systemd-analyze", "verify", "--man=no", file); strings.Contains(out, "quorate-agent.service") {
		t.Errorf("systemd has remarks:\n%s", out)
	}
}
