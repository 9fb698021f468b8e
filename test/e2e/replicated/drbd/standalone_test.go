package drbd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/barehosts"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
	"github.com/quorate/quorate/test/vm/machine"
)

// packageBootScript lays the package's files over the guest's, and adapts the agent to emulation as bootScript does. The agent
// waits until the test has slowed the heartbeats down, because a stall of one second would make it fence the host.
// etcd runs in the guest, and the stateless servers on the lab's host of the same name (see internal/offload).
// One emulated CPU is too slow for the API's host, so the guests have two. Each Go program still uses only one, because its
// idle threads would otherwise spin on the other.
const packageBootScript = `set -e
hostname %[1]s
mount /dev/vdc /mnt
for dir in usr etc; do
  mkdir /mnt/work-$dir
  mount -t overlay -o lowerdir=/$dir,upperdir=/mnt/$dir,workdir=/mnt/work-$dir package /$dir
done
mkdir -p /dev/disk/by-partlabel /run/quorate /etc/systemd/system/quorate-agent.service.d
ln -s /dev/vdd /dev/disk/by-partlabel/quorate-api
cat >/etc/systemd/system/quorate-agent.service.d/emulation.conf <<END
[Service]
ExecStartPre=/bin/sh -c 'until [ -e /run/agent-may-start ]; do sleep 1; done'
TimeoutStartSec=infinity
TimerSlackNSec=10000000
Environment=GOGC=400 GOMAXPROCS=1 GODEBUG=asyncpreemptoff=1
CPUWeight=100
StandardOutput=file:/dev/ttyS1
END
for program in kube-apiserver kube-controller-manager quorate-manager; do
  rm /usr/lib/quorate/$program
  cat >/usr/lib/quorate/$program <<END
#!/bin/sh
[ "\$1" != --version ] || exec echo %[4]s
[ $program != quorate-manager ] || set -- "\$@" --leader-elect=false
GODEBUG=asyncpreemptoff=1 GOGC=400 GOMAXPROCS=1 exec /payload/offload run %[3]s "\$0" "\$@"
END
done
mv /usr/lib/quorate/etcd /usr/lib/quorate/etcd.real
ln -s /usr/lib/quorate/etcd.real /payload/etcd
printf '#!/bin/sh\nGODEBUG=asyncpreemptoff=1 GOGC=400 GOMAXPROCS=1 exec /payload/etcd "$@" --log-level=error --heartbeat-interval=500 --election-timeout=2500' >/usr/lib/quorate/etcd
chmod +x /usr/lib/quorate/etcd /usr/lib/quorate/kube-* /usr/lib/quorate/quorate-manager
echo 10000000 >/proc/$$/timerslack_ns
export GOGC=400 GOMAXPROCS=1 GODEBUG=asyncpreemptoff=1
quorate-agent guardian --run-dir /run/quorate --cgroup-root /sys/fs/cgroup/quorate &
until [ -s /run/quorate/guardian.pid ]; do sleep 1; done
./helper shell 10.77.2.%[2]d:7000`

// nativeCLI runs the command line on the lab's host that has the API server.
const nativeCLI = "export KUBECONFIG=" + pki.RunDir + "/controller-manager.conf; "

const slowCluster = `{"spec": {
"heartbeat": {"interval": "3s", "threshold": 10},
"selfFence": {"timeout": "20s"},
"resourceTypes": [{"type": "GenericApplication", "pendingTimeout": "10m", "deadlockTimeout": "15m", "looksAliveInterval": "10m", "isAliveInterval": "10m"}]}}`

// TestStandalone forms a cluster from the package, with the API's data on a ReplicatedDisk and an arbiter as the witness. It cuts
// the power of the API's host during writes, and finds every acknowledged write on the other host.
func TestStandalone(t *testing.T) {
	outside := e2etest.Bare(t, 2)
	b := newGuests(t, outside.Lab)
	b.limit = 12 * time.Minute
	first, second := b.guests[0], b.guests[1]
	began := time.Now()
	reached := func(step string) { t.Logf("%s: %s", time.Since(began).Round(time.Second), step) }
	for _, g := range b.guests {
		g.bootWithPackage(outside)
	}
	outside.Install("quorate-arbiter", "node-a")
	addArbiter := strings.TrimSpace(outside.Host("node-a").Run("quorate-arbiter add quorate --address 10.77.3.11 2>/dev/null"))

	join := first.initCluster(outside)
	reached("init has finished")
	outside.Host(first.name).Run(nativeCLI + addArbiter + " --interval 6s --timeout 10m")
	second.sh(t, "touch /run/agent-may-start; "+join+" --timeout 10m")
	reached("join has finished")
	b.await(t, "the API's data is on the disk", func(ctx context.Context) error {
		server, err := b.cluster.Resource(ctx, snapshot.ControlPlaneGroup+"-server")
		if err == nil && len(server.Spec.PossibleOwners) > 0 {
			err = errors.New("the API is still pinned")
		}
		return err
	})
	primary := b.mirrored(t, snapshot.ControlPlaneGroup)
	reached("the API's disk is mirrored")

	acknowledged := b.writeUntilPowerCut(t, primary)
	reached(fmt.Sprintf("%s has lost power after %d acknowledged writes", primary.name, len(acknowledged)))
	b.await(t, "the API accepts writes again", func(ctx context.Context) error { return b.cluster.Create(ctx, newEntry()) })
	reached("the API is back")
	var stored corev1.ConfigMapList
	b.must(t, b.cluster.List(b.ctx, &stored, client.InNamespace(metav1.NamespaceDefault)))
	for _, name := range acknowledged {
		if !slices.ContainsFunc(stored.Items, func(c corev1.ConfigMap) bool { return c.Name == name }) {
			t.Errorf("the acknowledged write %s is lost", name)
		}
	}
	primary.peer.sh(t, "grep '^/dev/drbd[0-9]* /var/lib/quorate-control-plane/' /proc/mounts")
}

// bootWithPackage gives the guest a disk with the package's files, and a blank one. The guest has no dpkg.
func (g *guest) bootWithPackage(outside *e2etest.Test) {
	t, native := outside.T, outside.Host(g.name)
	t.Helper()
	outside.Install("quorate", g.name)
	offload, address := filepath.Join(g.dir, "offload"), fmt.Sprintf("10.77.3.%d:7002", g.number-10)
	upload := lab.Streams{In: strings.NewReader(outside.ReadFile(offload))}
	beside.Must(t, g.lab.ExecStreams(g.ctx, upload, g.name, "sh", "-ec", "cat >/usr/bin/offload; chmod +x /usr/bin/offload"))
	native.Run("systemd-run --unit offload /usr/bin/offload serve " + address)
	version := strings.TrimSpace(native.Run("/usr/lib/quorate/kube-apiserver --version"))

	const script = `dpkg-deb -x "$1"/quorate_*_amd64.deb "$2"; mkfs.ext4 -q -d "$2" "$3" 1G; rm -r "$2"; truncate -s 1G "$4"`
	cmd := exec.CommandContext(g.ctx, "sh", "-ec", script, "sh",
		barehosts.Options("", 0).Packages, g.file("-files"), g.file("-state.img"), g.file("-data.img"))
	cmd.Stderr = os.Stderr
	beside.Must(t, cmd.Run())
	g.boot(t, machine.Spec{
		Script: fmt.Sprintf(packageBootScript, g.name, g.number, address, version), UnderSystemd: true, MemoryMB: 1024, CPUs: 2,
		Files: map[string]string{"helper": filepath.Join(g.dir, "helper"), "offload": offload},
	})
}

// initCluster runs init, connects the test to the API, and returns the join command.
func (g *guest) initCluster(outside *e2etest.Test) string {
	t := outside.T
	t.Helper()
	g.until(t, "true")
	printed := make(chan string, 1)
	go func() {
		out, err := g.post(g.ctx, shellPort,
			"quorate init --address "+barehosts.APIAddress+" --replicated-disk /dev/disk/by-partlabel/quorate-api --timeout 15m")
		if err != nil {
			g.abort(err)
		}
		printed <- out
	}()
	const kubectl = nativeCLI + "test -e $KUBECONFIG && /usr/lib/quorate/kubectl "
	g.await(t, "the Cluster is slowed down", func(context.Context) error {
		_, err := outside.Host(g.name).Try(kubectl+`patch clusters.quorate.io quorate --request-timeout 20s --type merge -p "$1"`, slowCluster)
		return err
	})
	g.sh(t, "touch /run/agent-may-start")
	join := regexp.MustCompile(`(?m)^\s*quorate join .*`).FindString(<-printed)
	g.must(t, context.Cause(g.ctx))

	g.must(t, barehosts.ConnectWith(g.ctx, g.lab, g.name, outside.Host(g.name).Run(kubectl+"config view --flatten --minify")))
	var err error
	g.cluster, err = observe.New(g.lab.Kubeconfig(), v1alpha1.SystemNamespace)
	g.must(t, err)
	return strings.TrimSpace(join)
}

// await retries a request slowly, because the guests have no time to spare.
func (b *bed) await(t *testing.T, what string, try func(context.Context) error) {
	t.Helper()
	b.must(t, observe.Wait(b.ctx, b.limit, what, func(ctx context.Context) (bool, string, error) {
		tick.Sleep(ctx, 2*time.Second)
		ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		err := try(ctx)
		return err == nil, "", err
	}))
}

func newEntry() *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, GenerateName: "entry-"}}
}

// writeUntilPowerCut creates ConfigMaps, and cuts the guest's power meanwhile. It returns those that were acknowledged.
func (b *bed) writeUntilPowerCut(t *testing.T, g *guest) (names []string) {
	t.Helper()
	const writesBeforeCut = 50
	ctx, cancel := context.WithTimeout(b.ctx, b.limit)
	defer cancel()
	for {
		entry := newEntry()
		if err := b.cluster.Create(ctx, entry); err != nil {
			if len(names) < writesBeforeCut {
				b.must(t, err)
			}
			<-ctx.Done()
			return names
		}
		if names = append(names, entry.Name); len(names) == writesBeforeCut {
			time.AfterFunc(time.Second, func() {
				g.powerCut()
				cancel()
			})
		}
	}
}
