package alerts

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/internal/inbox"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/monitoring"
)

const (
	repository = "../../.."
	serverRoot = inbox.ServerRoot
)

func (s *scene) startServers() {
	client := s.Host(lab.Client)
	client.Run(inbox.ServersScript, s.inbox.Host)

	mail := []string{"alerts", "add", "ops", "--mail", "root@example.com", "--smtp", s.inbox.Host + ":25"}
	s.admin(mail...)
	out, code := s.TryQuorate("alerts", "test", "ops", "--kubeconfig", s.AdminKubeconfig())
	if code != 1 || !strings.Contains(out, "unknown authority") {
		s.Errorf("a server with an unknown CA gave exit code %d:\n%s", code, out)
	}
	ca := filepath.Join(s.TempDir(), "ca.pem")
	s.Must(os.WriteFile(ca, []byte(client.Run("cat "+serverRoot+"/etc/ssl/certs/ssl-cert-snakeoil.pem")), 0o600))
	s.admin(append(mail, "--replace", "--ca-file", ca)...)
	s.admin("alerts", "add", "manager", "--webhook", "http://"+s.inbox.Host+":9093/api/v2/alerts")
	s.admin("alerts", "add", "log", "--program", "/usr/bin/logger", "--arg", "${subject}")
	s.admin("alerts", "test")
	s.awaitMail("Notice: Test qnode/node-c")
	s.Host("node-c").Eventually("journalctl | grep -F '[Quorate demo] Notice: Test'")
	s.mail = true
}

func (s *scene) awaitMail(text string) {
	s.Helper()
	s.Await("mail with "+text, func(context.Context) (bool, string, error) {
		mailbox, _ := s.Host(lab.Client).Try("cat " + serverRoot + "/var/mail/root")
		if strings.Contains(strings.ReplaceAll(mailbox, "=\n", ""), text) {
			return true, "", nil
		}
		time.Sleep(time.Second)
		return false, mailbox[max(0, len(mailbox)-1000):], nil
	})
}

// startPrometheus scrapes the manager as the manual says, and returns a function that waits for a query's result.
func (s *scene) startPrometheus() func(s *scene, query string) {
	if e2etest.Form() != form.Standalone {
		return s.scrapePods()
	}
	files := s.Host("node-b").Run("cd /root; quorate prometheus --output-dir scrape >/dev/null; tar cz scrape | base64")
	s.Host(lab.Client).Run(`cd `+serverRoot+`; echo "$1" | base64 -d | tar xz
		echo 'global: {evaluation_interval: 5s}' >>scrape/quorate-prometheus.yml
		setsid -f chroot . prometheus --config.file /scrape/quorate-prometheus.yml >prometheus.log 2>&1`, files)
	s.Host(lab.Client).Run("! curl -skf https://10.77.2.10:9346/metrics") // without a certificate
	return func(s *scene, query string) {
		s.Host(lab.Client).Eventually(`sleep 1; curl -sfG --data-urlencode "query=$1" http://127.0.0.1:9090/api/v1/query |
			grep '"value"'`, query+` unless on() ALERTS{alertname="QuorateNoLeader"}`)
	}
}

func (s *scene) scrapePods() func(*scene, string) {
	file := filepath.Join(s.TempDir(), "metrics.pem")
	pair := []byte(s.Host(lab.Client).Run("chroot " + serverRoot + ` openssl req -x509 -newkey ec -nodes -subj /CN=metrics \
		-pkeyopt ec_paramgen_curve:P-256 -addext subjectAltName=DNS:quorate-metrics -keyout - 2>/dev/null`))
	s.Must(os.WriteFile(file, pair, 0o600))
	s.AdminKubectl("-n", v1alpha1.SystemNamespace, "create", "secret", "generic", "quorate-metrics",
		"--from-file=tls.crt="+file, "--from-file=tls.key="+file, "--from-file=ca.crt="+file)
	certificate, err := tls.X509KeyPair(pair, pair)
	s.Must(err)
	config := &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: x509.NewCertPool(), ServerName: "quorate-metrics"}
	config.RootCAs.AppendCertsFromPEM(pair)
	var targets []monitoring.Target
	for pod := range strings.FieldsSeq(s.AdminKubectl("-n", v1alpha1.SystemNamespace, "get", "pods",
		"-l", "app.kubernetes.io/name=quorate-manager", "-o", "jsonpath={range .items[*]}{.spec.nodeName},{.status.podIP} {end}")) {
		host, address, _ := strings.Cut(pod, ",")
		targets = append(targets, monitoring.Target{Job: "quorate-manager", Dial: func(ctx context.Context) (net.Conn, error) {
			conn, err := s.Dial(ctx, host, "tcp", address+":8443")
			return tls.Client(conn, config), err
		}})
	}
	rules, err := monitoring.ReadRules(repository)
	s.Must(err)
	prometheus := monitoring.Start(s.T, repository, rules, targets)
	return func(s *scene, query string) {
		s.Await(query, func(ctx context.Context) (bool, string, error) {
			time.Sleep(time.Second)
			samples, err := prometheus.Query(ctx, query)
			return len(samples) > 0, fmt.Sprint(err), nil
		})
	}
}
