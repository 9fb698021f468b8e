package drbd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/machineguest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// packLibvirt makes a state disk with Debian's libvirt and QEMU. It leaves out the drivers that only slow the start
// down.
const packLibvirt = `mkdir -p "$2/package"
tar -C "$1/" -c --numeric-owner --exclude 'libLLVM*' --exclude 'libvirt_driver_[!q]*' --exclude 'perl*' \
  usr/sbin/libvirtd usr/sbin/virtlogd usr/bin/virsh usr/bin/qemu-system-x86_64 usr/lib/x86_64-linux-gnu usr/lib/libvirt \
  usr/share/qemu usr/share/seabios usr/share/libvirt etc/libvirt etc/passwd etc/group | tar -C "$2/package" -x --numeric-owner
qemu=$2/package/usr/bin/qemu-system-x86_64
mv "$qemu" "$2/package/usr/sbin/"; printf %s "$4" >"$qemu"; chmod 755 "$qemu"
mkfs.ext4 -Fq -E lazy_itable_init=0 -d "$2" "$3" 1G; rm -r "$2"`

// unalignedQEMU gives the guest 8 KiB more memory, which libvirt cannot do. If the size is a multiple of 256 KiB, the
// emulator of QEMU 7.2 misses writes to memory during a migration, and a guest as slow as this one can crash.
const unalignedQEMU = `#!/bin/sh
for arg; do
  shift
  case "$previous $arg" in
    "-m "*) arg=8200k ;;
    "-object "*pc.ram*8388608*) arg=${arg%8388608*}8396800${arg#*8388608} ;;
  esac
  previous=$arg
  set -- "$@" "$arg"
done
exec /usr/sbin/qemu-system-x86_64 "$@"
`

// startLibvirt also moves the host's address on the network lan to a bridge. libvirt keeps its defaults, so QEMU runs
// as its own user with a private /dev. libvirt probes QEMU before the agent starts, because that would starve the
// agent.
// The agent keeps the ordinary priority, or it would starve drbdsetup and its other children on the emulated CPU.
const startLibvirt = `launcher='setpriv --bounding-set -sys_nice'
(cd /var/lib/quorate/package
mount -t overlay -o lowerdir=$PWD/usr:/usr package /usr
cp -a etc/libvirt etc/passwd etc/group /etc
mkdir -p cache /var/cache/libvirt /var/log/libvirt; mount --bind cache /var/cache/libvirt
echo never >/sys/kernel/mm/transparent_hugepage/enabled
modprobe -a drbd dm-mod tun bridge
address=$(ip -o -4 address show eth1 | awk '{print $4}')
ip address flush eth1; ip link add br0 up type bridge; ip link set eth1 master br0; ip address add $address dev br0
ulimit -n 1024
virtlogd -d; libvirtd &
until virsh -c qemu:///system domcapabilities --virttype qemu >/dev/null; do sleep 3; done)`

const allowMachines = `[
{"op": "replace", "path": "/spec/heartbeat/interval", "value": "4s"},
{"op": "add", "path": "/spec/allowedResourceTypes/0/types/-", "value": "VirtualMachine"}]`

const machineDisk = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: vm, namespace: demo}
spec: {clusterName: demo, failover: {threshold: 100}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: vm-disk, namespace: demo}
spec:
  groupName: vm
  type: ReplicatedDisk
  possibleOwners: [node-a, node-b]
  replicatedDisk: {device: /dev/disk/by-partlabel/quorate-files, minor: 1, port: 7789, network: hb, reserveLastMiB: true}`

const counterMachine = `
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: vm, namespace: demo}
spec:
  groupName: vm
  type: VirtualMachine
  dependsOn: [{name: vm-disk}]
  pendingTimeout: 10m
  virtualMachine:
    disks: [{target: vda, resource: vm-disk}]
    interfaces: [{mac: "52:54:00:00:00:01", network: lan}]
    migration: {policy: Live}
    domain: |
      <domain type='qemu'>
        <name>counter</name>
        <uuid>5b1e0a54-7c0d-4d5e-9d0a-000000000001</uuid>
        <memory unit='MiB'>8</memory>
        <os><type arch='x86_64' machine='pc-i440fx-7.2'>hvm</type></os>
        <features><acpi/></features>
        <cpu mode='custom'><model>qemu64</model></cpu>
        <devices>
          <disk device='disk'><target dev='vda' bus='virtio'/></disk>
          <interface type='bridge'><mac address='52:54:00:00:00:01'/><model type='ne2k_pci'/><rom enabled='no'/></interface>
          <controller type='usb' model='none'/>
          <memballoon model='none'/>
        </devices>
      </domain>`

// allowLongPause lets a migration finish on a slow machine. Emulated hosts may copy only 50 KiB/s, and each round of the
// copy leaves about 400 KiB, so QEMU would not reach its default pause of 300 ms. The setting ends with the QEMU process.
const allowLongPause = "virsh -c qemu:///system migrate-setmaxdowntime counter 30000"

const counterID = 1

// counter is the guest, as a client of its network sees it.
type counter struct {
	*bed
	listener *machineguest.Listener
}

// TestVirtualMachine runs a guest on a raw ReplicatedDisk, inside the emulated hosts.
func TestVirtualMachine(t *testing.T) {
	need.Test(t, need.Built("stock-host-machines", "stock-host-machines"))
	c := startCounter(t)
	step := func(name string, run func(t *testing.T, source *guest)) {
		passed := t.Run(name, func(t *testing.T) {
			run(t, c.mirrored(t, "vm"))
			c.mirrored(t, "vm")
			c.writes(t)
		})
		if !passed {
			t.FailNow()
		}
	}
	step("moves", c.moveLive)
	// Each script runs on the target, and returns when the migration has reached the step.
	for _, at := range []struct {
		name, script string
		// sourceKeeps says that the guest must survive the target.
		sourceKeeps bool
	}{
		{"copy", "until [ -b /dev/quorate/* ]; do sleep 0.2; done", true},
		{"pause", `until grep -qs '"Received"' /run/quorate/resources/*; do sleep 0.1; done`, false},
		{"release", "while grep -q ro:Secondary/Primary /proc/drbd; do sleep 0.1; done", false},
		{"promotion", "until grep -q ro:Primary/ /proc/drbd; do sleep 0.1; done", false},
	} {
		prepare := allowLongPause
		if at.name == "copy" {
			prepare = "true" // the copy must last until the power cut
		}

		step("source cut at "+at.name, func(t *testing.T, source *guest) {
			source.sh(t, prepare)
			c.cutDuringMove(t, source.peer, source, at.script)
		})
		step("target cut at "+at.name, func(t *testing.T, source *guest) {
			source.sh(t, prepare)
			before := c.writes(t)
			c.cutDuringMove(t, source.peer, source.peer, at.script)
			if after := c.writes(t); at.sourceKeeps && after.Boot != before.Boot {
				t.Errorf("the guest has rebooted: %s, then %s", before, after)
			}
		})
	}
	c.checkCopies(t)
}

func startCounter(t *testing.T) *counter {
	t.Helper()
	b := newBed(t)
	b.limit = 10 * time.Minute
	b.kubectl(t, "", "patch", "clusters.quorate.io", "demo", "--type=json", "-p", allowMachines)
	for _, g := range b.guests {
		pack := exec.CommandContext(g.ctx, "sh", "-ec", packLibvirt, "sh",
			filepath.Join(g.bin, "stock-host-machines"), g.file("-files"), g.file("-state.img"), unalignedQEMU)
		pack.Stderr = os.Stderr
		beside.Must(t, errors.Join(pack.Run(), os.Truncate(g.file("-data.img"), 16<<20)))
		g.powerOn(t, startLibvirt)
	}
	client, err := b.lab.PID(lab.Client)
	beside.Must(t, err)
	listener, err := machineguest.Listen(client)
	beside.Must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	image, err := machineguest.Counter(counterID)
	beside.Must(t, err)

	b.kubectl(t, machineDisk, "apply", "-f", "-")
	b.mirrored(t, "vm").sh(t, fmt.Sprintf("echo %x | busybox xxd -r -p | dd of=/dev/drbd1 conv=fsync", image))
	t.Log("The disk is mirrored.")
	b.kubectl(t, counterMachine, "apply", "-f", "-")
	c := &counter{bed: b, listener: listener}
	t.Log("The guest runs:", c.writes(t))
	return c
}

// writes waits for a new write, and returns its report. It fails if any report so far shows a lost write or two guests.
func (c *counter) writes(t *testing.T) (latest machineguest.Report) {
	t.Helper()
	seen := len(c.listener.Reports(counterID))
	c.must(t, observe.Wait(c.ctx, c.limit, "the guest writes", func(context.Context) (bool, string, error) {
		time.Sleep(200 * time.Millisecond)
		for _, r := range slices.Backward(c.listener.Reports(counterID)[seen:]) {
			if latest = r; r.Kind == machineguest.Wrote {
				break
			}
		}
		return latest.Kind == machineguest.Wrote, "", nil
	}))
	_, err := machineguest.Check(c.listener.Reports(counterID))
	c.must(t, err)
	return latest
}

func (c *counter) moveLive(t *testing.T, source *guest) {
	first := c.writes(t)
	for move := range e2etest.Count(t, "QUORATE_MOVES", 10) {
		source.sh(t, allowLongPause)
		start := time.Now()
		c.kubectl(t, "", "quorate", "move", "vm", source.peer.name)
		if c.mirrored(t, "vm") != source.peer {
			t.Fatalf("move %d has left the guest on %s", move+1, source.name)
		}
		now := c.writes(t)
		if now.Boot != first.Boot {
			t.Fatalf("move %d has rebooted the guest: %s", move+1, now)
		}
		t.Logf("Move %d: paused for %s; %s", move+1, machineguest.LongestSilence(c.listener.Reports(counterID), start), now)
		source = source.peer
	}
	// Connected copies cannot both be primary unless the configuration allows it.
	for _, g := range c.guests {
		g.sh(t, `drbdsetup show --show-defaults 1 | grep -E 'allow-two-primaries\s+no'
			if dmesg | grep -E 'Split-Brain|conn\( Connected ->'; then false; fi`)
	}
	source.peer.until(t, `test -z "$(ls /dev/quorate; pgrep qemu; nft list tables bridge)"; dmsetup ls | grep 'No devices'`)
}

// cutDuringMove cuts the victim's power when the script has ended on the target. The survivor must run the guest alone.
func (c *counter) cutDuringMove(t *testing.T, target, victim *guest, script string) {
	t.Helper()
	target.until(t, "! test -b /dev/quorate/*")
	c.kubectl(t, "", "quorate", "move", "vm", target.name, "--wait=false")
	target.sh(t, script)
	victim.powerCut()
	c.must(t, observe.Wait(c.ctx, c.limit, "the group is online on "+victim.peer.name, func(ctx context.Context) (bool, string, error) {
		time.Sleep(500 * time.Millisecond)
		g, err := c.cluster.Group(ctx, "vm")
		if err != nil {
			return false, "", err
		}
		return g.Status.Owner == victim.peer.name && g.Status.State == v1alpha1.GroupOnline, observe.Describe(g), nil
	}))
	t.Logf("%s runs the guest alone: %s", victim.peer.name, c.writes(t))
	victim.powerOn(t, startLibvirt)
	victim.until(t, "grep cs:Connected /proc/drbd")
}

// checkCopies cuts the power of both hosts, and looks for the last acknowledged write on both disks.
func (c *counter) checkCopies(t *testing.T) {
	t.Helper()
	last := c.writes(t)
	for _, g := range c.guests {
		g.powerCut()
	}
	for _, g := range c.guests {
		disk, err := os.ReadFile(g.file("-data.img"))
		beside.Must(t, err)
		state, err := machineguest.ReadState(disk)
		if err != nil || state.Count < last.Count || state.Mismatches > 0 {
			t.Errorf("the copy on %s has %+v (%v) after %s", g.name, state, err, last)
		}
	}
	summary, err := machineguest.Check(c.listener.Reports(counterID))
	beside.Must(t, err)
	t.Logf("%d writes in %d boots", summary.Writes, summary.Boots)
}
