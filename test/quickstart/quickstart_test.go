package quickstart

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// withStubs puts a go on the PATH that answers "go env" and reports any other use, so no case starts a real build.
const withStubs = `set -e
stubs=$(mktemp -d "$SCRATCH/XXXXXX"); chmod 755 "$stubs"
printf '#!/bin/sh\nif [ "$1" = env ]; then echo "${CACHE:-%s}"; else echo "STARTED go $1"; exit 1; fi\n' "$(go env GOCACHE)" >"$stubs/go"
printf '#!/bin/sh\necho "STARTED apt-get"; exit 1\n' >"$stubs/apt-get"
chmod 755 "$stubs"/*
PATH=$stubs:$PATH
`

// inNamespace runs a script at the top of the checkout, in a mount namespace of its own, and returns the output of its failure.
func inNamespace(t *testing.T, script string) string {
	t.Helper()
	need.Test(t, need.Lab, need.Binaries, need.OCFAgents)
	cmd := exec.CommandContext(t.Context(), "unshare", "--mount", "bash", "-c", withStubs+script)
	cmd.Dir, cmd.Env = "../..", append(os.Environ(), "SCRATCH="+t.TempDir(), "MAKEFLAGS=", "MAKELEVEL=", "STAGES=", "CI=")
	out, err := cmd.CombinedOutput()
	if err == nil {
		t.Fatalf("it succeeded:\n%s", out)
	}
	return string(out)
}

const (
	notRoot = `printf '#!/bin/sh\necho 1000\n' >"$stubs/id"; printf '#!/bin/sh\nexit 1\n' >"$stubs/sudo"; chmod 755 "$stubs"/*;`
	// nftables is neither in the kernel nor among its installed modules.
	noNftables = `grep -vw nft_do_chain /proc/kallsyms >"$SCRATCH/symbols"; mount --bind "$SCRATCH/symbols" /proc/kallsyms
		if [ -d /lib/modules ]; then mount -t tmpfs none /lib/modules; install -D /dev/null "/lib/modules/$(uname -r)/modules.dep"; fi;`
)

func TestUnfitMachine(t *testing.T) {
	for name, c := range map[string]struct{ breakIt, want string }{
		"no root":        {notRoot, "run this as root, or as a user who may use sudo"},
		"no FUSE":        {`mount --bind "$stubs/go" /dev/fuse;`, "/dev/fuse is missing"},
		"no loop device": {`mount --bind "$stubs/go" /dev/loop-control;`, "/dev/loop-control is missing"},
		"no nftables":    {noNftables, "the kernel has no module nf_tables"},
		"no cgroup v2":   {`umount -l -a -t cgroup2;`, "no writable cgroup v2 hierarchy"},
		"small /dev/shm": {`mount -t tmpfs -o size=64m none /dev/shm;`, "/dev/shm needs 750 MiB of free space, but /dev/shm has 64 MiB"},
	} {
		for target, next := range map[string]string{
			"lab":  "Error 3",
			"demo": "building the simulator instead\nSTARTED go build",
			"test": "the summary lists the others\nSTARTED go build",
		} {
			t.Run(name+", make "+target, func(t *testing.T) {
				out := inNamespace(t, c.breakIt+" make "+target)
				before, _, found := strings.Cut(out, next)
				if !found || !strings.Contains(before, c.want) || strings.Contains(before, "STARTED") {
					t.Errorf("want %q before any build or installation, and then %q; got:\n%s", c.want, next, out)
				}
			})
		}
	}
}

func TestFullDisk(t *testing.T) {
	const fill = `mkdir "$SCRATCH/small"; mount -t tmpfs -o size=2g none "$SCRATCH/small"
		export CACHE=$SCRATCH/small/cache QUORATE_TOOL_CACHE=$SCRATCH/tools;`
	for _, target := range []string{"demo", "test"} {
		if out := inNamespace(t, fill+" make "+target); !strings.Contains(out, "small/cache needs") || strings.Contains(out, "STARTED") {
			t.Errorf("make %s must stop before any build or installation, got:\n%s", target, out)
		}
	}
}

func TestUnknownHosts(t *testing.T) {
	if out := inNamespace(t, "make demo HOSTS=kubelets"); !strings.Contains(out, "use HOSTS=plain (the default) or HOSTS=kubelet") {
		t.Error(out)
	}
}

// TestBuildNeedsNoRoot: without root, and with a package of the tests missing, make build goes straight to the compiler.
func TestBuildNeedsNoRoot(t *testing.T) {
	out := inNamespace(t, notRoot+"mount -t tmpfs none /usr/lib/ocf; make build")
	if !strings.HasPrefix(out, "STARTED go build") {
		t.Error(out)
	}
}
