package keepalived

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/importer/report"
)

func TestStatedInterfaceIsKept(t *testing.T) {
	const vlan = "interface bond0.30;@lb1 unicast_src_ip 10.20.0.11;@lb2 unicast_src_ip 10.20.0.12"
	for _, c := range []struct {
		settings, addresses, want string
		loss                      report.Severity
	}{
		{vlan, "10.30.0.5/24 dev bond0.30;10.20.0.50/24 dev eth0", "net0:eth0 net1:bond0.30", ""},
		{vlan, "10.30.0.5/24", "net1:bond0.30", ""},
		{"interface eth0", "10.20.0.50/24 dev eth1", "net0:eth1", ""},
		{"interface eth0", "10.20.0.50/24;10.30.0.5/24", "net0:eth0 net0:eth0", ""},
		{"@lb1 interface eth0;@lb2 interface ens3", "10.20.0.50/24", "net0:", report.Changed},
		{"interface eth0", "@lb1 10.30.0.5/24 dev wan;@lb2 10.30.0.5/24 dev eth1", "net1:", report.Todo},
		{"interface eth0;use_vmac front", "10.20.0.50/24 dev front", "net0:", report.Changed},
		{"interface eth0;use_vmac", "10.30.0.5/24 dev vrrp.9", "net1:", report.Todo},
	} {
		text := lines("vrrp_instance v {;virtual_router_id 9;" + c.settings + ";virtual_ipaddress {;" + c.addresses + ";};}")
		r, err := tryImport(true, text, text)
		if err != nil {
			t.Fatal(err)
		}

		var got []string
		for _, resource := range r.Resources {
			if ip := resource.Spec.IPAddress; ip != nil {
				got = append(got, ip.Network+":"+ip.Interface)
			}
		}
		var loss report.Severity
		if i := slices.IndexFunc(r.Report.Entries, func(e report.Entry) bool { return strings.Contains(e.What, "the agent") }); i >= 0 {
			loss = r.Report.Entries[i].Severity
		}

		if all := linted(t, r); strings.Join(got, " ") != c.want || loss != c.loss {
			t.Errorf("%+v: got %q and the loss %q\n%s", c, got, loss, all)
		}
	}
}
