package genericservice

import (
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/systemd"
)

// test/e2e/workloads/services runs the scripts under a real systemd.

func TestWrap(t *testing.T) {
	for want, c := range map[string]systemd.Command{
		`-+/bin/bash -p "/s" stop "/a$$b" "a" "" ";" "$X" "1%%\x22\x5c\x0a\xc3\xa9"`: {
			Setting: "ExecStopPost", Path: "/a$b", Args: []string{"a", "", ";", "$X", "1%\"\\\né"}, Flags: []string{"ignore-failure", "privileged"},
		},
		`:/bin/bash -p "/s" start "/a$b" "a"`: {Setting: "ExecReload", Path: "/a$b", Args: []string{"a"}, Flags: []string{"no-env-expand"}},
	} {
		if got, err := wrap("/s", c); got != want || err != nil {
			t.Errorf("got %s, %v, want %s", got, err, want)
		}
	}
	if _, err := wrap("/s", systemd.Command{Flags: []string{"via-shell"}}); err == nil {
		t.Error("an unknown flag was dropped")
	}
}

// The fake ignores the commands in the drop-in, as systemd does if a later drop-in replaces them.
func TestNetworkNameNotInEffect(t *testing.T) {
	for want, name := range map[string]string{"is not in effect": "shop", "does not depend on a NetworkName": ""} {
		f := newFake(t, cgrouptest.Root(t))
		f.unit.Commands = []systemd.Command{{Setting: "ExecStart", Path: "/bin/web", Args: []string{"web"}}}
		inst := instance(t, "web.service")
		inst.Spec, inst.NetworkName = []byte(`{"genericService": {"unit": "web.service", "useNetworkName": true}}`), name
		if err := f.typ().Online(t.Context(), inst); err == nil || !strings.Contains(err.Error(), want) || f.starts > 0 {
			t.Errorf("%d starts and %v, want none and %q", f.starts, err, want)
		}
		nothingLeft(t, f, inst)
	}
}

func TestHostsKeepsTheHostsEntries(t *testing.T) {
	inst := instance(t, "web.service")
	inst.NetworkName, inst.Addresses = "shop", []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1")}
	own, _ := os.ReadFile(hostsFile)
	got, err := (&subject{inst: inst}).hosts()
	if want := "192.0.2.1 shop\n2001:db8::1 shop\n" + string(own); got != want || err != nil {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
