package usage

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
)

// host is a machine with an empty /etc, /srv and /var/lib, a group's disk on /srv/disk, and one workload.
type host struct {
	*testing.T
	observer *Observer
	stop     func()
	workload Workload
	ignored  []string
	shell    *shell
	markers  int
}

// onHost runs a test in a copy of this process that has its own mounts and host name.
func onHost(t *testing.T, test func(*host)) {
	need.Test(t, need.Namespaces, need.Cgroups, need.Fanotify)
	if os.Getenv("USAGE_TEST_HOST") == "" {
		t.Parallel()
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=5m")
		child.Env = append(os.Environ(), "USAGE_TEST_HOST=1")
		child.SysProcAttr = &syscall.SysProcAttr{Unshareflags: unix.CLONE_NEWNS | unix.CLONE_NEWUTS}
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}

	h := &host{T: t}
	h.must(unix.Sethostname([]byte("node-a.example.org")))
	for _, dir := range []string{"/etc", "/srv", "/srv/disk", "/var/lib", "/var/log"} {
		h.must(os.MkdirAll(dir, 0o755))
		h.must(unix.Mount("tmpfs", dir, "tmpfs", 0, "nr_inodes=2m"))
	}

	accepts := func(path string) bool { return withinAny(path, h.ignored) }
	h.workload = Workload{
		UID: "1", Cgroups: []string{filepath.Join(cgrouptest.Root(t), "shop.service")}, Started: true, Disks: []string{"/srv/disk"},
		Accepts: accepts, Skips: func(path string) bool { return within(path, "/srv/disk") || accepts(path) },
	}
	h.observer = &Observer{path: filepath.Join(t.TempDir(), FileName)}
	h.restartAgent()
	test(h)
}

func (h *host) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *host) restartAgent() {
	if h.stop != nil {
		h.stop()
	}
	o := New(h.observer.path)
	o.scanInterval = 0
	o.settledAge = 0
	o.listener.marks = []mark{{"/etc", true}, {"/srv", true}, {"/var/lib", true}}
	o.mounts = mountTable{own: map[string]bool{"/srv/disk": false}}
	o.mountsAt = math.MaxInt64

	o.listener.expect()
	h.observer = o
	h.stop = o.listener.close
	time.Sleep(2 * clockTick) // start times are no finer
}

// write creates files as an administrator, outside the workload.
func (h *host) write(paths ...string) {
	for _, path := range paths {
		h.must(os.MkdirAll(filepath.Dir(path), 0o755))
		h.must(os.WriteFile(path, []byte("content\n"), 0o644))
	}
}

// shell is a long-lived process that runs commands one by one.
type shell struct {
	process *exec.Cmd
	in      io.Writer
	out     *bufio.Reader
}

func (h *host) newShell(dir string) *shell {
	group := cgroup.At(dir)
	h.must(group.Create())
	file, err := group.Open()
	h.must(err)
	defer file.Close()

	process := exec.Command("/bin/sh")
	process.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(file.Fd()), Unshareflags: unix.CLONE_NEWNS}
	in, _ := process.StdinPipe()
	out, _ := process.StdoutPipe()
	h.must(process.Start())
	return &shell{process, in, bufio.NewReader(out)}
}

func (s *shell) run(h *host, commands string) {
	h.Helper()
	fmt.Fprintf(s.in, "%s\necho $?\n", commands)
	if status, err := s.out.ReadString('\n'); status != "0\n" {
		h.Fatalf("%s: %q, %v", commands, status, err)
	}
}

// start starts the workload, or restarts it. Like a unit with ProtectSystem=, it has its own mount namespace.
func (h *host) start(commands string) {
	if h.shell != nil {
		h.must(cgroup.At(h.workload.Cgroups[0]).Kill(context.Background()))
		h.shell.process.Wait()
		time.Sleep(2 * clockTick)
	}
	h.shell = h.newShell(h.workload.Cgroups[0])
	h.shell.run(h, commands)
}

// awaitEvent waits until the listener has read the workload's event for a path, and therefore all earlier ones.
func (h *host) awaitEvent(path string) {
	h.Helper()
	for deadline := time.Now().Add(time.Minute); !h.hasEvent(path); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			h.Fatalf("the listener has no event for %s", path)
		}
	}
}

func (h *host) hasEvent(path string) bool {
	l := &h.observer.listener
	l.mu.Lock()
	defer l.mu.Unlock()

	origin := cgroupOf(h.shell.process.Process.Pid)
	for a := range l.seen[origin] {
		if a.path == path {
			return true
		}
	}
	return false
}

func (h *host) round() (*Use, bool) {
	uses, sampled := h.observer.Observe(Host{MayRun: true}, []Workload{h.workload})
	return uses[h.workload.UID], sampled
}

// observe returns the workload's use once the observer has had all events so far, and has confirmed what it found.
func (h *host) observe() *Use {
	h.Helper()
	h.markers++
	marker := fmt.Sprint("/etc/marker", h.markers)
	h.write(marker)
	h.shell.run(h, ": <"+marker)

	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if use, _ := h.round(); use != nil && slices.Contains(use.Inputs, marker) {
			break
		} else if time.Now().After(deadline) {
			h.Fatalf("the observer has not seen %s: %+v", marker, use)
		}
	}
	h.must(os.Remove(marker))
	use, _ := h.round()
	return use
}

func (h *host) want(what string, got []string, want ...string) {
	h.Helper()
	if !slices.Equal(got, want) {
		h.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func TestSettings(t *testing.T) {
	onHost(t, func(h *host) {
		const conf, dir = "/etc/shop/shop.conf", "/etc/shop/conf.d"
		h.write(conf, dir+"/a.conf", "/etc/shop/passwords", "/etc/hosts", "/srv/site/index.html")
		h.ignored = []string{"/etc/shop"} // as for a checkpoint
		h.start(": <" + conf + " </etc/hosts </srv/site/index.html; : " + dir + "/*")
		h.awaitEvent(dir) // the first round takes the settings from the events so far, and here settledAge is 0
		last := maps.Clone(h.observe().Settings)
		wantUsed := func(what string, want ...string) {
			now := h.observe().Settings
			h.want(what, slices.DeleteFunc(slices.Sorted(maps.Keys(now)), func(path string) bool { return now[path] == last[path] }), want...)
			last = maps.Clone(now)
		}
		if last[conf] == 0 || last[dir] == 0 || last["/etc/hosts"] != 0 || last["/srv/site/index.html"] != 0 {
			h.Fatalf("the settings are %v", last)
		}

		h.write(conf)
		h.shell.run(h, ": </etc/shop/passwords")
		wantUsed("after an edit and a request")
		h.shell.run(h, ": <"+dir+"/a.conf")
		wantUsed("after a reload", dir)

		for range hotSettingAfter + hotAfter {
			os.ReadDir(dir)
			time.Sleep(time.Millisecond) // the kernel merges equal events
		}
		wantUsed("after the polls of a checkpoint")
		for range hotSettingAfter + hotAfter {
			os.ReadDir(dir)
			time.Sleep(time.Millisecond)
		}
		h.shell.run(h, ": "+dir+"/*")
		wantUsed("after such polls and a reload", dir)

		other := h.newShell(filepath.Dir(h.workload.Cgroups[0]) + "/other.service")
		readOften := func(times int) {
			for range times {
				other.run(h, "cat "+conf+" >/dev/null")
			}
		}
		readOften(2 * hotAfter)
		h.shell.run(h, ": <"+conf)
		wantUsed("after syntax checks and a reload", conf)
		readOften(2 * hotSettingAfter)
		wantUsed("after another process has made the kernel keep quiet")

		h.restartAgent()
		last = maps.Clone(h.observe().Settings)
		h.shell.run(h, ": >/etc/shop/new; mv /etc/shop/new "+conf)
		if h.observe().Settings[conf] == last[conf] {
			h.Error("the workload's own edit does not count as a use")
		}
	})
}

func TestInputs(t *testing.T) {
	onHost(t, func(h *host) {
		h.write("/etc/shop/shop.conf", "/etc/shop/unused.conf", "/etc/shop/conf.d/a.conf", "/etc/hosts", "/etc/other.conf")
		h.write("/srv/disk/data", "/srv/site/index.html", "/srv/site/cache/page")
		h.start(": </etc/shop/shop.conf </etc/hosts </srv/disk/data </srv/site/index.html </srv/site/cache/page; : /etc/shop/conf.d/*")
		h.newShell(filepath.Dir(h.workload.Cgroups[0])+"/shop.service2").run(h, ": </etc/other.conf")

		use := h.observe()
		h.want("at the start", use.Inputs, "/etc/shop/conf.d", "/etc/shop/shop.conf", "/srv/site/index.html")
		if use.Incomplete != "" || use.Data != nil {
			h.Errorf("got %+v", use)
		}
		if !slices.ContainsFunc(use.Software, func(s Software) bool { return strings.HasSuffix(s.Path, "/libc.so.6") }) {
			h.Errorf("the C library is not among %v", use.Software)
		}

		// A certificate's client reads the file first, and the server later opens it through a link.
		h.write("/etc/acme/archive/cert1.pem")
		h.must(os.Mkdir("/etc/acme/live", 0o755))
		h.must(os.Symlink("../archive/cert1.pem", "/etc/acme/live/cert.pem"))
		os.ReadFile("/etc/acme/live/cert.pem")
		h.shell.run(h, ": </etc/acme/live/cert.pem")
		h.ignored = []string{"/etc/shop", "/srv/site"}
		h.want("after a reload", h.observe().Inputs, "/etc/acme/archive/cert1.pem", "/etc/acme/live/cert.pem")

		h.ignored = nil
		h.start(": </etc/shop/shop.conf")
		h.want("after a restart", h.observe().Inputs, "/etc/shop/shop.conf")
	})
}

func TestData(t *testing.T) {
	onHost(t, func(h *host) {
		h.write("/var/lib/shop/db/old", "/srv/mail/tmp/old", "/srv/mail/new/old", "/srv/spool/old", "/var/lib/open/db", "/var/lib/read/db")
		h.must(os.Chtimes("/var/lib/read/db", time.Time{}, time.Now().Add(-time.Hour)))
		h.start(`echo 1 >/var/lib/shop/db/dump.new; exec 3>>/var/lib/open/db 4<>/var/lib/read/db; echo 1 >&3
			echo 1 >/srv/mail/tmp/m; echo 1 >/srv/spool/job; echo 1 >/var/lib/state.db
			for i in 1 2 3 4 5; do echo 1 >/var/lib/shop/db/lock$i; rm /var/lib/shop/db/lock$i; done
			echo 1 >/srv/disk/data; echo 1 >/srv/spool/shop.log; echo 1 >/srv/spool/shop.pid; : >/srv/spool/empty
			mv /var/lib/shop/db/dump.new /var/lib/shop/db/dump; mv /srv/mail/tmp/m /srv/mail/new/m; rm /srv/spool/job`)
		h.want("data", h.observe().Data, "/srv/mail/new", "/var/lib/open", "/var/lib/shop", "/var/lib/state.db")

		h.ignored = []string{"/srv/mail", "/var/lib/open"}
		h.must(os.Remove("/var/lib/state.db"))
		h.want("after an operator has acted", h.observe().Data, "/var/lib/shop")

		h.start("true")
		h.want("after a restart", h.observe().Data, "/var/lib/shop")
	})
}

func TestFileThatTheStartGenerates(t *testing.T) {
	onHost(t, func(h *host) {
		h.write("/var/lib/shop/template")
		time.Sleep(5 * clockTick)
		prepare := h.newShell(h.workload.Cgroups[0])
		prepare.run(h, "sleep 0.05; cat /var/lib/shop/template >/var/lib/shop/generated; sleep 0.05")
		prepare.process.Process.Kill()
		prepare.process.Wait()

		h.start(": </var/lib/shop/generated </var/lib/shop/template")
		use := h.observe()
		h.want("inputs", use.Inputs, "/var/lib/shop/template")
		h.want("data", use.Data)
	})
}

func TestLogDirectories(t *testing.T) {
	onHost(t, func(h *host) {
		h.write("/var/log/shop/site/old.log", "/srv/shop/logs/old")
		time.Sleep(2 * time.Second)
		h.start(`mkdir /var/log/own; exec 3>>/var/log/shop/site/access.log 4>>/srv/shop/logs/error 5>>/var/log/own/a 6>>/var/log/b
			echo 1 >&3; echo 1 >&4`)

		use := h.observe()
		var needed []string
		for _, s := range use.Software {
			if !within(s.Path, "/usr") {
				needed = append(needed, s.Path)
			}
		}
		h.want("needed", needed, "/srv/shop/logs", "/var/log/shop/site")
		h.want("data", use.Data)
	})
}

func TestDataNamedAfterHost(t *testing.T) {
	onHost(t, func(h *host) {
		h.write("/srv/disk/queues/broker@node-a/messages", "/srv/disk/node-ab/data", "/srv/disk/node-a.err")
		h.start("exec 3>>/srv/disk/queues/broker@node-a/messages 4</srv/disk/node-ab/data 5>>/srv/disk/node-a.err")
		h.want("named after the host", h.observe().NamedAfterHost, "/srv/disk/queues/broker@node-a")

		h.ignored = []string{"/srv/disk/queues"}
		h.want("after it was accepted", h.observe().NamedAfterHost)
	})
}

func TestAgentRestart(t *testing.T) {
	onHost(t, func(h *host) {
		h.write("/etc/shop.conf")
		h.start(": </etc/shop.conf")
		h.observe()

		h.restartAgent()
		use := h.observe()
		h.want("with the record", use.Inputs, "/etc/shop.conf")
		if use.Incomplete != "" {
			h.Error(use.Incomplete)
		}

		// An agent of an earlier release leaves no record, and a damaged one is no better.
		h.must(os.WriteFile(h.observer.path, []byte(`{"workloads": {"1": {"sawStart": true}}}`), 0o600))
		h.restartAgent()
		if use := h.observe(); !strings.Contains(use.Incomplete, "did not observe its start") {
			h.Errorf("without the record: %+v", use)
		}

		h.start(": </etc/shop.conf")
		if use := h.observe(); use.Incomplete != "" {
			h.Errorf("after the next start: %+v", use)
		}
	})
}

// The process that reads a daemon's configuration has often ended when the agent gets to its events.
func TestProcessThatHasEnded(t *testing.T) {
	onHost(t, func(h *host) {
		program, err := os.ReadFile("/bin/sh")
		h.must(err)
		h.must(os.WriteFile("/srv/daemon", program, 0o755))
		h.write("/etc/shop.conf")

		h.observer.listener.mu.Lock()
		h.start("/srv/daemon -c ': </etc/shop.conf'")
		fmt.Fprintln(h.shell.in, "exec /srv/daemon -c 'echo 0; while read -r line; do eval \"$line\"; done'")
		h.shell.out.ReadString('\n')
		h.observer.listener.mu.Unlock()

		h.want("inputs", h.observe().Inputs, "/etc/shop.conf", "/srv/daemon")
	})
}

func TestManyFiles(t *testing.T) {
	onHost(t, func(h *host) {
		for i := range 3 * maxInputs {
			h.write(fmt.Sprintf("/srv/site/images/%d/%d", i%10, i))
		}
		h.write("/srv/site/index.html")
		h.start("for f in /srv/site/images/*/* /srv/site/index.html; do : <$f; done")
		use := h.observe()
		if len(use.Inputs) > maxInputs || use.Incomplete != "" || !slices.Contains(use.Inputs, "/srv/site/index.html") {
			h.Errorf("got %+v", use)
		}
		for i := range 3 * maxInputs {
			if path := fmt.Sprintf("/srv/site/images/%d/%d", i%10, i); !withinAny(path, use.Inputs) {
				h.Fatalf("%s is not covered by %q", path, use.Inputs)
			}
		}

		// More events than the budget allows make the listener pause, and say so.
		l := &h.observer.listener
		l.mu.Lock()
		l.budget = 10
		l.mu.Unlock()
		h.shell.run(h, "for f in /srv/site/images/*/*; do : <$f; done")
		for paused := false; !paused; time.Sleep(time.Millisecond) {
			l.mu.Lock()
			paused = l.since == 0
			l.mu.Unlock()
		}
		if _, sampled := h.round(); !sampled {
			h.Error("the pause is not reported")
		}
		h.observe()
	})
}

func TestHotFileCausesFewEvents(t *testing.T) {
	onHost(t, func(h *host) {
		h.write("/srv/site/index.html")
		h.start("i=0; while [ $i -lt 20000 ]; do : </srv/site/index.html; i=$((i + 1)); done")

		l := &h.observer.listener
		l.mu.Lock()
		defer l.mu.Unlock()
		if used := burst - l.budget; used > 10*hotAfter {
			h.Errorf("the listener has handled %d events", used)
		}
	})
}

func TestWithoutTheKernelFeature(t *testing.T) {
	onHost(t, func(h *host) {
		h.observer.listener.close()
		h.observer.listener.err = errors.New("the kernel offers no fanotify")
		h.write("/var/lib/shop/db")
		h.start("exec 3>>/var/lib/shop/db; echo 1 >&3")

		h.round()
		use, _ := h.round()
		h.want("open files", use.Data, "/var/lib/shop")
		if !strings.Contains(use.Incomplete, "no fanotify") {
			h.Errorf("got %+v", use)
		}
	})
}

func TestPackages(t *testing.T) {
	onHost(t, func(h *host) {
		h.write(dpkgInfo + "dash:amd64.md5sums")
		h.must(os.WriteFile(dpkgInfo+"dash:amd64.list", []byte("/.\n/bin/sh\n/usr/bin/env\n"), 0o644))
		paths := []string{"/usr/bin/sh", "/usr/bin/env", "/usr/bin/ls", "/usr/bin/mv", "/usr/lib/removed.so"}

		p := packages{}
		p.learn(paths)
		got := p.summarize(paths, func(string) bool { return false })
		if want := []Software{{"/usr/bin/ls", ""}, {"/usr/bin/env", "dash:amd64"}}; !slices.Equal(got, want) {
			h.Errorf("got %v, want %v", got, want)
		}

		for software, want := range map[Software]bool{
			{"/usr/bin/ls", "absent"}:               false,
			{"/usr/lib/newer.so.1.2", "dash:amd64"}: false,
			{"/usr/lib/module.so", "absent"}:        true,
			{"/usr/lib/module.so", ""}:              true,
		} {
			if software.Missing() != want {
				h.Errorf("%v is missing: %v", software, !want)
			}
		}
	})
}
