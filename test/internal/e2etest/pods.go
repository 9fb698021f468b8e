package e2etest

import (
	"context"
	"fmt"
	"path/filepath"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/lab/protocol"
)

// Helm runs helm in Quorate's namespace, as the administrator of Kubernetes. It must succeed.
func (c *Test) Helm(args ...string) {
	c.Helper()
	if out, code := c.TryHelm(args...); code != 0 {
		c.Fatalf("helm %q: exit code %d\n%s", args, code, out)
	}
}

// TryHelm returns helm's output and exit code.
func (c *Test) TryHelm(args ...string) (string, int) {
	c.Helper()
	cmd := c.command(filepath.Join(lab.ControlPlaneDir(), "helm"), args)
	cmd.Env = append(cmd.Env, "HOME="+c.TempDir(), "KUBECONFIG="+c.AdminKubeconfig(), "HELM_NAMESPACE="+protocol.Namespace)
	return c.try(cmd)
}

// AdminKubectl is Kubectl for the administrator of Kubernetes.
func (c *Test) AdminKubectl(args ...string) string {
	c.Helper()
	return c.Kubectl(append([]string{"--kubeconfig", c.AdminKubeconfig()}, args...)...)
}

// Chart returns the directory of the checkout's chart.
func Chart() string { return Sample("../../charts/quorate") }

// podAgents come from the chart's DaemonSet.
type podAgents struct{ c *Test }

func (a podAgents) onPod(host string, args ...string) {
	a.c.AdminKubectl(append(args, "pod", "--namespace", protocol.Namespace,
		"--selector", "app.kubernetes.io/name=quorate-agent", "--field-selector", "spec.nodeName="+host)...)
}

func (a podAgents) Restart(host string) {
	old := a.c.Host(host).Run("echo " + AgentPID)
	a.onPod(host, "delete")
	a.c.Host(host).Eventually("test " + AgentPID + " -ne " + old)
}

func (a podAgents) removePod(host string) {
	a.c.AdminKubectl("label", "node", host, "quorate.io/agent-")
	a.onPod(host, "wait", "--for=delete")
}

func (a podAgents) Stop(host string) {
	a.removePod(host)
	a.c.Host(host).Run("quorate-agent shutdown")
}

func (a podAgents) Start(host string) {
	a.c.AdminKubectl("label", "node", host, "quorate.io/agent=true")
}

func (a podAgents) Reconfigure(string) {
	a.c.Helm("upgrade", install.Release, Chart(), "--reuse-values")
}

// Misconfigure rolls the flag out to one host only. It ends the old agent, which would otherwise outlive its pod.
func (a podAgents) Misconfigure(host string) func() {
	old := a.c.Host(host).Run("echo " + AgentPID)
	a.c.Helm("upgrade", install.Release, Chart(), "--reuse-values",
		"--set=agent.extraArgs={--tpyo},agent.updateStrategy.type=OnDelete")
	a.removePod(host)
	a.c.Host(host).Run("kill " + old)
	a.Start(host)
	return func() { a.c.Helm("rollback", install.Release) }
}

// checkNeighbours checks that the lab's other pods serve their clients, and that only a boot has ever restarted them.
func (c *Test) checkNeighbours() {
	if c.Failed() {
		return
	}
	status, err := c.Status(c.Ctx)
	c.Must(err)
	apiHost := protocol.API
	if status.APIOnHosts > 0 {
		apiHost = c.Hosts[0]
	}
	for _, host := range status.Hosts {
		isNode := len(host.Paths) > 0
		if !isNode || host.State != protocol.HostUp {
			continue
		}
		pod := c.awaitNeighbour(host.Name, apiHost)
		c.Host(lab.Client).Eventually("curl -fsS --max-time 2 http://$1:30080/os-release", host.Name)
		if container := pod.Status.ContainerStatuses[0]; int(container.RestartCount) >= host.Boots {
			c.Errorf("the neighbouring pod on %s was restarted without a boot: %+v", host.Name, container)
		}
	}
}

func (c *Test) awaitNeighbour(host, from string) *corev1.Pod {
	admin := c.Admin()
	var pods corev1.PodList
	c.Await("the neighbouring pod on "+host+" runs", func(ctx context.Context) (bool, string, error) {
		err := admin.List(ctx, &pods, client.MatchingLabels{"app.kubernetes.io/name": "neighbour"},
			client.MatchingFields{"spec.nodeName": host, "status.phase": "Running"})
		if err != nil || len(pods.Items) != 1 {
			return false, fmt.Sprint(len(pods.Items), " pods"), err
		}
		out, err := c.Host(from).Try("curl -fsS --max-time 2 http://$1/os-release", pods.Items[0].Status.PodIP)
		return err == nil, out, err
	})
	return &pods.Items[0]
}

func (c *Test) dumpPods() {
	pods, _ := c.TryKubectl("--kubeconfig", c.AdminKubeconfig(), "get", "nodes,pods", "--all-namespaces", "-o", "wide")
	c.Log(pods)
	for _, host := range c.Hosts {
		log, err := c.Host(host).Try("tail -n 40 /var/log/pods/*/agent/*.log")
		c.Logf("the agents' logs on %s (%v):\n%s", host, err, log)
	}
}
