package drbd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/observe"
	"github.com/quorate/quorate/test/vm/machine"
)

// bootScript runs the agent as a service manager would. The guest's root file system is new at each boot, and its disks are kept.
// The guardian starts first, because the agent would start one after another while the first is still loading.
// Without timer slack, the Go runtime's shortest sleeps end before the emulated CPU can switch tasks, and the agent starves the kernel.
// On a busy machine its nice value of -20 does the same, so it gets a cgroup with an ordinary CPU weight.
const bootScript = `hostname %[1]s
mkdir -p /var/lib/quorate /dev/disk/by-partlabel
mount /dev/vdc /var/lib/quorate
ln -s /dev/vdd /dev/disk/by-partlabel/quorate-files
%[2]s
echo 1000000 >/proc/$$/timerslack_ns
export GOGC=400 GODEBUG=asyncpreemptoff=1
mkdir -p /run/quorate
./quorate-agent guardian --run-dir /run/quorate --cgroup-root /sys/fs/cgroup/quorate &
until [ -s /run/quorate/guardian.pid ]; do sleep 1; done
./helper shell 10.77.2.%[3]d:7000 &
echo +cpu >/sys/fs/cgroup/cgroup.subtree_control
mkdir /sys/fs/cgroup/agent
echo $$ >/sys/fs/cgroup/agent/cgroup.procs
while :; do
  ${launcher:-} ./quorate-agent run --node %[1]s --cluster demo --kubeconfig kubeconfig --cgroup-root /sys/fs/cgroup/quorate &
  echo $! >/run/agent.pid
  wait $!
  sleep 1
done`

// guest is a host of the cluster.
type guest struct {
	*bed
	name string
	// number is the last octet of its addresses.
	number int
	peer   *guest

	// cut and ended belong to the current boot.
	cut   context.CancelFunc
	ended chan struct{}
}

func (g *guest) file(suffix string) string { return filepath.Join(g.dir, g.name+suffix) }

// provision gives the guest its disks and its agent's credentials.
func (g *guest) provision(t *testing.T) {
	t.Helper()
	kubeconfig, err := g.lab.Exec(t.Context(), g.name, "cat", "/opt/quorate/etc/agent.kubeconfig")
	beside.Must(t, err)
	beside.Must(t, os.WriteFile(g.file(".kubeconfig"), []byte(kubeconfig), 0o600))
	for _, disk := range []string{"-state.img", "-data.img"} {
		beside.Must(t, errors.Join(os.WriteFile(g.file(disk), nil, 0o600), os.Truncate(g.file(disk), 64<<20)))
	}
	beside.Must(t, exec.CommandContext(t.Context(), "mkfs.ext4", "-q", g.file("-state.img")).Run())
}

// powerOn boots the guest without waiting for it. prepare runs before the agent starts.
func (g *guest) powerOn(t *testing.T, prepare string) {
	t.Helper()
	g.boot(t, machine.Spec{
		Script: fmt.Sprintf(bootScript, g.name, prepare, g.number),
		Files: map[string]string{
			"quorate-agent": filepath.Join(g.bin, "quorate-agent"), "helper": filepath.Join(g.dir, "helper"), "kubeconfig": g.file(".kubeconfig"),
		},
	})
}

// boot adds the guest's disks, networks and log to spec, and starts it.
func (g *guest) boot(t *testing.T, spec machine.Spec) {
	t.Helper()
	log, err := os.OpenFile(g.lab.LogFile(g.name, "guest"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	beside.Must(t, err)
	spec.Dir, spec.Output, spec.Limit = g.image, log, time.Hour
	spec.Disks = []string{g.file("-state.img"), g.file("-data.img")}
	for i, network := range []string{"hb", "lan", "mgmt"} {
		tap, err := g.lab.Tap(network)
		beside.Must(t, err)
		spec.NICs = append(spec.NICs, machine.NIC{Tap: tap, Address: netip.MustParsePrefix(fmt.Sprintf("10.77.%d.%d/24", i+1, g.number))})
	}
	ctx, cut := context.WithCancel(context.Background())
	ended := make(chan struct{})
	g.cut, g.ended = cut, ended
	go func() {
		defer close(ended)
		result, err := machine.Run(ctx, spec)
		fmt.Fprintf(log, "---- power off; the console was:\n%s\n", result.Console)
		if ctx.Err() == nil {
			g.abort(fmt.Errorf("%s went down by itself: %w", g.name, errors.Join(err, result.Err())))
		}
		for _, nic := range spec.NICs {
			nic.Tap.Close()
		}
		log.Close()
	}()
}

// powerCut kills the guest, which loses whatever it has not written to its disks.
func (g *guest) powerCut() {
	if g.cut != nil {
		g.cut()
		<-g.ended
	}
}

func (g *guest) post(ctx context.Context, port int, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, fmt.Sprintf("http://10.77.2.%d:%d/", g.number, port), strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Close = port == shellPort // a connection from before a power cut would hang
	response, err := g.http.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	out, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", g.name, body, out)
	}
	return strings.TrimSpace(string(out)), err
}

// sh runs a script in the guest and returns its output.
func (g *guest) sh(t *testing.T, script string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(g.ctx, g.limit)
	defer cancel()
	out, err := g.post(ctx, shellPort, script)
	g.must(t, err)
	return out
}

// until waits until a script succeeds in the guest.
func (g *guest) until(t *testing.T, script string) {
	t.Helper()
	g.must(t, observe.Wait(g.ctx, g.limit, g.name+": "+script, func(ctx context.Context) (bool, string, error) {
		_, err := g.post(ctx, shellPort, script)
		if err != nil {
			time.Sleep(time.Second) // processes are expensive under emulation
		}
		return err == nil, "", err
	}))
}

// drop discards the packets that match any of the nftables expressions, in both directions.
func (g *guest) drop(t *testing.T, matches ...string) {
	t.Helper()
	rules := strings.Join(matches, " drop; ") + " drop;"
	g.sh(t, fmt.Sprintf(`echo 'table ip fault {
chain in { type filter hook input priority 0; %[1]s }
chain out { type filter hook output priority 0; %[1]s }
}' | nft -f -`, rules))
}

func (g *guest) cutReplication(t *testing.T, port int32) {
	t.Helper()
	g.drop(t, fmt.Sprint("tcp sport ", port), fmt.Sprint("tcp dport ", port))
}

// partition separates the guest from its peer and from other addresses. Clients still reach it.
func (g *guest) partition(t *testing.T, others ...string) {
	t.Helper()
	set := strings.Join(append(others, fmt.Sprint("10.77.1.", g.peer.number), fmt.Sprint("10.77.2.", g.peer.number)), ", ")
	g.drop(t, "ip saddr { "+set+" }", "ip daddr { "+set+" }")
}

func (g *guest) heal(t *testing.T) {
	t.Helper()
	g.sh(t, "nft delete table ip fault")
}
