package pacemaker

import (
	"strings"
	"testing"
)

func TestImportIntoExistingCluster(t *testing.T) {
	const (
		demo  = " -n demo -f ../../../../config/samples/demo"
		hosts = "keepalived node-a=- node-b.example.org=-" + demo
	)
	edge := "vrrp_instance edge {\ninterface eth0\nvirtual_router_id 5\nvirtual_ipaddress { 10.77.2.180/24 }\n}\n"
	const cib = `<cib><configuration><nodes><node id="1" uname="node-a"/><node id="2" uname="node-b"/></nodes>
		<resources><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="a">
		<nvpair id="b" name="ip" value="10.77.2.180"/><nvpair id="c" name="cidr_netmask" value="24"/>
		</instance_attributes></primitive></resources></configuration></cib>`
	for _, c := range []struct{ input, args, want, unwanted string }{
		{edge, hosts, "clusterName: demo|network: lan|- node-b\n", "kind: Cluster|kind: Node|kind: Quorum|Todo"},
		{
			strings.ReplaceAll(edge, "10.77.2.", "10.9.9."), hosts,
			"kind: Cluster|10.9.9.0/24|name: hb|name: lan", "kind: Node",
		},
		{strings.ReplaceAll(edge, "edge", "shop"), hosts, "already has group demo/shop", "kind:"},
		{strings.ReplaceAll(edge, ".180", ".101"), hosts, "Todo|10.77.2.101", "kind: Cluster"},
		{strings.Replace(cib, `"cidr_netmask" value="24"`, `"nic" value="eth7"`, 1), "pacemaker -" + demo, "interface: eth7", "net0|net1"},
		{strings.Replace(cib, `"cidr_netmask" value="24"`, `"nic" value="eth7:1"`, 1), "pacemaker -" + demo, "nic=eth7:1", "net0|net1"},
		{edge, "keepalived lb1=-" + demo, "lb1 is not a node of cluster demo", "kind:"},
		{edge, "keepalived lb1=- --address lb1=10.77.2.13/24" + demo, "- node-c\n", "- lb1"},
		{
			cib, "pacemaker -" + strings.Replace(demo, "-n demo", "-n web", 1),
			"clusterName: demo|name: imported|network: lan", "kind: Quorum|heartbeat key|placeholder|error:",
		},
	} {
		out := runImport(t, c.input, strings.Fields(c.args)...)
		for text := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(out, text) {
				t.Errorf("%s: the output lacks %q:\n%s", c.args, text, out)
			}
		}
		for text := range strings.SplitSeq(c.unwanted, "|") {
			if strings.Contains(out, text) {
				t.Errorf("%s: the output has %q:\n%s", c.args, text, out)
			}
		}
	}
}
