package observed

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// promised is the time within which the manual promises a finding.
const promised = 2 * time.Minute

const objects = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: web, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a, node-b, node-c]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: nginx, namespace: demo}
spec: {groupName: web, type: GenericService, genericService: {unit: nginx.service}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: broker, namespace: demo}
spec:
  groupName: shop
  type: GenericApplication
  dependsOn: [{name: shop-disk}]
  genericApplication:
    command: [/bin/sh, -c, 'exec 3>>/srv/quorate/shop/broker@$(uname -n); exec sleep 1d']
`

// site includes the files of a directory that only some hosts have, and accepts uploads.
const site = `rm /etc/nginx/sites-enabled/default; mkdir -p /srv/uploads; chown www-data /srv/uploads
	echo 'server { listen 8080; root /srv/uploads; dav_methods PUT; include /etc/acme/live/*.conf; }' >/etc/nginx/conf.d/site.conf`

func awaitStatus(c *e2etest.Test, patterns ...string) (status string) {
	c.Helper()
	c.Within(promised).Await(strings.Join(patterns, " and "), func(context.Context) (bool, string, error) {
		time.Sleep(time.Second)
		status, _ = c.TryQuorate("status")
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).MatchString(status) {
				return false, status, nil
			}
		}
		return true, status, nil
	})
	return status
}

func TestFindings(t *testing.T) {
	suite := e2etest.Suite{Options: lab.Options{Name: "observed", Systemd: true}, Sites: e2etest.Demo, Timeout: 15 * time.Minute}
	c := e2etest.Up(t, suite).Begin(t)
	a, b := c.Host("node-a"), c.Host("node-b")
	c.RunOnAll(site)
	c.Apply(objects)
	c.AwaitOnline("web", "node-a")
	awaitStatus(c, `demo/web[^\n]* node-b, node-c\n`)

	t.Log("a reload reads a file that the standbys lack, and a client uploads a file")
	a.Run(`mkdir -p /etc/acme/live /etc/acme/archive; echo '# top secret' >/etc/acme/archive/1.conf
		ln -s ../archive/1.conf /etc/acme/live/site.conf; systemctl reload nginx
		curl -fsS -T /etc/hostname http://127.0.0.1:8080/order`)
	status := awaitStatus(c,
		`demo/web[^\n]* none; not node-b \(HostDiffers\), node-c \(HostDiffers\)`,
		`node-b lacks what the owner node-a uses: /etc/acme/archive/1.conf, /etc/acme/live;`,
		`/srv/uploads: demo/nginx writes data .*adopt directory /srv/uploads --group web -n demo --disk DEVICE`,
		`/srv/quorate/shop/broker@node-a: demo/broker files data under this host's name`)
	t.Log(status)
	if nodes := c.AdminKubectl("get", "nodes.quorate.io", "-o", "yaml"); strings.Contains(nodes, "top secret") {
		c.Error("a file's contents are published")
	}

	t.Log("the findings outlast the owner's agent, and one standby gets the files")
	c.Agents().Restart("node-a")
	b.Run(`mkdir -p /etc/acme/live /etc/acme/archive; echo '# top secret' >/etc/acme/archive/1.conf
		ln -s ../archive/1.conf /etc/acme/live/site.conf`)
	awaitStatus(c, `demo/web[^\n]* node-b; not node-c \(HostDiffers\)`, `/srv/uploads: demo/nginx writes data`)

	t.Log("an operator accepts the rest")
	c.AdminKubectl("patch", "resources.quorate.io", "nginx", "-n", "demo", "--type", "merge", "-p",
		`{"spec": {"failoverChecks": {"ignore": ["/etc/acme", "/srv/uploads", "/srv/quorate/shop/broker@*"]}}}`)
	awaitStatus(c, `\bHealthy`, `demo/web[^\n]* node-b, node-c\n`)

	t.Log("an agent without a record has missed the start")
	a.Run("rm /run/quorate/usage.json; mkdir /run/quorate/usage.json")
	c.Agents().Restart("node-a")
	awaitStatus(c, `demo/nginx: .*not checked`, `demo/web[^\n]* none; not node-b \(NotChecked\), node-c \(NotChecked\)`, `demo: Unknown`)

	t.Log("the next start of each group is observed")
	c.Move("web", "node-b")
	c.Move("shop", "node-b")
	awaitStatus(c, `\bHealthy`, `demo/web[^\n]* node-[ac], node-[ac]\n`)
}

// served is a group with a virtual IP and one standby.
const served = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: web, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a, node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: web-ip, namespace: demo}
spec: {groupName: web, type: IPAddress, ipAddress: {address: 10.77.2.140/24, network: lan}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: nginx, namespace: demo}
spec:
  groupName: web
  type: GenericService
  genericService: {unit: nginx.service}
  failoverChecks: {ports: [8080]}
  possibleOwners: [node-a, node-b]
`

func TestStandbyThatWouldNotServe(t *testing.T) {
	suite := e2etest.Suite{Options: lab.Options{Name: "unserved", Systemd: true}, Sites: e2etest.Demo, Timeout: 15 * time.Minute}
	c := e2etest.Up(t, suite).Begin(t)
	a, b := c.Host("node-a"), c.Host("node-b")
	c.RunOnAll(site)
	c.Apply(served)
	c.AwaitOnline("web", "node-a")
	awaitStatus(c, `\bHealthy`, `demo/web[^\n]* node-b\n`)

	t.Log("the standby's firewall rejects the port, and then drops its packets")
	const firewall = `nft 'table inet site; delete table inet site; table inet site { chain c { type filter hook input priority 0; %s; }; }'`
	b.Run(fmt.Sprintf(firewall, "tcp dport 8080 reject"))
	awaitStatus(c, `Degraded`, `not admit connections to 10.77.2.12:8080: rejected by a firewall`, `none; not node-b \(PortUnreachable\)`)
	b.Run(fmt.Sprintf(firewall, "tcp dport 8080 drop"))
	awaitStatus(c, `not admit connections to 10.77.2.12:8080: i/o timeout`)

	t.Log("the standby loses full packets, as behind a switch port with a smaller MTU")
	b.Run(fmt.Sprintf(firewall, "ip daddr 10.77.2.12 meta length > 1400 drop"))
	awaitStatus(c, `Degraded`, `10.77.2.12 answers small pings, but none with the MTU of 1500 bytes`)
	b.Run("nft delete table inet site")
	awaitStatus(c, `\bHealthy`, `demo/web[^\n]* node-b\n`)

	t.Log("the standby has a drop-in that the owner lacks")
	const dropIn = "/etc/systemd/system/nginx.service.d/limits.conf"
	b.Run(`mkdir -p $(dirname ` + dropIn + `); printf '[Service]\nLimitNOFILE=64\n' >` + dropIn + `; systemctl daemon-reload`)
	awaitStatus(c, `node-b differs from the owner node-a in unit nginx.service/limits.conf`)
	b.Run("rm " + dropIn + "; systemctl daemon-reload")

	t.Log("another program takes the port on the standby")
	b.Run(`echo 'pid /run/other.pid; events {} http { server { listen 8080; } }' >/root/other.conf
		systemd-run --unit other nginx -c /root/other.conf -g 'daemon off;'`)
	awaitStatus(c, `another program on the standby node-b listens on TCP port 8080`, `none; not node-b \(PortUnreachable\)`)
	b.Run("systemctl stop other")

	t.Log("the configuration on both hosts names the owner's own address")
	c.RunOnAll(`echo 'server { listen 10.77.1.11:8081; }' >/etc/nginx/conf.d/status.conf`)
	awaitStatus(c, `Degraded`, `/etc/nginx/conf.d: this was edited after demo/nginx had read it`)

	t.Log("the finding outlasts the owner's agent")
	c.Agents().Restart("node-a")
	a.Run("echo '# another edit' >>/etc/nginx/nginx.conf")
	awaitStatus(c, `/etc/nginx/nginx.conf: this was edited after`, `/etc/nginx/conf.d: this was edited after`)
	a.Run("sed -i '$d' /etc/nginx/nginx.conf; systemctl reload nginx")
	awaitStatus(c, `Degraded`, `10.77.1.11:8081: demo/nginx listens at this address`)

	t.Log("the group fails on the standby, and returns")
	if output, code := c.TryQuorate("move", "web", "node-b", "-n", "demo", "--yes"); code == 0 {
		c.Fatalf("the move has succeeded: %s", output)
	}
	c.AwaitOnline("web", "node-a")
	c.RunOnAll("rm /etc/nginx/conf.d/status.conf")
	a.Run("systemctl reload nginx")
	awaitStatus(c, `Degraded`, `failed on every host that could take it`)

	t.Log("a drill confirms the repair")
	if output, code := c.TryQuorate("drill", "web", "-n", "demo", "--hold", "1s", "--yes"); code != 0 {
		c.Fatalf("the drill has failed: %s", output)
	}
	awaitStatus(c, `\bHealthy`, `demo/web[^\n]* node-b\n`)
}
