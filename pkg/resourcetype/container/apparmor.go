package container

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/containerd/containerd/v2/pkg/apparmor"

	"github.com/quorate/quorate/internal/proc"
)

const appArmorName = "quorate-default"

// appArmorRules forbid what containerd's default profile forbids: mounts, changes to the kernel through /proc and /sys,
// and signals and tracing outside containers. containerd's own generator needs text/template, which would double the
// size of the agent.
const appArmorRules = `profile ` + appArmorName + ` flags=(attach_disconnected,mediate_deleted) {
  capability, file, network, umount,
  signal receive,
  signal send peer=` + appArmorName + `,
  ptrace (readby,tracedby),
  ptrace (read,trace) peer=` + appArmorName + `,
  deny /proc/[^0-9]** w,
  deny /proc/{kcore,sysrq-trigger} r,
  deny /sys/** wklx,
  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** r,
}
`

// initAppArmor turns those rules into the profile for init systems, which may write below /sys/fs/cgroup.
var initAppArmor = []string{
	appArmorName, "quorate-init",
	"deny /sys/** wklx,", "deny /sys/{[^f]*,f[^s]*,fs/[^c]*,fs/c[^g]*,fs/cg[^r]*}/** wklx,",
}

// appArmorProfile returns the profile for containers, or "" on a host without AppArmor. It keeps a loaded profile of
// that name, which may be the administrator's.
func appArmorProfile(ctx context.Context, hasInit bool) (string, error) {
	if !apparmor.HostSupports() {
		return "", nil
	}
	name, rules := appArmorName, appArmorRules
	if hasInit {
		forInit := strings.NewReplacer(initAppArmor...)
		name, rules = forInit.Replace(name), forInit.Replace(rules)
	}
	loaded, _ := os.ReadFile("/sys/kernel/security/apparmor/profiles")
	if strings.Contains("\n"+string(loaded), "\n"+name+" (") {
		return name, nil
	}
	if _, err := os.Stat("/etc/apparmor.d/abi/3.0"); err == nil {
		rules = "abi <abi/3.0>,\n" + rules // with a later one, network excludes Unix sockets
	}
	load := proc.Command{Path: "/sbin/apparmor_parser", Args: []string{"--replace", "--skip-cache"}, Stdin: []byte(rules)}
	if _, err := proc.Output(ctx, load); err != nil {
		return "", fmt.Errorf("loading the AppArmor profile %s: %w", name, err)
	}
	return name, nil
}
