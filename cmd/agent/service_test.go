package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/genericservice"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/test/vm/guest"
	"github.com/quorate/quorate/test/vm/guest/systemd"
)

// asServer makes the test binary a server on the address that it names, for a unit to run.
const asServer = "QUORATE_TEST_AS_SERVER"

// serve answers each line with its process id.
func serve(address string) error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go func() {
			defer conn.Close()
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				if _, err := fmt.Fprintln(conn, os.Getpid()); err != nil {
					return
				}
			}
		}()
	}
}

// load asks the server again and again until it is stopped: over one connection all the time, and over a new one each time.
type load struct {
	address string
	clients sync.WaitGroup
	end     chan struct{}

	mu      sync.Mutex
	answers map[string]int
	failed  []error
}

func newLoad(address string) *load {
	l := &load{address: address, end: make(chan struct{}), answers: map[string]int{}}
	l.clients.Go(func() {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			l.note("", err)
			return
		}
		defer conn.Close()
		l.until(func() error { return l.ask(conn) })
	})
	l.clients.Go(func() {
		l.until(func() error {
			conn, err := net.DialTimeout("tcp", address, 10*time.Second)
			if err != nil {
				l.note("", err)
				return nil
			}
			defer conn.Close()
			_ = l.ask(conn) // it is noted
			return nil
		})
	})
	return l
}

// until repeats something until the load is stopped, or it fails.
func (l *load) until(do func() error) {
	for do() == nil {
		select {
		case <-l.end:
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}

func (l *load) ask(conn net.Conn) error {
	err := conn.SetDeadline(time.Now().Add(10 * time.Second))
	if err == nil {
		_, err = io.WriteString(conn, "who\n")
	}
	answer := ""
	if err == nil {
		answer, err = bufio.NewReader(conn).ReadString('\n')
	}
	l.note(strings.TrimSpace(answer), err)
	return err
}

func (l *load) note(answer string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.failed = append(l.failed, err)
		return
	}
	l.answers[answer]++
}

// stop ends the load and returns how often which process has answered, and what went wrong.
func (l *load) stop() (map[string]int, error) {
	close(l.end)
	l.clients.Wait()
	return l.answers, errors.Join(l.failed...)
}

// begin has a resource started as the agent of this life would have on an assignment, which only an API server could give it.
func (h *host) begin(name string, of resourcetype.Type, parameters map[string]any, generation model.Generation) {
	h.t.Helper()
	store, err := runstate.Open(h.runDir(), h.dir+"/state")
	if err != nil {
		h.t.Fatal(err)
	}
	defer store.Close()
	types := resourcetype.NewRegistry()
	types.Register(name, of)
	m, err := monitor.New(monitor.Options{
		Types: types, Store: store, MayAct: func() error { return nil }, NodeName: h.name, Node: h.id, Generation: generation,
		Cluster: clusterName, ClusterID: clusterID, CgroupRoot: h.cgroup(), Log: testr.New(h.t),
	})
	if err != nil {
		h.t.Fatal(err)
	}
	defer m.Close()
	field := strings.ToLower(name[:1]) + name[1:]
	spec, err := json.Marshal(map[string]any{"groupName": "shop", "type": name, field: parameters})
	if err != nil {
		h.t.Fatal(err)
	}
	if err := m.Apply(monitor.GroupDesired{
		Group: resourcetype.Identity{UID: "uid-shop", Namespace: "demo", Name: "shop"}, Run: true, Epoch: 1,
		Resources: []monitor.ResourceDesired{{
			Resource: resourcetype.Identity{UID: "uid-web", Namespace: "demo", Name: "web"}, Type: name, Spec: spec, Online: true,
			Timing: lifecycle.Timing{}.WithDefaults(),
		}},
	}); err != nil {
		h.t.Fatal(err)
	}
	guest.Eventually(h.t, "the "+name+" to be online", func() bool { return m.Reports()[0].State == model.GroupOnline })
}

// TestGuestServiceOutlivesAgents: a unit is under a client's load while agent after agent is killed. Each adopts it, no connection fails, and
// nothing starts it again; what happens to it then is seen by the last one.
func TestGuestServiceOutlivesAgents(t *testing.T) {
	systemd.Require(t)
	const unit, address = "shop-web.service", "127.0.0.1:8080"
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	systemd.Units(t, map[string]string{unit: fmt.Sprintf("[Service]\nType=exec\nEnvironment=%s=%s\nExecStart=%s\nRestart=always\n", asServer, address, self)})
	h := newHostsAt(t, 1, 2*time.Second)[0] // the machine is emulated: a new agent needs seconds
	h.start()
	guest.Eventually(t, "the first agent", func() bool { return h.status().Acting })
	h.end(syscall.SIGKILL)
	generation := h.status().Generation
	h.begin(genericservice.Name, genericservice.New(), map[string]any{"unit": unit}, generation)
	pid := systemd.Show(t, unit, "MainPID")["MainPID"]
	guest.Eventually(t, "the server", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})

	clients := newLoad(address)
	kills := 2
	if guest.AtLength() {
		kills = 10
	}
	for n := range kills {
		h.start()
		now := h.cmd.Process.Pid
		guest.Eventually(t, fmt.Sprintf("agent %d to adopt the unit", n+1), func() bool {
			s := h.status()
			return s.PID == now && s.Acting && len(s.Groups) == 1 && s.Groups[0].Resources["web"] == "Online"
		})
		if s := h.status(); s.Generation != generation || s.Groups[0].Epoch != 1 {
			t.Errorf("agent %d is in generation %d with the group at epoch %d, want %d and 1", n+1, s.Generation, s.Groups[0].Epoch, generation)
		}
		if n < kills-1 {
			h.end(syscall.SIGKILL)
		}
	}
	answers, err := clients.stop()
	t.Logf("%d agents killed; answers by process: %v", kills, answers)
	if err != nil || len(answers) != 1 || answers[pid] < 10 {
		t.Errorf("clients of process %s were answered %v: %v", pid, answers, err)
	}

	guest.Run(t, "kill", "-KILL", pid)
	guest.Eventually(t, "the agent to start the unit again", func() bool {
		next := systemd.Show(t, unit, "MainPID")["MainPID"]
		return next != "0" && next != pid && strings.HasPrefix(h.status().Groups[0].Resources["web"], "Online: restarted after a failure")
	})
	h.end(syscall.SIGKILL)
	if err := terminate(h, unit); err != nil {
		t.Error(err)
	}
}

// terminate ends what the killed agent has left, from its record.
func terminate(h *host, unit string) error {
	store, err := runstate.Open(h.runDir(), "")
	if err != nil {
		return err
	}
	defer store.Close()
	types := resourcetype.NewRegistry()
	types.Register(genericservice.Name, genericservice.New())
	reaper := monitor.Reaper{Types: types, Store: store, CgroupRoot: h.cgroup(), RunDir: h.runDir(), Ordered: time.Second, Log: testr.New(h.t)}
	records, _ := store.Resources()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if left := reaper.Reap(ctx, records); len(records) != 1 || len(left) != 0 {
		return fmt.Errorf("of %s %d records are there, and this cannot be ended: %+v", unit, len(records), left)
	}
	return nil
}
