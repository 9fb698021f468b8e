package e2e

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/observe"
)

// badHost is where all that cannot work is tried; badPatience is more than any of it may take to fail. What hangs has a pendingTimeout of 2s.
const (
	badHost     = "node-c"
	badPatience = 15 * time.Second
)

// badInput are resources that cannot work on badHost, each in a group of its own, by their names.
var badInput = map[string]struct {
	// spec is the resource's: type, parameters, and what else it needs.
	spec string
	// below is a resource that it depends on, which goes online.
	below string
	// says are words of the message: what is wrong, and what to do.
	says []string
}{
	"port-in-use": {
		spec: `type: GenericApplication, genericApplication: {command: [/opt/quorate/bin/quorate-visits, --listen, ":8190", --file, /tmp/bad-port]}`,
		says: []string{":8190", "address already in use"},
	},
	"port-in-use-probed": { // whoever has the port answers the health check, and is not taken for the resource
		spec: `type: GenericApplication, genericApplication: {command: [/opt/quorate/bin/quorate-visits, --listen, ":8190", --file, /tmp/bad-port],
    health: {isAlive: {tcp: {port: 8190}}}}`,
		says: []string{":8190", "address already in use"},
	},
	"address-in-use": {
		spec: `type: IPAddress, ipAddress: {network: lan, address: 10.77.2.160/24}`,
		says: []string{"10.77.2.160 is in use on the network of lan0", "choose another"},
	},
	"address6-in-use": {
		spec: `type: IPAddress, ipAddress: {network: lan, address: "fd77:2::160/64"}`,
		says: []string{"fd77:2::160 is in use on the network of lan0", "choose another"},
	},
	"no-program": {
		spec: `type: GenericApplication, genericApplication: {command: [/opt/no/such/program]}`,
		says: []string{"/opt/no/such/program", "install the program"},
	},
	"no-systemd": { // with systemd, a unit that is missing: TestGuestRefused
		spec: `type: GenericService, genericService: {unit: no-such.service}`,
		says: []string{"systemd", "is not running on this host"},
	},
	"no-image": {
		spec: `type: Container, container: {image: quorate.test/none:1, pullPolicy: Never}`,
		says: []string{"quorate.test/none:1", "ctr -n quorate images import FILE"},
	},
	"no-agent": {
		spec: `type: OCF, ocf: {provider: heartbeat, agent: ngimx}`,
		says: []string{"ngimx", "nginx"},
	},
	"littered": {
		spec: `type: LoopbackDisk, loopbackDisk: {file: /run/shelf/littered.img, size: 16Mi, mountPath: /srv/quorate/bad-littered}`,
		says: []string{"/srv/quorate/bad-littered is not empty", "forgotten", "move it away"},
	},
	"other-file-system": {
		spec: `type: LoopbackDisk, loopbackDisk: {file: /run/shelf/other.img, size: 16Mi, fsType: xfs, mountPath: /srv/quorate/bad-other}`,
		says: []string{"/run/shelf/other.img", "ext4, not xfs", "correct fsType"},
	},
	"full-storage": {
		spec: `type: LoopbackDisk, loopbackDisk: {file: /run/brim/disk.img, size: 16Mi, mountPath: /srv/quorate/bad-brim}`,
		says: []string{"/run/brim/disk.img", "no space left on the storage"},
	},
	"full-disk": {
		below: `type: LoopbackDisk, loopbackDisk: {file: /run/shelf/full.img, size: 16Mi, mountPath: /srv/quorate/bad-full}`,
		spec:  `type: GenericApplication, genericApplication: {command: [/bin/dd, if=/dev/zero, of=/srv/quorate/bad-full/all, bs=1M]}`,
		says:  []string{"/srv/quorate/bad-full/all", "No space left on device"},
	},
	"dns-refused": {
		below: `type: IPAddress, ipAddress: {network: lan, address: 10.77.2.161/24}`,
		spec: `type: NetworkName, pendingTimeout: 2s,
    networkName: {name: refused, dns: {server: 10.77.2.250, zone: example.org, required: true}}`,
		says: []string{"refused is not registered", "REFUSED", "tsigSecretRef"},
	},
	"agent-babbles": {
		spec: `type: OCF, ocf: {provider: bad, agent: babbles}`,
		says: []string{"bad/babbles", "meta-data", "see what `"},
	},
	"agent-hangs": {
		spec: `type: OCF, pendingTimeout: 2s, ocf: {provider: bad, agent: hangs}`,
		says: []string{"bad/hangs start timed out", "pendingTimeout"},
	},
	"forks-away": {
		spec: `type: GenericApplication, genericApplication: {command: [/bin/sh, -c, "setsid sleep 100001 & exit 0"]}`,
		says: []string{"left 1 processes behind: a Daemon must stay in the foreground"},
	},
	"ignores-sigterm": {
		spec: `type: GenericApplication, pendingTimeout: 2s, genericApplication: {
    command: [/bin/sh, -c, "trap '' TERM; while :; do sleep 0.1; done"], health: {isAlive: {tcp: {port: 9}}}}`,
		says: []string{"not ready", "127.0.0.1:9"},
	},
	"clings": { // it is online, and will not end when it is deleted
		spec: `type: GenericApplication, genericApplication: {command: [/bin/sh, -c, "trap '' TERM; while :; do sleep 0.1; done"], stop: {timeout: 1s}}`,
	},
}

// badManifests are the objects of badInput.
func badManifests() (groups, resources string) {
	var all, allGroups strings.Builder
	for name, bad := range badInput {
		resource := func(suffix, more, spec string) {
			fmt.Fprintf(&all, `---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: bad-%[1]s%[2]s, namespace: demo}
spec: {groupName: bad-%[1]s, possibleOwners: [%[3]s], restart: {policy: Never}, %[4]s%[5]s}
`, name, suffix, badHost, more, spec)
		}
		fmt.Fprintf(&allGroups, "---\napiVersion: quorate.io/v1alpha1\nkind: ResourceGroup\nmetadata: {name: bad-%s, namespace: demo}\nspec: {clusterName: demo, preferredOwners: [%s]}\n", name, badHost)
		more := ""
		if bad.below != "" {
			resource("-below", "", bad.below)
			more = fmt.Sprintf("dependsOn: [{name: bad-%s-below}], ", name)
		}
		resource("", more, bad.spec)
	}
	return allGroups.String(), all.String()
}

// spoil makes badHost, and the network, what badInput needs; the host's own copy of the OCF agents gets two that are no good.
const (
	spoil = `
mkdir -p /run/shelf /run/brim /run/agents/bad /srv/quorate/bad-littered
touch /srv/quorate/bad-littered/forgotten
mount -t tmpfs -o size=128k brim /run/brim
truncate -s 16M /run/shelf/other.img
mkfs.ext4 -q /run/shelf/other.img
cp -a /usr/lib/ocf/resource.d/. /run/agents/
printf '#!/bin/sh\necho hello, world\n' > /run/agents/bad/babbles
cat > /run/agents/bad/hangs <<'END'
#!/bin/sh
case $1 in
meta-data) echo '<?xml version="1.0"?><resource-agent name="hangs"><version>1.0</version><longdesc>x</longdesc><shortdesc>x</shortdesc><parameters/><actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="monitor" timeout="20s" interval="10s"/><action name="meta-data" timeout="5s"/></actions></resource-agent>';;
start) trap '' TERM; setsid sleep 100002 & while :; do sleep 0.1; done;;
monitor) exit 7;;
esac
END
chmod 755 /run/agents/bad/*
mount --bind /run/agents /usr/lib/ocf/resource.d
setsid /opt/quorate/bin/quorate-visits --listen :8190 --file /tmp/foreign >/dev/null 2>&1 </dev/null &`
	unspoil = `set +e
pkill -f '[q]uorate-visits --listen :8190 --file /tmp/foreign'
umount /usr/lib/ocf/resource.d; umount /run/brim
rm -rf /run/shelf /run/brim /run/agents /srv/quorate/bad-littered`
	rival   = `ip addr add 10.77.2.160/24 dev lan0; ip addr add fd77:2::160/64 dev lan0 nodad`
	unrival = `set +e; ip addr del 10.77.2.160/24 dev lan0; ip addr del fd77:2::160/64 dev lan0`
)

// permitBad lets groups of the namespace demo use the files of spoil and systemd, until the end of the test.
func permitBad(c *e2etest.Test) {
	c.Helper()
	const name = "bad"
	change := func(c *e2etest.Test, entries ...v1alpha1.AllowedResourceTypes) {
		demo := c.DemoCluster()
		c.Edit(demo, func() {
			demo.Spec.AllowedResourceTypes = append(slices.DeleteFunc(demo.Spec.AllowedResourceTypes,
				func(a v1alpha1.AllowedResourceTypes) bool { return a.Name == name }), entries...)
		})
	}
	change(c, v1alpha1.AllowedResourceTypes{
		Name: name, Namespaces: []string{"demo"}, Types: []string{string(v1alpha1.TypeLoopbackDisk), string(v1alpha1.TypeGenericService)},
		MountRoots: []string{"/srv/quorate"}, Devices: []string{"/run/shelf/*", "/run/brim/*"},
	})
	c.Defer(func(c *e2etest.Test) { change(c) })
}

// traces is all that resources could leave on a host: processes, mounts, addresses, control groups, attached loop devices, records.
func traces(c *e2etest.Test, host string) []string {
	c.Helper()
	out := c.Host(host).Run(`
for p in /proc/[0-9]*; do
  tr '\0' ' ' 2>/dev/null < $p/cmdline | grep -v -e "^sh -ec" -e "^tr " -e "^grep " -e containerd -e "^quorate-agent monitor" | sed 's/^/process /'
done
awk '{print "mount", $5}' /proc/self/mountinfo
ip -o addr | awk '{print "address", $2, $4}'
find /sys/fs/cgroup/ -type d -path '*quorate*' | sed 's/^/control group /'
losetup -a | grep -e shelf -e brim || true
ls /run/quorate/resources /run/quorate/groups`)
	lines := strings.Split(out, "\n")
	slices.Sort(lines)
	return lines
}

// becomes waits until the resource is in the state, with a message that has the words, and returns the message and when the state began. A call that
// took too long may say why a moment after it was given up.
func becomes(c *e2etest.Test, name string, state v1alpha1.ResourceState, says ...string) (message string, at time.Time) {
	c.Helper()
	if err := observe.Wait(c.Ctx, badPatience, fmt.Sprintf("%s is %s and says %q", name, state, says), func(ctx context.Context) (bool, string, error) {
		r, err := c.Cluster.Resource(ctx, name)
		if err != nil {
			return false, "", err
		}
		if r.Status.State != state || r.Status.LastTransitionTime == nil {
			return false, fmt.Sprintf("%s: %s", r.Status.State, r.Status.Message), nil
		}
		message, at = r.Status.Message, r.Status.LastTransitionTime.Time
		return !slices.ContainsFunc(says, func(word string) bool { return !strings.Contains(message, word) }), message, nil
	}); err != nil {
		c.Error(err)
	}
	return message, at
}

// What cannot work on a host ends in Failed, in time, with a message that says what is wrong and what to do; when it is deleted, nothing of it is
// left on the host.
func TestBadInput(t *testing.T) {
	c := bed.Begin(t)
	nameServer(c, base64.StdEncoding.EncodeToString([]byte("nobody here has this key")))
	beside.RunContainerd(t, c.Ctx, c.Lab, badHost)
	beside.ImportImage(t, c.Ctx, c.Lab, badHost, beside.SaveImage(t, containertest.Box("quorate.test/some:1")))
	c.Defer(func(c *e2etest.Test) { beside.StopContainerd(c.Ctx, c.Lab, badHost) })
	c.Defer(func(c *e2etest.Test) {
		_, _ = c.Host(badHost).Try(unspoil)
		_, _ = c.Host("client").Try(unrival)
	})
	c.Host(badHost).Run(spoil)
	c.Host("client").Run(rival)
	permitBad(c)
	before := traces(c, badHost)

	// The groups must be assigned before their resources exist. The manager does not assign a group to a node that has already reported its image
	// as missing, and a resource that no agent has tried has no state.
	groups, resources := badManifests()
	c.Create(groups)
	for name := range badInput {
		c.AwaitGroup("bad-"+name, "is assigned", func(g *v1alpha1.ResourceGroup) bool { return g.Status.Owner == badHost })
	}
	began := time.Now()
	c.Create(resources)
	for name, bad := range badInput {
		state := v1alpha1.ResourceFailed
		if bad.says == nil {
			state = v1alpha1.ResourceOnline
		}
		message, at := becomes(c, "bad-"+name, state, bad.says...)
		t.Logf("%-20s %5.1fs  %s", name, at.Sub(began).Seconds(), message)
		if took := at.Sub(began); took > badPatience {
			t.Errorf("%s is %s after %s only", name, state, took)
		}
		if bad.below != "" {
			becomes(c, "bad-"+name+"-below", v1alpha1.ResourceOnline)
		}
	}
	c.Delete(groups + resources)
	c.Await("nothing is left on "+badHost, func(ctx context.Context) (bool, string, error) {
		diff := cmp.Diff(before, traces(c, badHost))
		return diff == "", diff, nil
	})
	t.Logf("all of it took %s", time.Since(began).Round(time.Second))
}
