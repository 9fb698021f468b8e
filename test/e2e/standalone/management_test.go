package standalone

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/test/internal/e2etest"
)

const (
	// withProxy names a proxy that refuses every connection.
	withProxy = "export https_proxy=http://127.0.0.1:9 no_proxy=localhost,127.0.0.1\n"
	createWeb = "quorate create service web --unit nginx --address 10.77.2.101 --health-port 80 --hold 0s " +
		"--config /etc/nginx --mount-path /var/www/html --disk "
	webDisk   = "/array/disk-1.img"
	wantsPage = `test "$(curl -fsS -m 2 http://10.77.2.101/page)" = "$1"`
)

// TestManagement takes a packaged service into a cluster, and manages it through the loss of one host and of all.
func TestManagement(t *testing.T) {
	c := e2etest.TwoServers(t, withProxy)
	for _, step := range []struct {
		name string
		long bool
		run  func(hostPair)
	}{
		{"installation", false, installWeb},
		{"bad input", true, refuseAdoptions},
		{"power cut during the copy", true, interruptAdoption},
		{"adoption", false, adoptWeb},
		{"everyday commands", false, useCommands},
		{"frozen server", true, freezeWeb},
		{"PostgreSQL", true, createDatabase},
		{"import", true, importKeepalived},
		{"loss of the API's host", false, loseAPIHost},
		{"forced promotion", true, promoteWithoutAPI},
		{"loss of all hosts", true, restoreBackup},
	} {
		if !step.long || e2etest.Full() {
			c.Step(step.name, func(c *e2etest.Test) { step.run(hostPair{c, c.Host("node-a"), c.Host("node-b")}) })
		}
	}
}

func installWeb(p hostPair) {
	p.b.Run("systemctl enable --now nginx")
	p.a.MakeRenamable("/var/www/html")
	p.a.Run(`systemctl enable --now nginx; mkfs.ext4 -q $1; cd /var/www/html
		echo '# adopted' >/etc/nginx/conf.d/own.conf; head -c 20M /dev/urandom >large; echo stale >removed
		chown -R www-data: .; chmod 2750 .`, webDisk)
}

func refuseAdoptions(p hostPair) {
	const state = "cat /run/nginx.pid; ls -ld /var/www/* /var/www/html/*; quorate get groups"
	before := p.a.Run(state)
	p.a.Run("mkfs.ext4 -q /array/disk-2.img 16M; mkfs.ext4 -q -d /etc/default /array/disk-3.img 64M")
	p.b.Run("sed -i s/^www-data:x:33:/www-data:x:933:/ /etc/passwd")
	p.a.Refuses(createWeb+webDisk, "other ids on node-b")
	p.b.Run("sed -i s/^www-data:x:933:/www-data:x:33:/ /etc/passwd")
	p.a.Refuses(createWeb+"/array/disk-2.img", "too small")
	p.a.Refuses(createWeb+"/array/disk-3.img", "holds other data")
	p.a.Refuses(createWeb+webDisk+" --config /etc/missing", "/etc/missing")
	if after := p.a.Run(state); after != before {
		p.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}

func interruptAdoption(p hostPair) {
	p.a.Run(`printf '#!/bin/sh\nrm $0; /bin/cp "$@"; sync -f .; touch /run/copied; sleep 600' >/usr/local/bin/cp
		chmod +x /usr/local/bin/cp`)
	p.cutWhen("node-a", createWeb+webDisk, "test -e /run/copied")
	p.awaitReady("control-plane", "node-a")
	p.a.Eventually("quorate get web")
	p.b.Refuses(createWeb+webDisk, "as root on node-a")
}

func adoptWeb(p hostPair) {
	p.a.Run("echo first >/var/www/html/page; rm /var/www/html/removed")
	if e2etest.Full() {
		wrongPort := strings.Replace(createWeb, "port 80", "port 81 --timeout 30s", 1)
		p.a.Refuses(wrongPort+webDisk, "10.77.2.101:81: connect: connection refused")
		p.b.Refuses("quorate status", "AdoptionUnfinished")
		p.b.Run(wantsPage, "first")
	}
	p.Log(p.a.Run(createWeb + webDisk))
	p.a.Run("quorate get web-service -o yaml | grep awaitReply; ! journalctl -u nginx | grep KILL")
	p.a.Run(`mountpoint /var/www/html; test "$(stat -c %U:%a /var/www/html)" = www-data:2750
		test ! -e /var/www/html/removed; quorate-agent kept list | grep 'until discarded.*/var/www/html'`)
	p.b.Run(wantsPage, "first")
	p.b.Eventually("quorate status")
}

func useCommands(p hostPair) {
	p.b.Run(withProxy + `quorate get | grep web-disk; quorate get nodes | grep node-b
		EDITOR='sed -i "s/^spec:/&\n  description: edited/"' quorate edit web-service
		quorate get web-service -o yaml | grep 'description: edited'
		quorate __complete j | grep -x join; quorate __complete st | grep ^status`)
	before := p.a.Run("cat /run/nginx.pid")
	p.b.Run("quorate restart res/web-service")
	p.a.Run(`test "$(cat /run/nginx.pid)" -ne $1`, before)
	p.a.Run("quorate restart web; systemctl is-active nginx")
}

func freezeWeb(p hostPair) {
	p.a.Run("systemctl kill -s STOP nginx")
	p.b.Eventually(wantsPage, "first")
}

func createDatabase(p hostPair) {
	p.Log(p.b.Run("quorate create postgresql orders --address 10.77.2.102 --hold 0s"))
	p.b.Run(`export PGPASSWORD=$(quorate get secret orders-password -o jsonpath={.data.password} | base64 -d)
		psql -h 10.77.2.102 -p 5433 -U orders -c 'CREATE TABLE t ()' orders`)
}

func importKeepalived(p hostPair) {
	for _, h := range []e2etest.Host{p.a, p.b} {
		h.Run(`echo "$1" >/etc/systemd/system/daemon.service; systemctl enable --now daemon; sync -f /etc`,
			"[Service]\nExecStart=sleep 8765\n[Install]\nWantedBy=multi-user.target")
	}
	p.a.Run(`echo "$1" >/tmp/k.conf`, `vrrp_script alive {
 script "/usr/bin/pgrep -f 8765"
 fall 2
}
vrrp_instance edge {
 interface lan0
 virtual_router_id 7
 dont_track_primary
 notify_backup "/usr/bin/logger 8765"
 virtual_ipaddress {
  10.77.2.103/24
 }
 track_script {
  alive
 }
}`)
	p.Log(p.a.Run(`exec 2>&1; quorate import keepalived node-a=/tmp/k.conf node-b=/tmp/k.conf >/tmp/k.yaml
		quorate kubectl apply -f /tmp/k.yaml; ! grep -E '^kind: (Cluster|Node|Quorum)' /tmp/k.yaml`))
	p.awaitReady("edge", "node-a")
	p.a.Run("systemctl stop daemon")
	p.awaitReady("edge", "node-b")

	// The cluster stays Degraded until a drill has shown that node-a can run the group again.
	p.b.Eventually("quorate status | grep StandbysFailed")
	p.a.Run("systemctl start daemon")
	p.b.Run("quorate drill edge --yes --hold 3s")
	p.b.Eventually("quorate status")
}

func loseAPIHost(p hostPair) {
	p.a.Run("echo second >/var/www/html/page; sync -f /var/www/html")
	p.PowerCut("node-a")
	p.b.Eventually("quorate status | grep -E '/web +Online +node-b'")
	p.b.Run(wantsPage+"; grep adopted /etc/nginx/conf.d/own.conf", "second")
	p.Log(p.b.Run(`code=0; quorate status >/tmp/status || code=$?; test $code = 2; cat /tmp/status
		grep -q APIDown /tmp/status; grep -Eq '^node-a +Down' /tmp/status`))
	p.b.Run("quorate tree web | grep web-disk; quorate events | grep node-a")
	p.b.Run("quorate quorum; quorate logs web | grep nginx")
	p.Log(p.b.Run("quorate get; quorate get nodes | grep 'node-a.*Down'; quorate get web-service -o yaml | grep edited"))
	p.b.Run(`cd /tmp; quorate bundle -f - | tar -xz --strip-components 1
		grep APIDown status.txt; grep web-disk objects/resources.yaml; test -s decisions/quorate.json.gz`)
	p.b.Run("systemd-run --unit console -p StandardOutput=file:/tmp/url quorate ui")
	const page = `curl -fsSL -m 5 -c /tmp/jar "$(grep -o 'http://127.0.0.1.*' /tmp/url)" >/tmp/page; `
	p.b.Eventually(page + "grep 'the state that node-b knows' /tmp/page")
	for _, command := range []string{"delete rg/web --cascade -y", "maintenance on rg/web", "edit web", "restart web"} {
		p.b.Refuses("quorate "+command, "quorate control-plane rebuild")
	}
	p.b.Run("quorate offline web --timeout 30s; ! pgrep -x nginx")
	p.b.Run("quorate online web; "+wantsPage, "second")
	p.b.Run("quorate control-plane backup /root/outage.gz")
	p.PowerOn("node-a")
	p.b.Eventually("quorate status")
	p.b.Eventually(page + "grep Healthy /tmp/page; ! grep 'node-b knows' /tmp/page")
}

// promoteWithoutAPI lets node-b's replica miss a write, and then loses the primary together with the API.
func promoteWithoutAPI(p hostPair) {
	const promote = "quorate promote orders --node node-b"
	password := p.b.Run("quorate get secret orders-password -o jsonpath={.data.password} | base64 -d")
	const sql = `PGPASSWORD=$1 timeout 60 psql -h 10.77.2.102 -p 5433 -U orders -c "$2" orders`
	p.b.Eventually("quorate move orders node-a --yes")
	p.b.Eventually("quorate status")
	p.b.Run(`nft 'add table inet lag; add chain inet lag out { type filter hook output priority 0; }
		add rule inet lag out ip daddr != { 127.0.0.1, 10.77.2.102 } tcp dport 5433 reject with tcp reset'`)
	p.a.Run(sql, password, "CREATE TABLE missed ()")
	p.PowerCut("node-a")
	p.b.Run("nft delete table inet lag")
	p.b.Eventually("quorate status | grep -E '^node-a +Down'")
	p.Log(p.b.Eventually(promote + " --dry-run"))
	p.b.Refuses(promote, "add --accept-data-loss")
	p.b.Refuses("quorate promote orders --node node-a --accept-data-loss", "cannot be promoted on node-a")
	p.b.Run("! ip -o address | grep 10.77.2.102")
	p.Log(p.b.Run(promote + " --accept-data-loss"))
	p.b.Run(sql, password, "SELECT FROM t; CREATE TABLE missed ()")
	p.b.Refuses(promote+" --accept-data-loss", "already the primary")
	p.PowerOn("node-a")
	p.b.Eventually("quorate status | grep Diverged")
	p.Log(p.b.Eventually("quorate events | grep root@node-b"))
}

func restoreBackup(p hostPair) {
	const password = "quorate get secret orders-password -o jsonpath={.data.password}"
	before := p.b.Run(password)
	p.b.Run("quorate kubectl label nodes.quorate.io node-a rack=one; quorate control-plane backup /root/full.gz")
	p.b.Refuses("quorate control-plane backup /etc/hostname", "not a backup")
	p.PowerCut("node-c")
	for _, h := range []e2etest.Host{p.a, p.b} {
		h.Run("systemctl disable quorate-agent nginx; : >/etc/default/quorate-agent")
	}
	p.powerCycle("node-a", "node-b")
	for _, h := range []e2etest.Host{p.a, p.b} {
		h.Run("rm -rf /etc/quorate/* /var/lib/quorate/* /var/www/html/* " + dataRoot)
	}
	p.b.Refuses("head -c -9 /root/full.gz >/tmp/cut; quorate init --from /tmp/cut", "damaged")
	p.b.Refuses("quorate init --from /root/full.gz --node other", "node-a, node-b")
	restored := p.b.Run("quorate init --from /root/full.gz")
	p.a.Run(joinLineIn(restored))
	if after := p.a.Run(password); after != before {
		p.Error("the password has changed")
	}
	p.a.Run("quorate get web-disk -o yaml | grep 'provisioned: true'")
	p.a.Run("quorate get nodes -l rack=one | grep node-a; quorate online web --wait=false")
	p.a.Eventually(`key=$(quorate get web-disk -o yaml | grep -oEm1 '0x[0-9a-f]{16}' | head -1)
		quorate-agent disk clear-foreign-reservation --resource default/web-disk --keys "$key" --reason restored`)
	p.a.Run("quorate online web")
	p.b.Run(wantsPage, "second")
}
