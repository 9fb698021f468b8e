package kubernetes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// ingress takes host ports as the ingress controllers of k3s and RKE2 do. Its view of the host's root gets no unmounts.
const ingress = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: ingress, namespace: default}
spec:
  selector: {matchLabels: {app: ingress}}
  template:
    metadata: {labels: {app: ingress}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: quorate.test/pause:1
        command: [/bin/busybox, httpd, -f, -p, "80", -h, /host/usr/lib]
        ports:
        - {containerPort: 80, hostPort: 80}
        - {containerPort: 81, hostPort: 8091}
        - {containerPort: 82, hostPort: 5000, protocol: UDP}
        volumeMounts: [{name: host, mountPath: /host, readOnly: true}]
      volumes: [{name: host, hostPath: {path: /}}]
`

func TestNeighbours(t *testing.T) {
	c := bed.Begin(t)
	for _, host := range c.Hosts {
		c.Host(host).Run("! ss -ltn | grep :9345")
		c.Host(host).Eventually("nft list table inet quorate-ports >/run/saved; grep '10.77.2.101 . 80' /run/saved")
		c.Host(host).Run("nft --check -f /run/saved")
	}
	check := undisturbed(c)
	create(c, ingress)
	for _, pod := range []string{"10.77.2.11", "10.77.2.12", "10.77.2.13", "10.77.2.101:30080", "10.77.2.101:10080"} {
		c.Host(lab.Client).Eventually("curl -fsS --max-time 2 http://$1/os-release | grep Debian", pod)
	}
	check()
	c.Step("undeclared ports", undeclaredPorts)
	client := c.Watch(beside.Shop)
	c.Move(beside.Shop.Group, "node-c")
	c.Served(beside.Shop, "node-a")
	c.Move(beside.Shop.Group, "node-a")
	time.Sleep(3 * time.Second)
	if report, err := client.Stop(); err != nil || strings.Contains(fmt.Sprint(report.Outages), "Not Found") {
		t.Errorf("the pod has answered during a move: %+v, %v", report, err)
	}
	restarts := c.AdminKubectl("get", "pods", "-n", "default", "-l", "app=ingress", "-o", "jsonpath={..restartCount}")
	if restarts != "0 0 0" {
		t.Errorf("the move has restarted pods: %s", restarts)
	}
}

func undeclaredPorts(c *e2etest.Test) {
	const echoUDP = `$s = IO::Socket::INET->new(Proto => "udp", LocalAddr => "10.77.2.101:5000"); $s->send($m) while $s->recv($m, 9)`
	owner := c.Host(beside.Shop.Home)
	owner.Run(`systemd-run -u test-udp perl -MIO::Socket::INET -e "$1"`, strings.ReplaceAll(echoUDP, "$", "$$"))
	owner.Run("systemd-run -u test-tcp busybox httpd -f -p 10.77.2.101:30080 -h /proc")
	defer owner.Run("systemctl stop test-udp test-tcp")
	c.Host(lab.Client).Eventually("curl -fsS --max-time 2 http://10.77.2.101:30080/version")
	c.Host(lab.Client).Eventually(`timeout 2 bash -c 'exec 3<>/dev/udp/10.77.2.101/5000; echo x >&3; head -c 2 <&3'`)
}

// TestNodeAddress moves the default route, from which a kubelet takes its address, to the balancer's network.
func TestNodeAddress(t *testing.T) {
	c := bed.Begin(t)
	create(c, c.ReadFile(e2etest.Sample("balancer.yaml")))
	create(c, ingress) // it also has the balancer's port
	c.AdminKubectl("rollout", "status", "ds/ingress", "-n", "default")
	c.Host("node-c").Eventually("ip addr show lan0 | grep 10.77.2.130")
	c.Host(lab.Client).Eventually("for i in $(seq 20); do curl -fsS --max-time 2 http://10.77.2.130:8091/ || exit; done")
	c.Host("node-c").Run("ip route prepend default via 10.77.2.250")
	defer c.Host("node-c").Run("ip route del default via 10.77.2.250")
	addresses := awaitKubectl(c, `10\.77\.2\.`, "get", "node/node-c", "-o", "jsonpath={.status.addresses}")
	if !strings.Contains(addresses, `"10.77.2.13"`) {
		t.Errorf("the kubelet reports %s", addresses)
	}
}
