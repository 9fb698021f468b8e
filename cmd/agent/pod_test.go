package main

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/pkg/onhost"
	"github.com/quorate/quorate/pkg/resourcetype/genericapplication"
)

const (
	// asFirst makes the test binary the first process of a host, on which it runs the test; that sees onHost. The value is a name for the control
	// groups of the test's pod and its agent.
	asFirst, onHost = "QUORATE_TEST_AS_FIRST", "QUORATE_TEST_ON_HOST"
	// asKeeper makes it the first process of a container; the value is the control group for the agent.
	asKeeper = "QUORATE_TEST_AS_KEEPER"
)

// asHostOrKeeper does not return if the process is one of them.
func asHostOrKeeper() {
	if os.Getenv(asFirst) != "" {
		code, err := first()
		if err != nil {
			fmt.Fprintln(os.Stderr, "as the first process of a host:", err)
		}
		os.Exit(code)
	}
	group, keeps := os.LookupEnv(asKeeper)
	if !keeps {
		return
	}
	_ = os.Unsetenv(asKeeper)
	code, err := onhost.Keep(context.Background(), onhost.Options{Program: "/proc/self/exe", Args: os.Args[1:], Group: group, Logs: os.Stderr})
	if err != nil {
		fmt.Fprintln(os.Stderr, "as the first process of a container:", err)
		code = 1
	}
	os.Exit(code)
}

// first runs the test and buries the host's orphans until it ends.
func first() (int, error) {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return 1, err
	}
	if err := unix.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return 1, err
	}
	name := os.Getenv(asFirst)
	_ = os.Unsetenv(asFirst)
	test, err := os.StartProcess("/proc/self/exe", os.Args, &os.ProcAttr{
		Env: append(os.Environ(), onHost+"="+name, need.NoSkip), Files: []*os.File{nil, os.Stdout, os.Stderr},
	})
	if err != nil {
		return 1, err
	}
	for {
		var status unix.WaitStatus
		pid, err := unix.Wait4(-1, &status, 0, nil)
		if err != nil && !errors.Is(err, unix.EINTR) {
			return 1, err
		}
		if pid == test.Pid {
			return status.ExitStatus(), nil
		}
	}
}

// onOwnHost runs the test again on a host of its own, as far as processes and mounts go, and reports whether this is that run.
func onOwnHost(t *testing.T) bool {
	t.Helper()
	if os.Getenv(onHost) != "" {
		return true
	}
	need.Test(t, need.Namespaces, need.Cgroups, need.Programs("runc"))
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run", "^"+t.Name()+"$", "-test.v")
	name := "quorate-test-" + strconv.Itoa(os.Getpid())
	cmd.Env = append(os.Environ(), asFirst+"="+name)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC, Pdeathsig: syscall.SIGKILL,
	}
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Error(err)
	}
	// With the host's first process all others have ended.
	if err := cgroup.At(filepath.Join(filepath.Dir(defaultCgroupRoot()), name)).Remove(); err != nil {
		t.Error(err)
	}
	return false
}

// pod is a container as a kubelet has it made for the agent: it sees the host's processes and network, and in its root file system is nothing but
// the program.
type pod struct {
	h    *host
	name string
	dir  string
	cmd  *exec.Cmd
	// account is the directory of its service account; without one the agent has a kubeconfig. server is the address of the API server for it.
	account, server string
}

// newPod starts a container with the agent's arguments.
func (h *host) newPod(name string, more ...string) *pod {
	h.t.Helper()
	p := &pod{h: h, name: name}
	p.start(append([]string{"--kubeconfig", filepath.Join(h.dir, "kubeconfig")}, more...))
	return p
}

func (p *pod) start(more []string) {
	h := p.h
	h.t.Helper()
	p.name, p.dir = os.Getenv(onHost)+"-pod-"+p.name, h.t.TempDir()
	if err := os.Mkdir(filepath.Join(p.dir, "rootfs"), 0o755); err != nil {
		h.t.Fatal(err)
	}
	raw, err := json.Marshal(p.config(append([]string{"/quorate", "run", "--node", h.name, "--cluster", clusterName, "--run-dir", h.runDir(),
		"--state-dir", filepath.Join(h.dir, "state"), "--cgroup-root", h.cgroup(), "--sysrq-trigger", ""}, more...)))
	if err != nil {
		h.t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(p.dir, "config.json"), raw, 0o600); err != nil {
		h.t.Fatal(err)
	}
	log, err := os.OpenFile(filepath.Join(h.dir, "agent.log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		h.t.Fatal(err)
	}
	defer log.Close()
	p.cmd = p.runc("run", "--bundle", p.dir, p.name)
	p.cmd.Stdout, p.cmd.Stderr = log, log
	if err := p.cmd.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = p.runc("delete", "--force", p.name).Run() })
}

func (p *pod) runc(args ...string) *exec.Cmd {
	return exec.Command("runc", append([]string{"--root", filepath.Join(p.h.dir, "runc")}, args...)...)
}

// end ends the container as a kubelet does that has lost its patience: everything in its control groups is killed.
func (p *pod) end() {
	p.h.t.Helper()
	if out, err := p.runc("delete", "--force", p.name).CombinedOutput(); err != nil {
		p.h.t.Errorf("%v: %s", err, out)
	}
	_ = p.cmd.Wait() // it was killed
}

// config is the container in the words of its runtime.
func (p *pod) config(args []string) map[string]any {
	var capabilities []string
	for name, n := range map[string]int{
		"SYS_ADMIN": unix.CAP_SYS_ADMIN, "SYS_CHROOT": unix.CAP_SYS_CHROOT, "SYS_PTRACE": unix.CAP_SYS_PTRACE, "SYS_NICE": unix.CAP_SYS_NICE,
		"NET_ADMIN": unix.CAP_NET_ADMIN, "NET_RAW": unix.CAP_NET_RAW, "IPC_LOCK": unix.CAP_IPC_LOCK, "KILL": unix.CAP_KILL,
		"DAC_OVERRIDE": unix.CAP_DAC_OVERRIDE, "SYS_RESOURCE": unix.CAP_SYS_RESOURCE,
	} {
		if has, err := unix.PrctlRetInt(unix.PR_CAPBSET_READ, uintptr(n), 0, 0, 0); err == nil && has == 1 {
			capabilities = append(capabilities, "CAP_"+name)
		}
	}
	env := []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", asAgent + "=1", asKeeper + "=" + os.Getenv(onHost)}
	mounts := []map[string]any{
		{"destination": "/proc", "type": "proc", "source": "proc"},
		{"destination": "/quorate", "type": "bind", "source": must(os.Readlink("/proc/self/exe")), "options": []string{"bind", "ro"}},
	}
	if p.account != "" {
		address, port, _ := net.SplitHostPort(p.server)
		env = append(env, "KUBERNETES_SERVICE_HOST="+address, "KUBERNETES_SERVICE_PORT="+port)
		mounts = append(mounts, map[string]any{
			"destination": "/var/run/secrets/kubernetes.io/serviceaccount", "type": "bind", "source": p.account, "options": []string{"bind", "ro"},
		})
	}
	return map[string]any{
		"ociVersion": "1.0.2",
		"root":       map[string]any{"path": "rootfs"},
		"process": map[string]any{
			"args": args, "cwd": "/", "user": map[string]int{"uid": 0, "gid": 0},
			"env":          env,
			"capabilities": map[string]any{"bounding": capabilities, "effective": capabilities, "permitted": capabilities},
		},
		"mounts": mounts,
		"linux": map[string]any{
			"cgroupsPath": "/" + p.name,
			"namespaces":  []map[string]string{{"type": "mount"}, {"type": "ipc"}, {"type": "uts"}},
			"resources":   map[string]any{"devices": []map[string]any{{"allow": true, "access": "rwm"}}},
		},
	}
}

func must(s string, err error) string {
	if err != nil {
		panic(err)
	}
	return s
}

// stranger says how a process still belongs to a pod; empty if it does not.
func stranger(pid int) string {
	groups := must(readText("/proc/%d/cgroup", pid))
	if strings.Contains(groups, "-pod-") {
		return "it is in the pod's control groups:\n" + groups
	}
	for _, namespace := range []string{"mnt", "uts", "ipc"} {
		own, theirs := must(os.Readlink("/proc/self/ns/"+namespace)), must(os.Readlink(fmt.Sprintf("/proc/%d/ns/%s", pid, namespace)))
		if own != theirs {
			return "it is not in the host's namespace " + own
		}
	}
	return ""
}

func readText(format string, pid int) (string, error) {
	raw, err := os.ReadFile(fmt.Sprintf(format, pid))
	return string(raw), err
}

func alive(pid int) bool {
	status, err := readText("/proc/%d/stat", pid)
	return err == nil && !strings.Contains(status, ") Z ")
}

// TestAgentOutlivesItsPod: an agent that is started in a container works on the host. When all processes of the container are killed it goes on,
// and so does what it runs; the next pod's agent relieves it in the same life. When no pod comes it goes on serving.
func TestAgentOutlivesItsPod(t *testing.T) {
	if !onOwnHost(t) {
		return
	}
	h := newHostsAt(t, 1, time.Second)[0]
	h.start()
	await(t, "the first agent", []*host{h}, actingWith(1))
	h.end(syscall.SIGKILL)
	before := h.status()
	// A program of the host, which the container does not have.
	h.begin(genericapplication.Name, genericapplication.New(), map[string]any{"command": []string{"/bin/sleep", "1000"}}, before.Generation)
	for _, guardian := range h.guardians() {
		_ = syscall.Kill(guardian, syscall.SIGKILL) // the container's agent is to start one
		// The guardian's control group is below the host's, and lists it until its last thread has exited.
		await(t, "the guardian to exit", []*host{h}, func(*nodeagent.LocalStatus) bool {
			listed, err := cgroup.At(h.cgroup()).Has(guardian)
			return err == nil && !listed
		})
	}
	pids, err := cgroup.At(h.cgroup()).Processes()
	if err != nil || len(pids) != 1 {
		t.Fatalf("processes %v of the resource: %v", pids, err)
	}
	application := pids[0]

	runs := func(after int) func(*nodeagent.LocalStatus) bool {
		return func(s *nodeagent.LocalStatus) bool {
			return s.PID != after && s.Acting && len(s.Groups) == 1 && s.Groups[0].Resources["web"] == "Online" && len(h.guardians()) == 1
		}
	}
	one := h.newPod("one")
	await(t, "the first pod's agent", []*host{h}, runs(before.PID))
	agent, guardian := h.status().PID, h.guardians()[0]
	for what, pid := range map[string]int{"agent": agent, "guardian": guardian, "application": application} {
		if why := stranger(pid); why != "" {
			t.Errorf("the %s belongs to the pod: %s", what, why)
		}
	}
	one.end()
	time.Sleep(2 * time.Second)
	for what, pid := range map[string]int{"agent": agent, "guardian": guardian, "application": application} {
		if !alive(pid) {
			t.Errorf("the %s has ended with the pod", what)
		}
	}

	two := h.newPod("two", "--outlive-pod", "1s")
	await(t, "the first pod's agent to be relieved", []*host{h}, func(*nodeagent.LocalStatus) bool { return !alive(agent) })
	took := await(t, "the second pod's agent", []*host{h}, runs(agent))
	after := h.status()
	t.Logf("the second pod's agent acts %s after the end of the first's", took.Round(time.Millisecond))
	if after.Generation != before.Generation || after.View != before.View || alive(agent) || !alive(application) || h.guardians()[0] != guardian {
		t.Errorf("generation %d, view %s, then %d, %s; first agent alive: %t; application alive: %t; guardian %d, then %v",
			before.Generation, before.View, after.Generation, after.View, alive(agent), alive(application), guardian, h.guardians())
	}

	two.end()
	time.Sleep(8 * time.Second) // longer than a shutdown takes
	if !alive(after.PID) || !alive(application) {
		t.Error("the agent has stopped a group that no other host can take")
	}
	_ = syscall.Kill(after.PID, syscall.SIGTERM)
	await(t, "the guardian to stop everything", []*host{h}, func(*nodeagent.LocalStatus) bool { return !alive(application) })
}

// TestKeeperEndsWithItsAgent: an agent that cannot run ends the container with what it says and its exit code.
func TestKeeperEndsWithItsAgent(t *testing.T) {
	if !onOwnHost(t) {
		return
	}
	h := newHosts(t, 1)[0]
	p := h.newPod("wrong", "--log-level", "loud")
	err := p.cmd.Wait()
	log, _ := os.ReadFile(filepath.Join(h.dir, "agent.log"))
	if p.cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(log), "--log-level") {
		t.Errorf("the container ended with %v and has logged %q", err, log)
	}
}

// TestServiceAccountOfPod: the agent on the host has the token and the certificate authority that are in the container only.
func TestServiceAccountOfPod(t *testing.T) {
	if !onOwnHost(t) {
		return
	}
	asked := make(chan string, 1)
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case asked <- r.Header.Get("Authorization"):
		default:
		}
	}))
	defer server.Close()
	h := newHosts(t, 1)[0]
	h.writeText("account/token", "of the pod")
	h.writeText("account/ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	p := &pod{h: h, name: "account", account: filepath.Join(h.dir, "account"), server: server.Listener.Addr().String()}
	p.start(nil)
	defer p.end()
	select {
	case got := <-asked:
		if got != "Bearer of the pod" {
			t.Errorf("the API server was asked with %q", got)
		}
	case <-time.After(20 * time.Second):
		t.Error("the API server was not asked")
	}
}
