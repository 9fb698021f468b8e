package standalone

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/test/internal/barehosts"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// TestCredentials follows one cluster, whose API stays on node-a, through the life of its credentials.
func TestCredentials(t *testing.T) {
	c := e2etest.Bare(t, 3)
	c.Install("quorate", c.Hosts...)
	a := c.Host("node-a")
	a.Run("quorate init --address " + barehosts.APIAddress)
	c.Connect("node-a")
	used := a.Run("quorate token")
	c.Host("node-b").Run(used)

	_ = c.Step("refused joins", func(c *e2etest.Test) { refusedJoins(c, used) }) &&
		c.Step("exported kubeconfig", exportedKubeconfig) &&
		c.Step("eviction", evictionRevokes) &&
		c.Step("renewal", renewalWithoutRestart) &&
		c.Step("expiry", recoveryFromExpiry) &&
		c.Step("renewal by Kubernetes", renewalByKubernetes)
}

func wantDenied(c *e2etest.Test, host, script, message string) {
	c.Helper()
	if out, err := c.Host(host).Try(script); err == nil || !strings.Contains(err.Error(), message) {
		c.Errorf("on %s: %s: got %q, %v; want an error with %q", host, script, out, err, message)
	}
}

func refusedJoins(c *e2etest.Test, used string) {
	const listFiles = `find /etc/quorate /etc/default/quorate-agent /var/lib/quorate* -type f -exec sha256sum {} + 2>/dev/null | sort`
	b, newcomer := c.Host("node-b"), c.Host("node-c")
	before := newcomer.Run(listFiles)
	expired, fresh := b.Run("quorate token --valid-for 1s; sleep 1"), b.Run("quorate token")
	parts := strings.Split(fresh, ".")
	secret, fingerprint := parts[len(parts)-3], parts[len(parts)-1]
	zeroed := func(part string) string { return strings.Replace(fresh, part, strings.Repeat("0", len(part)), 1) }
	for command, message := range map[string]string{
		used:                     "already used by node-b",
		expired:                  "token expired at",
		zeroed(secret):           "token is wrong",
		zeroed(fingerprint):      "not from the CA",
		fresh[:len(fresh)-1]:     "incomplete",
		fresh + " --node node-b": "already a member",
		"quorate token":          "not a member",
	} {
		wantDenied(c, "node-c", command, message)
		if after := newcomer.Run(listFiles); after != before {
			c.Fatalf("%s changed the files from\n%s\nto\n%s", command, before, after)
		}
	}

	// The join is killed while its request waits. The manager then binds the token to a host that never got the answer.
	a := c.Host("node-a")
	manager := a.Run("pidof quorate-manager")
	a.Run(`kill -STOP "$1"`, manager)
	newcomer.Run("! timeout -s KILL 3 " + fresh)
	a.Run(`kill -CONT "$1"`, manager)
	newcomer.Run(fresh)
	c.AwaitUp(c.Hosts...)
}

func exportedKubeconfig(c *e2etest.Test) {
	b := c.Host("node-b")
	b.Run("quorate kubeconfig --user monitoring --valid-for 720h >/root/monitoring")
	wantDenied(c, "node-b", "KUBECONFIG=/root/monitoring quorate kubectl get qnode", "Forbidden")
	b.Run("quorate kubectl create clusterrolebinding monitoring --clusterrole quorate-viewer --user monitoring")
	b.Eventually("KUBECONFIG=/root/monitoring quorate kubectl get qnode")
	wantDenied(c, "node-b", "quorate kubeconfig --user ''", "needs a name")
	wantDenied(c, "node-b", "quorate certificates renew --valid-for 0", "must be between")
}

func evictionRevokes(c *e2etest.Test) {
	a, evicted := c.Host("node-a"), c.Host("node-c")
	oldToken := evicted.Run("quorate token; sleep 1")
	evicted.Run("mkdir /root/kept && cp /etc/quorate/kubeconfig /etc/quorate/admin.conf /root/kept && quorate kubeconfig >/root/kept/exported")
	evicted.Run("for f in /root/kept/*; do KUBECONFIG=$f quorate kubectl get qnode || exit; done")
	oldKey := c.Node("node-c").Status.Agent.HeartbeatKeys[0]
	wantRevoked := func() {
		for _, file := range []string{"kubeconfig", "admin.conf", "exported"} {
			wantDenied(c, "node-c", "KUBECONFIG=/root/kept/"+file+" quorate kubectl get --raw /api", "must be logged in")
		}
	}

	a.Run("quorate kubectl delete qnode node-c --timeout 90s")
	evicted.Eventually("! quorate kubectl get qnode")
	wantRevoked()
	for _, host := range c.Others("node-c") {
		c.Within(2*time.Minute).AwaitNode(host, "drops the old heartbeat key", func(n *v1alpha1.Node) bool {
			return !slices.Contains(n.Status.Agent.HeartbeatKeys, oldKey)
		})
	}

	evicted.Run("quorate reset --yes")
	wantDenied(c, "node-c", oldToken, "revoked")
	evicted.Run(a.Run("quorate token"))
	c.AwaitUp(c.Hosts...)
	wantRevoked()
}

// awaitCertificate waits until a host's agent reports a certificate that outlasts after, but not a year's default.
func awaitCertificate(c *e2etest.Test, host string, after time.Time) {
	c.Helper()
	c.Within(3*time.Minute).AwaitNode(host, "reports a renewed certificate", func(n *v1alpha1.Node) bool {
		if n.Status.Agent == nil || n.Status.Agent.Host == nil || n.Status.Agent.Host.CertificateExpiry == nil {
			return false
		}
		expiry := n.Status.Agent.Host.CertificateExpiry
		return expiry.After(after) && expiry.Sub(after) < time.Hour
	})
}

// wantManagerWorking has the manager answer a change.
func wantManagerWorking(c *e2etest.Test) {
	c.Helper()
	c.Host("node-b").Run("quorate pause node-c")
	c.AwaitNodes(v1alpha1.NodePaused, "node-c")
	c.Host("node-b").Run("quorate resume node-c")
	c.AwaitUp(c.Hosts...)
}

// healthyAndPinned succeeds if the only finding is that the API cannot fail over.
const healthyAndPinned = "quorate status | tee /tmp/status; grep -x 'quorate: Healthy, 1 notice' /tmp/status; grep ControlPlanePinned /tmp/status"

const agentPID = "systemctl show -p MainPID quorate-agent"

func renewalWithoutRestart(c *e2etest.Test) {
	processes := func() string {
		return c.Host("node-a").Run(agentPID+"; pidof kube-apiserver kube-controller-manager quorate-manager") + c.Host("node-b").Run(agentPID)
	}
	before := processes()
	c.RunOnAll("quorate certificates renew --valid-for " + pki.MinLifetime.String())
	allExpired := time.Now().Add(pki.MinLifetime + pki.CheckInterval)
	for time.Now().Before(allExpired) {
		// Plain kubectl depends on the agent to renew admin.conf.
		c.Host("node-b").Run("/usr/lib/quorate/kubectl --kubeconfig /etc/quorate/admin.conf get --raw /api && sleep 3")
	}
	for _, host := range c.Hosts {
		awaitCertificate(c, host, allExpired)
	}
	wantManagerWorking(c)
	c.Host("node-a").Run(healthyAndPinned)
	if after := processes(); after != before {
		c.Errorf("the processes changed from %q to %q", before, after)
	}
}

func recoveryFromExpiry(c *e2etest.Test) {
	c.PowerCut(c.Hosts...)
	time.Sleep(pki.MinLifetime)
	allExpired := time.Now()
	c.PowerOn(c.Hosts...)
	c.Within(3 * time.Minute).Host("node-a").Eventually("/usr/lib/quorate/kubectl --kubeconfig /etc/quorate/admin.conf get qnode")
	for _, host := range c.Hosts {
		awaitCertificate(c, host, allExpired)
	}
	c.Host("node-b").Eventually(healthyAndPinned)
	wantManagerWorking(c)
}

// renewalByKubernetes makes node-c a packaged agent of an ordinary Kubernetes cluster: it has no key of its own, and
// kube-controller-manager signs what a manager approves. The first client CA, that of node-a, stands in for the Kubernetes CA.
func renewalByKubernetes(c *e2etest.Test) {
	c.Kubectl("apply", "-f", "../../../config/renewal/rbac.yaml")
	c.Host("node-a").Run(`set -e
		sed /END/q /var/lib/quorate-control-plane/data/pki/clients.crt >/root/ca.crt
		systemd-run /usr/lib/quorate/kube-controller-manager --kubeconfig "$1/controller-manager.conf" --leader-elect=false --secure-port 0 \
			--controllers csrsigning --cluster-signing-cert-file /root/ca.crt --cluster-signing-key-file /etc/quorate/host.key
		systemd-run /usr/lib/quorate/quorate-manager --kubeconfig "$1/manager.conf" --leader-elect=false --approve-agent-renewals`, pki.RunDir)
	packaged := c.Host("node-c")
	before := packaged.Run(agentPID)
	packaged.Run("quorate certificates renew --valid-for 90s && rm /etc/quorate/host.key")
	awaitCertificate(c, "node-c", time.Now().Add(5*time.Minute))
	if after := packaged.Run(agentPID); after != before {
		c.Errorf("the agent restarted: %s, then %s", before, after)
	}
}
