package alerts

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const web = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: web, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a, node-b, node-c]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: web-ip, namespace: demo}
spec: {groupName: web, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.140/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: nginx, namespace: demo}
spec:
  groupName: web
  type: GenericService
  dependsOn: [{name: web-ip}]
  genericService: {unit: nginx.service}
  health: {isAlive: {http: {port: 8080}}}
`

// fenceAgent stands for a management controller. It counts its logins.
const fenceAgent = `#!/bin/sh
input=$(cat)
case "$input" in
*action=metadata*) echo '<resource-agent name="fence_bmc"><parameters><parameter name="action"/><parameter name="plug"/>
  </parameters><actions><action name="on"/><action name="off"/><action name="status"/>
  <action name="reboot"/></actions></resource-agent>' ;;
*plug=locked*) echo >>/run/logins; echo "Unable to log in" >&2; exit 1 ;;
*plug=empty*) echo "Status: OFF"; exit 2 ;;
*action=status*) echo "Status: ON" ;;
*) exit 1 ;;
esac
`

func plug(node, name string) func(*scene) {
	return func(s *scene) {
		level := `{"level": 1, "driver": "fence_bmc", "parameters": [{"name": "plug", "value": "` + name + `"}]}`
		s.Patch(s.Node(node), `{"spec": {"fencing": [`+level+`]}}`)
	}
}

func firewall(name, alert, host, hook, rule string) loss {
	table := "ip " + strings.ReplaceAll(name, " ", "_")
	add := fmt.Sprintf("nft 'table %s { chain c { type %s; %s; }; }'", table, hook, rule)
	return loss{name, alert, on(host, add), on(host, "nft delete table "+table)}
}

func edited(name, alert, host, file string) loss {
	return loss{name, alert, on(host, "cp -p "+file+" /root/saved; echo >>"+file), on(host, "mv /root/saved "+file)}
}

const filter = "filter hook input priority 0"

func (s *scene) loseRedundancy(firing func(*scene, string)) {
	s.RunOnAll(`sed -i 's/80 default_server/8080 default_server/' /etc/nginx/sites-available/default
		printf %s "$1" >/usr/local/sbin/fence_bmc; chmod 755 /usr/local/sbin/fence_bmc`, fenceAgent)
	s.Apply(web)
	s.AdminKubectl("apply", "-f", e2etest.Sample("postgresql-replicated.yaml"))
	s.AwaitOnline("web", "node-a")
	s.awaitStatus(`(?s)Healthy.*demo/web[^\n]* node-b, node-c\n`, "status")

	s.step("files, devices and links", func(s *scene) { filesAndDevices(s, firing) })
	s.step("versions, users and replicas", versionsAndReplicas)
	s.step("units and disks", func(s *scene) {
		size := s.Host("node-c").Run("df -k --output=size /var/lib/quorate | tail -n 1")
		s.lose(func() {
			s.awaitStatus(`demo/web.* none; not node-b \(MissingTool\), node-c \(NodeCannotRecord\)`, "status")
		},
			loss{
				"a standby's unit is masked", "UnitUnfit qnode/node-b",
				on("node-b", "systemctl mask nginx"), on("node-b", "systemctl unmask nginx"),
			}, loss{
				"the shutdown unit is stopped", "NoShutdownUnit qnode/node-a",
				on("node-a", "systemctl stop quorate-shutdown"), on("node-a", "systemctl start quorate-shutdown"),
			}, loss{
				"a standby's state disk is full", "StateDiskFull qnode/node-c",
				on("node-c", `cd /var/lib/quorate; mount -o remount,size=$(($(df -k --output=used . | tail -n 1) + 9000))k $PWD
					! head -c 64M /dev/zero >fill`),
				on("node-c", "rm /var/lib/quorate/fill; mount -o remount,size="+size+"k /var/lib/quorate"),
			})
	})
	s.step("only a standby dies", func(s *scene) {
		s.lose(func() {
			firing(s, `ALERTS{alertname="QuorateNodeDown",node="node-c"}`)
			s.Host(lab.Client).Eventually(`curl -sf http://127.0.0.1:9093/api/v2/alerts | grep '"NodeDown"'`)
		}, powerCut("node-c"))
		s.Host(lab.Client).Eventually(`! curl -sf http://127.0.0.1:9093/api/v2/alerts | grep '"NodeDown"'`)
	})
}

func filesAndDevices(s *scene, firing func(*scene, string)) {
	const site = "/etc/nginx/sites-available/default"
	s.lose(func() {
		firing(s, `ALERTS{alertname="QuorateProblem",reason="HostDiffers"}`)
		s.awaitStatus(`demo/web.* node-c; not node-b \(HostDiffers\)`, "status")
		s.awaitStatus(`fencing of node-b level 1`, "validate")
		s.awaitStatus(site, "validate")
		s.awaitStatus(`node-c is choice 1`, "explain", "rg/web", "-n", "demo")
		s.RunOnAll(`touch /run/logins; test "$(wc -l </run/logins)" -le 1`)
	},
		edited("a standby's configuration differs", "HostDiffers qnode/node-b .*"+site, "node-b", site),
		firewall("a firewall blocks clients", "PortUnreachable .*10.77.2.102:80", "node-b", filter,
			"iif != lo tcp dport 80 drop"),
		loss{"a wrong password", "FencingNotUsable .*Unable to log in", plug("node-b", "locked"), plug("node-b", "b")},
		loss{"a wrong plug", "FencingNotUsable .*power is off", plug("node-c", "empty"), plug("node-c", "c")},
		loss{
			"a reload fails", "ReloadFailed qnode/node-a",
			on("node-a", "cd /etc/nginx/conf.d; echo typo >bad.conf; ! systemctl reload nginx; rm bad.conf"),
			on("node-a", "systemctl reload nginx"),
		}, loss{
			"a data disk fills up", "DataDiskFull .*shop-disk",
			on("node-a", "! head -c 128M /dev/zero >/srv/quorate/shop/fill"), on("node-a", "rm /srv/quorate/shop/fill"),
		}, loss{
			"a heartbeat cable is pulled", "NetworkDegraded",
			func(s *scene) { s.Must(s.CableOut(s.Ctx, "node-c", "hb", true)) },
			func(s *scene) { s.Must(s.CableOut(s.Ctx, "node-c", "hb", false)) },
		}, loss{
			"a standby loses a shared disk", "MissingDevice qnode/node-c",
			func(s *scene) { s.Must(s.DiskFail(s.Ctx, "node-c", 2)) }, func(s *scene) { s.Must(s.DiskHeal(s.Ctx, "node-c", 2)) },
		})
	for _, node := range s.Hosts {
		s.Patch(s.Node(node), `{"spec": {"fencing": null}}`)
	}
}

func versionsAndReplicas(s *scene) {
	// The rule passes the port to a server on another machine, as a host port does to a pod.
	s.Host("node-a").Run(`sysctl -w net.ipv4.ip_forward=1
		nft 'table ip back { chain c { type nat hook postrouting priority 0; ct original ip daddr 10.77.2.140 masquerade; }; }'`)
	s.lose(func() {
		s.awaitStatus(`demo/web .*Online .*none; not node-b \(HostDiffers\), node-c \(HostDiffers\)`, "status")
	},
		edited("a standby has another version", "HostDiffers qnode/node-b .*/usr/sbin/nginx", "node-b", "/usr/sbin/nginx"),
		loss{
			"a standby has another user id and unit", "HostDiffers qnode/node-c .*unit nginx.service, user www-data",
			on("node-c", "sed -i s/:33:33:/:3300:33:/ /etc/passwd; echo >>/lib/systemd/system/nginx.service"),
			on("node-c", "sed -i s/:3300:33:/:33:33:/ /etc/passwd; sed -i '$d' /lib/systemd/system/nginx.service"),
		},
		firewall("a NAT rule takes the port", "PortUnreachable .*forwards connections to 10.77.2.140", "node-a",
			"nat hook prerouting priority -150", "tcp dport 8080 dnat to "+strings.TrimPrefix(s.inbox.URL, "http://")),
		firewall("replication is blocked", "NoFitReplica", s.Owner("bookings"), filter, "iif != lo tcp dport 5433 drop"),
	)
}
