package standalone

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/barehosts"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const (
	createCheckpointedWeb = "quorate create service web --unit nginx --address 10.77.2.101 --health-port 80 --hold 0s --config /etc/nginx --yes"
	ownConfig             = "/etc/nginx/conf.d/own.conf"
	// neverRanNginx holds on a host that has not started nginx since it booted.
	neverRanNginx = `test "$(systemctl show nginx -P ExecMainStartTimestampMonotonic)" = 0`
)

var nextCommand = regexp.MustCompile(`(?m)next: .*: (quorate quorum force --gone \S+)$`)

// printedCommand waits until a command advises giving up exactly these hosts, and returns the advised command and all the output.
func printedCommand(c *e2etest.Test, host, source, gone string) (command, output string) {
	c.Helper()
	output = c.Host(host).Eventually(`timeout 20 $1 >/tmp/advice 2>&1 || true; cat /tmp/advice; grep -q "next: .* --gone $2\$" /tmp/advice`, source, gone)
	c.Logf("%s# %s\n%s", host, source, output)

	found := nextCommand.FindStringSubmatch(output)
	if found == nil {
		c.Fatalf("%s gives no command to run", source)
	}
	return found[1], output
}

// followAdvice runs the command that status prints, and then requires nginx to answer the client and the API to take a write.
func followAdvice(c *e2etest.Test, host, gone string) {
	c.Helper()
	command, _ := printedCommand(c, host, "quorate status", gone)
	c.Log(c.Host(host).Run("exec 2>&1; " + command + " --yes"))

	_, err := barehosts.AwaitWeb(c.Ctx, c.Lab)
	c.Must(err)
	c.Host(host).Run("quorate kubectl annotate --overwrite resourcegroups.quorate.io web restored=$$")
}

// bringBack starts hosts that were declared gone. They must rejoin without ever having run the workload.
func bringBack(c *e2etest.Test, survivor string, hosts ...string) {
	c.Helper()
	c.PowerOn(hosts...)
	for _, host := range hosts {
		c.Host(survivor).Eventually(`quorate status | grep -E "^$1 +Up"`, host)
		c.Host(host).Eventually("! pgrep -x etcd")
		c.Host(host).Run(neverRanNginx)
	}
}

// changeConfig changes a checkpointed file on its owner, and waits until the hosts have stored the save.
func changeConfig(c *e2etest.Test, owner, text string, storedOn ...string) {
	c.Helper()
	c.Host(owner).Run(`echo "# $1" >$2`, text, ownConfig)
	for _, host := range storedOn {
		c.Host(host).Eventually(`grep -qa "$1" /var/lib/quorate/checkpoints/*.save; sync`, text)
	}
}

// TestGoneOneOfTwo follows the printed advice on two hosts without a witness. node-a has the deciding vote.
func TestGoneOneOfTwo(t *testing.T) {
	p := newHostPair(t)
	p.b.Run(joinLineIn(p.a.Run(initLine)))
	p.a.Run(createCheckpointedWeb + "; quorate move web node-a")
	changeConfig(p.Test, "node-a", "on-both", "node-a", "node-b")
	p.b.Run("quorate control-plane save")

	step := func(name string, run func(hostPair)) bool {
		return p.Within(3*time.Minute).Step(name, func(c *e2etest.Test) { run(hostPair{c, c.Host("node-a"), c.Host("node-b")}) })
	}
	_ = step("bad input", refuseLivingHosts) &&
		step("the host that was shut down first returns alone", returnAlone) &&
		step("the only replica that is in sync is lost", loseOnlyReplica)
}

func refuseLivingHosts(p hostPair) {
	for _, program := range []string{"quorate", "quorate-agent"} {
		force := program + " quorum force --yes --gone "
		p.b.Refuses(force+"node-a", "node-a is not gone")
		p.b.Refuses(force+"node-b", "cannot both continue and be gone")
		p.b.Refuses(force+"node-x", `has no node "node-x"`)
	}
	p.b.Run("quorate quorum >/tmp/quorum; ! grep Forced /tmp/quorum")
}

// returnAlone loses the deciding vote, the newest checkpoint and the API together.
func returnAlone(p hostPair) {
	p.Must(p.PowerOff(p.Ctx, "node-b"))
	changeConfig(p.Test, "node-a", "only-on-a", "node-a")
	p.PowerCut("node-a")
	p.PowerOn("node-b")

	var command string
	for _, source := range []string{"quorate-agent status", "quorate quorum", "quorate status"} {
		var output string
		command, output = printedCommand(p.Test, "node-b", source, "node-a")
		if !strings.Contains(output, "node-a ran last") {
			p.Errorf("%s does not say which host ran last", source)
		}
	}
	p.b.Refuses(command+" </dev/null", "--yes")
	p.b.Run(command + " --dry-run >/tmp/list; grep /etc/nginx /tmp/list; grep 'the API:' /tmp/list")
	p.b.Run("quorate-agent quorum status | grep -E '^Acting +no'")

	p.Log("the command is killed during the rebuild, and repeated")
	p.b.Run(`setsid $1 --yes >/tmp/background.log 2>&1 &
		timeout 180 sh -c "until grep -q 'control-plane rebuild' /etc/quorate/standalone.json; do sleep 0.1; done"; kill -9 $!`, command)
	p.Log(p.b.Run("exec 2>&1; " + command + " --yes"))
	_, err := barehosts.AwaitWeb(p.Ctx, p.Lab)
	p.Must(err)
	p.b.Run("grep on-both $1; quorate kubectl get qnode", ownConfig)

	p.Log("node-a returns, and its newer file is set aside")
	bringBack(p.Test, "node-b", "node-a")
	p.b.Eventually("quorate move web node-a")
	p.a.Run("grep on-both $1; grep -rq only-on-a /var/lib/quorate/checkpoints/kept", ownConfig)
}

// loseOnlyReplica loses the primary and the deciding vote. The API's host survives, so the consents go through the API.
func loseOnlyReplica(p hostPair) {
	createDatabase(p)
	password := p.b.Run("quorate get secret orders-password -o jsonpath={.data.password} | base64 -d")
	const sql = `PGPASSWORD=$1 timeout 60 psql -h 10.77.2.102 -p 5433 -U orders -c "$2" orders`
	p.b.Eventually("quorate move orders node-a --yes")
	p.b.Eventually("quorate status | grep -E '/orders[^ ]* +node-b +Replica +yes'")

	p.b.Run(`nft 'add table inet lag; add chain inet lag out { type filter hook output priority 0; }
		add rule inet lag out ip daddr != { 127.0.0.1, 10.77.2.102 } tcp dport 5433 reject with tcp reset'`)
	p.a.Run(sql, password, "CREATE TABLE last ()") // it may still arrive, because only the standby's reply ends the connection
	p.a.Run(sql, password, "CREATE TABLE missed ()")
	p.PowerCut("node-a")
	p.b.Run("nft delete table inet lag")

	followAdvice(p.Test, "node-b", "node-a")
	p.b.Run(sql, password, "SELECT FROM t; CREATE TABLE missed ()")
	p.b.Run("quorate kubectl get resources.quorate.io -o yaml >/tmp/all; ! grep -E 'quorate.io/(force-promotion|accept-checkpoint):' /tmp/all")

	bringBack(p.Test, "node-b", "node-a")
	p.b.Eventually("quorate status | grep Diverged")
	p.a.Run("! ip -o address | grep 10.77.2.102")
}

// TestGoneOfThree follows the printed advice on three hosts. It works on node-c, which never has the deciding vote of two.
func TestGoneOfThree(t *testing.T) {
	c := e2etest.Bare(t, 3).Within(3 * time.Minute)
	c.Install("quorate", c.Hosts...)
	first, survivor := c.Host("node-a"), c.Host("node-c")
	c.OnFailure(func(c *e2etest.Test) {
		c.Log(c.Host("node-c").Try("exec 2>&1; set +e; timeout 10 quorate status; quorate-agent status; true"))
	})

	c.Host("node-b").Run(joinLineIn(first.Run(initLine)))
	survivor.Run(joinLineIn(first.Run("quorate token")))
	first.Run(createCheckpointedWeb + "; quorate move web node-a")
	changeConfig(c, "node-a", "on-all", c.Hosts...)
	survivor.Run("quorate control-plane save")

	t.Log("the API's host is lost, and the others keep quorum")
	c.PowerCut("node-a")
	printedCommand(c, "node-c", "quorate-agent status", "node-a")
	followAdvice(c, "node-c", "node-a")
	bringBack(c, "node-c", "node-a")

	t.Log("the majority is lost, but the kernel of one host still answers")
	survivor.Eventually("quorate move web node-b")
	c.Must(c.Freeze(c.Ctx, "node-a"))
	c.PowerCut("node-b")
	command, _ := printedCommand(c, "node-c", "quorate status", "node-a,node-b")
	survivor.Refuses(command+" --yes", "node-a is not gone: a host answers at its address")

	c.PowerCut("node-a")
	survivor.Refuses("quorate quorum force --gone node-b --yes", "use --gone node-a,node-b")
	followAdvice(c, "node-c", "node-a,node-b")
	survivor.Run("grep on-all $1", ownConfig)
	bringBack(c, "node-c", "node-a", "node-b")
}
