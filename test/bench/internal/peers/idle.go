package peers

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/lab/cgroup"
	"github.com/quorate/quorate/test/lab/protocol"
)

// cost is what a set of idle processes uses.
type cost struct {
	megabytes float64
	// cpu is in percent of one core.
	cpu float64
}

// idleCosts has one cost for each host in daemons and agents.
type idleCosts struct {
	// daemons are all processes of the product on a host, without Quorate's control plane.
	daemons []cost
	// agents are Quorate's agents alone.
	agents []cost
	// anonymous is the most memory that an agent has besides its files, in MB.
	anonymous float64
	// controlPlane is the sum of Quorate's managers, etcd and the API server.
	controlPlane cost
}

// processes are the process IDs of one host, by role.
type processes struct{ daemons, agent, controlPlane []int }

// measureIdle measures CPU time during the window, and memory at its end. No client runs.
func (c *cluster) measureIdle(ctx context.Context, window time.Duration) (*idleCosts, error) {
	if err := sleep(ctx, 2*time.Second); err != nil { // the start's last work ends
		return nil, err
	}
	names := append(slices.Clone(hosts), protocol.API)
	before := map[string][3]time.Duration{}
	for _, host := range names {
		p, err := c.processes(host)
		if err != nil {
			return nil, err
		}
		before[host] = [3]time.Duration{cpuTime(p.daemons), cpuTime(p.agent), cpuTime(p.controlPlane)}
	}
	if err := sleep(ctx, window); err != nil {
		return nil, err
	}
	var costs idleCosts
	for _, host := range names {
		p, err := c.processes(host)
		if err != nil {
			return nil, err
		}
		var used [3]cost
		for i, pids := range [][]int{p.daemons, p.agent, p.controlPlane} {
			used[i].cpu = 100 * float64(cpuTime(pids)-before[host][i]) / float64(window)
			if used[i].megabytes, err = residentMegabytes(pids); err != nil {
				return nil, err
			}
		}
		if len(p.daemons) > 0 {
			costs.daemons = append(costs.daemons, used[0])
		}
		if len(p.agent) > 0 {
			costs.agents = append(costs.agents, used[1])
			costs.anonymous = max(costs.anonymous, anonymousMegabytes(p.agent[0]))
		}
		costs.controlPlane.cpu += used[2].cpu
		costs.controlPlane.megabytes += used[2].megabytes
	}
	return &costs, nil
}

// processes leaves out the lab's own processes and the server.
func (c *cluster) processes(host string) (p processes, err error) {
	layout, err := protocol.NewLayout(c.lab.Name())
	if err != nil {
		return p, err
	}
	root, err := cgroup.Root()
	if err != nil {
		return p, err
	}
	pids, err := root.Sub(layout.CgroupName()).Sub(host).Processes()
	for _, pid := range pids {
		program, gone := os.Readlink(procFile(pid, "exe"))
		arguments, _ := os.ReadFile(procFile(pid, "cmdline")) // empty if the process has exited
		switch program = filepath.Base(program); {
		case gone != nil, program == "quorate-lab", program == "quorate-visits":
		case host == protocol.API, program == "quorate-manager":
			p.controlPlane = append(p.controlPlane, pid)
		case strings.Contains(string(arguments), "quorate-agent\x00run\x00"):
			p.agent = append(p.agent, pid)
			fallthrough
		default:
			p.daemons = append(p.daemons, pid)
		}
	}
	return p, err
}

func procFile(pid int, name string) string { return filepath.Join("/proc", strconv.Itoa(pid), name) }

// cpuTime is the CPU time of the processes and of their finished children, such as Pacemaker's monitor scripts.
func cpuTime(pids []int) (total time.Duration) {
	const tick = 10 * time.Millisecond // USER_HZ
	for _, pid := range pids {
		var own unix.Timespec
		stat, err := os.ReadFile(procFile(pid, "stat"))
		if err != nil || unix.ClockGettime(int32(^pid<<3|2), &own) != nil { // the clock ID of clock_getcpuclockid(3)
			continue // it has exited, and its parent has its time
		}
		total += time.Duration(own.Nano())
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		for _, field := range fields[13:15] { // cutime and cstime
			ticks, _ := strconv.Atoi(field)
			total += time.Duration(ticks) * tick
		}
	}
	return total
}

// anonymousMegabytes returns 0 for a process that has exited.
func anonymousMegabytes(pid int) float64 {
	status, _ := os.ReadFile(procFile(pid, "status"))
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	var kibibytes float64
	_, _ = fmt.Sscan(rest, &kibibytes)
	return kibibytes * 1024 / 1e6
}

// residentMegabytes counts each resident page of the processes once. A sum of RSS would charge Pacemaker for its libraries seven
// times, and PSS would divide each program among the simulated hosts.
func residentMegabytes(pids []int) (float64, error) {
	frames := map[uint64]struct{}{}
	for _, pid := range pids {
		err := addFrames(frames, pid)
		if err != nil && !errors.Is(err, os.ErrNotExist) && !errors.Is(err, unix.ESRCH) && !errors.Is(err, io.EOF) { // these mean that it has exited
			return 0, fmt.Errorf("reading the memory of process %d: %w", pid, err)
		}
	}
	return float64(len(frames)*os.Getpagesize()) / 1e6, nil
}

// addFrames adds the page frame numbers of a process's resident pages. See proc_pid_pagemap(5).
func addFrames(frames map[uint64]struct{}, pid int) error {
	const entrySize, present, frameMask = 8, 1 << 63, 1<<55 - 1
	mappings, err := os.ReadFile(procFile(pid, "maps"))
	if err != nil {
		return err
	}
	pagemap, err := os.Open(procFile(pid, "pagemap"))
	if err != nil {
		return err
	}
	defer pagemap.Close()
	pageSize := uint64(os.Getpagesize())
	for line := range strings.Lines(string(mappings)) {
		var start, end uint64
		var access string
		if _, err := fmt.Sscanf(line, "%x-%x %s", &start, &end, &access); err != nil {
			return err
		}
		if access[0] != 'r' || strings.Contains(line, "[vsyscall]") {
			continue
		}
		entries := make([]byte, (end-start)/pageSize*entrySize)
		if _, err := pagemap.ReadAt(entries, int64(start/pageSize*entrySize)); err != nil {
			return err
		}
		for entry := range slices.Chunk(entries, entrySize) {
			if page := binary.NativeEndian.Uint64(entry); page&present != 0 {
				frames[page&frameMask] = struct{}{}
			}
		}
	}
	return nil
}
