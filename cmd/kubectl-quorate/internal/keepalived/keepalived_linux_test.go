package keepalived

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// inOwnNetwork runs keepalived with the files in $0, on a link that leads nowhere. keepalived must enter the network
// namespace itself, because only the initial one reports processes.
const inOwnNetwork = `exec 2>&1; mount -t tmpfs none /run; ip netns add own
ip -n own link add deadend type veth peer name end; ip -n own address add 10.20.0.11/24 dev deadend
ip -n own link set deadend up; ip -n own link set end up
until ip -n own link show deadend | grep -q 'state UP'; do sleep 0.01; done
exec /usr/sbin/keepalived -nlPDG --namespace own -f $0/conf`

var electionResult = regexp.MustCompile(`\((V|Opposite)\) Entering MASTER STATE`)

func trackingInstance(name string, id int, list, entry string) string {
	return lines(fmt.Sprintf("vrrp_instance %s {;interface deadend;version 3;advert_int 0.01;virtual_router_id %d;"+
		"virtual_ipaddress {;10.20.0.%[2]d/24;};%s {;%s;};}", name, id, list, entry))
}

// keepalivedServes reports whether the real keepalived takes the address of V. It logs no initial FAULT, so the
// instance Opposite tracks the reverse of the check.
func keepalivedServes(t *testing.T, text string) bool {
	t.Helper()
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "conf"), []byte(text), 0o600))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	cmd := exec.CommandContext(ctx, "sh", "-ec", inOwnNetwork, dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	defer func() {
		cancel()
		_ = cmd.Wait()
	}()
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	var log []string
	for lines := bufio.NewScanner(out); lines.Scan(); log = append(log, lines.Text()) {
		if strings.Contains(lines.Text(), "process event listen") {
			t.Skip("keepalived cannot track processes here, as in a container: " + lines.Text())
		}
		if state := electionResult.FindStringSubmatch(lines.Text()); state != nil {
			return state[1] == "V"
		}
	}
	t.Fatalf("keepalived has not decided:\n%s\n%s", text, strings.Join(log, "\n"))
	return false
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// daemonChecks are about the process `PATH 600 700`, whose name is NAME.
var daemonChecks = map[string][]string{
	"vrrp_script": {
		`script "/usr/bin/pgrep -f NAME";fall 2`, `script "/usr/bin/pgrep -f NAME";weight 0 reverse`,
		`script "pgrep -x NAME"`, `script "/bin/sh -c 'pgrep -f NAME && true'"`,
	},
	"vrrp_track_process": {
		"process NAME", "process NAME;quorum 2", "process NAME;quorum_max 1", "process NAME;quorum_max 0",
		"process NAME;weight 0 reverse", "process PATH;full_command", "process NAME;full_command",
		"process PATH 600 700", "process PATH 600", "process PATH 600;param_match exact",
		"process PATH 60;param_match initial", "process PATH 600;param_match initial",
		"process PATH 60;param_match partial", "process PATH 600;param_match partial",
		"process PATH;param_match exact", "process PATH;param_match initial", "process PATH;param_match partial",
	},
}

func TestChecksAgreeWithKeepalived(t *testing.T) {
	need.Test(t, need.Network, need.Programs("/usr/sbin/keepalived", "pgrep"))
	name := fmt.Sprint("edge", os.Getpid())
	path := filepath.Join(t.TempDir(), name)
	must(t, os.Symlink("/bin/sleep", path))
	lists := map[string]string{"vrrp_script": trackScript, "vrrp_track_process": trackProcess}
	timeouts := map[string]string{"vrrp_script": ";timeout 30"}
	for daemons := range 3 {
		for block, checks := range daemonChecks {
			for _, check := range checks {
				text := lines(block+" s {;"+check+timeouts[block]+";}") + trackingInstance("V", 80, lists[block], "s")
				text = strings.NewReplacer("NAME", name, "PATH", path).Replace(text)
				r, err := tryImport(true, text)
				must(t, err)
				var failure error
				for _, resource := range r.Resources {
					if app := resource.Spec.GenericApplication; app != nil {
						failure = runChecks(t.Context(), "/", app.Health)
					}
				}
				opposite := "s weight 0 reverse"
				if strings.Contains(check, "reverse") {
					opposite = "s weight 0 noreverse"
				}
				text += trackingInstance("Opposite", 81, lists[block], opposite)
				if serves := keepalivedServes(t, text); serves != (failure == nil) {
					t.Errorf("%s, with %d daemons: keepalived serves: %t; the import: %v", check, daemons, serves, failure)
				}
			}
		}
		daemon := exec.CommandContext(t.Context(), path, "600", "700")
		must(t, daemon.Start())
		t.Cleanup(func() { _ = daemon.Wait() })
	}
}
