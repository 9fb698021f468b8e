package alerts

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/internal/inbox"
	"github.com/quorate/quorate/test/lab"
)

// scene is a cluster with a webhook receiver.
type scene struct {
	*e2etest.Test
	inbox *inbox.Inbox
	// mail says that Postfix gets the messages too.
	mail bool
}

// loss is one way to lose redundancy. alert matches its reason, object and message.
type loss struct {
	name, alert   string
	cause, repair func(*scene)
}

func on(host, script string) func(*scene) { return func(s *scene) { s.Host(host).Run(script) } }

// admin runs the command line as the cluster's administrator.
func (s *scene) admin(args ...string) string {
	s.Helper()
	out, code := s.TryQuorate(append(args, "--kubeconfig", s.AdminKubeconfig())...)
	if code != 0 {
		s.Fatalf("%v: exit code %d: %s", args, code, out)
	}
	return out
}

func (s *scene) step(name string, run func(*scene)) {
	s.Step(name, func(c *e2etest.Test) { run(&scene{c, s.inbox, s.mail}) })
}

// expect waits for an alert at each receiver.
func (s *scene) expect(since time.Time, pattern string) {
	s.Helper()
	a, at, err := s.inbox.Await(s.Ctx, since, pattern)
	if err != nil {
		s.Error(err)
		return
	}
	s.Logf("after %s: %.150s", at.Sub(since).Round(time.Second), a)
	if a.Annotations["risk"] == "" || a.Annotations["next"] == "" {
		s.Errorf("the alert has no risk or no advice: %v", a.Annotations)
	}
	if s.mail {
		s.awaitMail(a.Annotations["summary"])
	}
}

// lose causes the losses together, and expects a message about each and about its recovery.
func (s *scene) lose(meanwhile func(), losses ...loss) {
	began := time.Now()
	for _, l := range losses {
		s.Log(l.name)
		l.cause(s)
	}
	for _, l := range losses {
		s.expect(began, "firing "+l.alert)
	}
	meanwhile()
	began = time.Now()
	for _, l := range losses {
		l.repair(s)
	}
	for _, l := range losses {
		s.expect(began, "resolved "+l.alert)
	}
}

func (s *scene) awaitStatus(pattern string, args ...string) {
	s.Helper()
	s.Await(pattern, func(context.Context) (bool, string, error) {
		time.Sleep(time.Second)
		out, _ := s.TryQuorate(args...)
		return regexp.MustCompile(pattern).MatchString(out), out, nil
	})
}

func powerCut(host string) loss {
	return loss{
		host + " loses power", "NodeDown qnode/" + host,
		func(s *scene) { s.PowerCut(host) }, func(s *scene) { s.PowerOn(host) },
	}
}

func TestNotifications(t *testing.T) {
	options := lab.Options{Name: "alerts", Systemd: true}
	suite := e2etest.Suite{Options: options, Sites: e2etest.Demo, Timeout: 24 * time.Minute, Patience: 2 * time.Minute}
	s := &scene{Test: e2etest.Up(t, suite).BeginUnaudited(t, "firewalls and NAT rules hide the services on purpose")}
	var err error
	s.inbox, err = inbox.Start(s.Ctx, s.Lab)
	s.Must(err)
	defer s.inbox.Close()
	defer func() {
		for _, m := range s.inbox.Since(time.Time{}) {
			t.Logf("message at %s: %.100q", m.Received.Format(time.TimeOnly), m.Alerts)
		}
	}()
	s.admin("alerts", "add", "hook", "--webhook", s.inbox.URL)
	if out := s.admin("alerts", "test"); strings.Count(out, "delivered") != len(s.Hosts) {
		t.Fatalf("not every host has sent a test message:\n%s", out)
	}
	if e2etest.Full() {
		s.startServers()
		s.loseRedundancy(s.startPrometheus())
	}
	s.step("the first host dies", firstHostDies)
	if e2etest.Form() == form.Standalone {
		s.step("logs", standaloneLogs)
	}
	if e2etest.Full() {
		s.step("quorum", quorumLost)
	}
}

// firstHostDies loses the sender, a group's owner and the API server at once, while another receiver hangs.
func firstHostDies(s *scene) {
	s.admin("alerts", "add", "stuck", "--webhook", s.inbox.URL+"/hang")
	s.admin("alerts", "test", "hook")
	began := time.Now()
	external := e2etest.Form() != form.Standalone
	if external {
		s.Must(s.StopAPI(s.Ctx))
	}
	s.lose(func() {
		s.expect(began, "firing GroupsFailedOver .*demo/shop failed over from node-a")
		s.Served(e2etest.Demo[0], "node-a")
		if external {
			s.Must(s.StartAPI(s.Ctx))
		}
		s.awaitStatus(`stuck: .*did not finish .*ReceiverFailing`, "status")
		s.admin("alerts", "remove", "stuck")
	}, powerCut("node-a"))
}

func quorumLost(s *scene) {
	s.admin("alerts", "add", "watch", "--heartbeat", s.inbox.URL+"/heartbeat", "--interval", "5s")
	s.Await("heartbeats", func(context.Context) (bool, string, error) { return s.inbox.Heartbeats.Load() > 1, "", nil })
	s.lose(func() {
		before := s.inbox.Heartbeats.Load()
		time.Sleep(7 * time.Second)
		if s.inbox.Heartbeats.Load() != before {
			s.Error("the heartbeat goes on without quorum")
		}
	}, loss{
		"two of three hosts lose power", "NoQuorum qnode/node-c",
		func(s *scene) { s.PowerCut("node-a", "node-b") }, func(s *scene) { s.PowerOn("node-a", "node-b") },
	})
}

func standaloneLogs(s *scene) {
	s.Host("node-b").Run("journalctl -u quorate-agent -p warning | grep 'View installed'")
	s.Host("node-b").Run("! journalctl -u quorate-agent -p warning | grep 'Quorum gained'")
	s.admin("alerts", "add", "audited", "--webhook", s.inbox.URL+"/hidden-token", "--severity", "Error")
	s.admin("alerts", "remove", "audited")
	var audit string
	for _, host := range s.Hosts {
		audit += s.Host(host).Run("cat /var/log/quorate/audit.log 2>/dev/null || true")
	}
	if !strings.Contains(audit, `"name":"audited"`) || !strings.Contains(audit, `"resource":"secrets"`) {
		s.Errorf("the audit log lacks the administrator's change: %.2000s", audit)
	}
	unwanted := regexp.MustCompile(`"kind":"Secret"|"verb":"get"|"username":"quorate:(agent|manager|control)[^}]*`)
	if found := unwanted.FindString(audit); found != "" {
		s.Errorf("the audit log has %s", found)
	}
	s.Logf("the audit logs have %d bytes", len(audit))
}
