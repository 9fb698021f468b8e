package migration

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/lab"
)

var hosts = []string{"node-a", "node-b", "node-c"}

// group describes what a group of testdata/cib.xml puts on its host.
type group struct {
	name, address, mount string
	// command is the beginning of its main process's command line.
	command string
	parts   int
}

var (
	shop   = group{name: "shop", address: "10.77.2.101", mount: "/srv/shop", command: "/opt/quorate/bin/quorate-visits", parts: 3}
	www    = group{name: "www", address: "10.77.2.102", command: "nginx: master", parts: 2}
	groups = []group{shop, www}
)

// sample finds the parts of all groups on all hosts that have power.
func sample(l *lab.Lab) (map[group][]part, error) {
	found := map[group][]part{}
	for _, host := range hosts {
		pid, err := l.PID(host)
		if err != nil {
			continue
		}
		add := func(g group, kind, id string, byQuorate bool) {
			p := part{host: host, product: pacemaker, kind: kind, id: id}
			if byQuorate {
				p.product = quorate
			}
			found[g] = append(found[g], p)
		}
		if err := errors.Join(addresses(pid, add), mounts(pid, add), processes(pid, add)); err != nil {
			return nil, fmt.Errorf("inspect %s: %w", host, err)
		}
	}
	return found, nil
}

type addPart func(g group, kind, id string, byQuorate bool)

// addresses tells the products apart by a flag that testdata/host.sh makes IPaddr2 set.
func addresses(pid int, add addPart) error {
	namespace, err := netns.GetFromPid(pid)
	if err != nil {
		return err
	}
	defer namespace.Close()
	handle, err := netlink.NewHandleAt(namespace, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer handle.Close()
	all, err := handle.AddrList(nil, netlink.FAMILY_V4)
	for _, g := range groups {
		var byPacemaker, byQuorate bool
		for _, a := range all {
			if a.IP.String() != g.address {
				continue
			}
			// While Quorate restores a removed address, it also has it as a /32 with that flag.
			if bits, _ := a.Mask.Size(); bits == 32 || a.Flags&unix.IFA_F_NOPREFIXROUTE == 0 {
				byQuorate = true
			} else {
				byPacemaker = true
			}
		}
		if byPacemaker {
			add(g, "address", "", false)
		}
		if byQuorate {
			add(g, "address", "", true)
		}
	}
	return err
}

// mounts tells the products apart by an option that only Quorate sets.
func mounts(pid int, add addPart) error {
	table, err := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", pid))
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		for _, g := range groups {
			if fields[4] == g.mount {
				add(g, "mount", fields[0], strings.Contains(line, "errors=remount-ro"))
			}
		}
	}
	return err
}

// processes recognises Quorate's by their environment or, because nginx overwrites that, by their cgroup.
func processes(pid int, add addPart) error {
	proc := fmt.Sprintf("/proc/%d/root/proc", pid)
	own, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", pid))
	if err != nil {
		return err
	}
	// Until a booting host has its own root, this is the lab's /proc, which lists the processes of all hosts.
	if first, err := os.Readlink(proc + "/1/ns/pid"); err != nil || first != own {
		return err
	}
	entries, err := os.ReadDir(proc)
	for _, entry := range entries {
		if name := entry.Name(); name[0] < '0' || name[0] > '9' {
			continue
		}
		read := func(file string) []byte {
			content, _ := os.ReadFile(filepath.Join(proc, entry.Name(), file)) // empty if the process has exited
			return content
		}
		command := read("cmdline")
		for _, g := range groups {
			if !bytes.HasPrefix(command, []byte(g.command)) {
				continue
			}
			if environment, cgroup := read("environ"), read("cgroup"); len(environment) > 0 && len(cgroup) > 0 {
				add(g, "process", entry.Name(), bytes.Contains(environment, []byte("QUORATE_RESOURCE=")) || bytes.Contains(cgroup, []byte("/ocf-")))
			}
		}
	}
	return err
}
