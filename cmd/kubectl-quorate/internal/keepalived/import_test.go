package keepalived

import (
	"bytes"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/importer/output"
	"github.com/quorate/quorate/pkg/manifest"
)

type memory map[string]string

func (m memory) Read(name string, _ int) ([]byte, error) { return []byte(m[name]), nil }
func (memory) Glob(string) ([]string, error)             { return nil, nil }

// tryImport imports the hosts lb1, lb2 and so on, which have the addresses 10.20.0.11, 10.20.0.12 and so on.
func tryImport(withAddresses bool, texts ...string) (*Result, error) {
	files := memory{}
	var hosts []Host
	for i, text := range texts {
		h := Host{Name: fmt.Sprint("lb", i+1), File: fmt.Sprint("lb", i+1, ".conf")}
		if withAddresses {
			h.Addresses = []netip.Prefix{netip.MustParsePrefix(fmt.Sprintf("10.20.0.%d/24", 11+i))}
		}
		files[h.File], hosts = text, append(hosts, h)
	}
	return Import(files, hosts, Options{})
}

// linted returns the manifests and the report of a result, which must pass lint.
func linted(t testing.TB, r *Result) string {
	t.Helper()
	var text bytes.Buffer
	if err := output.Write(&text, r.Manifests(), output.YAML); err != nil {
		t.Fatal(err)
	}
	set, problems := manifest.Read([]manifest.Source{{Name: "imported.yaml", Content: text.Bytes()}}, manifest.Options{})
	errs, _ := set.Check(set.Objects("imported", true))
	for _, p := range append(problems, errs...) {
		t.Errorf("lint: %s", p)
	}
	if err := r.Report.Write(&text); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// summary has one line for each group: its state, owners and failback, then its resources with their restart policies.
func summary(r *Result) string {
	var lines []string
	for _, g := range r.Groups {
		words := []string{g.Name, string(g.Spec.DesiredState), string(g.Spec.Mode), strings.Join(g.Spec.PreferredOwners, ">"), string(g.Spec.Failback.Policy)}
		if g.Spec.Failback.Delay != nil {
			words = append(words, g.Spec.Failback.Delay.Duration.String())
		}
		for _, res := range r.Resources {
			if res.Spec.GroupName == g.Name {
				words = append(words, strings.TrimSuffix(strings.TrimPrefix(res.Name, g.Name+"-")+":"+string(res.Spec.Restart.Policy), ":"))
			}
		}
		lines = append(lines, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
	}
	return strings.Join(lines, "\n")
}

// vrrp is an instance for the address 10.20.0.ID, with one setting for each part of the text between semicolons.
func vrrp(name string, id int, settings string) string {
	return fmt.Sprintf("vrrp_instance %s {\ninterface eth0\nvirtual_router_id %d\nvirtual_ipaddress { 10.20.0.%[2]d/24 }\n%s\n}\n", name, id, lines(settings))
}

func lines(text string) string { return strings.ReplaceAll(text, ";", "\n") + "\n" }

const (
	priorities = "@lb1 priority 110;@lb2 priority 100;"
	plain      = "v lb1>lb2 Immediate 10-20-0-80"
	offline    = "v Offline lb1>lb2 Immediate 10-20-0-80"
)

func tracking(script, settings string) string {
	return lines("vrrp_script s {;script /bin/true;"+script+";}") + vrrp("V", 80, priorities+"track_script { s };"+settings)
}

func balancing(second, checker string) string {
	return vrrp("V", 80, priorities) + lines("virtual_server 10.20.0.80 80 {;persistence_timeout 50;real_server 10.20.0.11 80 {;weight 300;"+checker+
		";};real_server "+second+" {;weight 150;"+checker+";};}")
}

// Both hosts have the same file unless second is set. mention must be in the manifests or the report.
var cases = map[string]struct{ first, second, want, mention string }{
	"priorities order the owners": {first: vrrp("V", 80, "priority 90"), second: vrrp("W", 80, ""), want: "w lb2>lb1 Immediate 10-20-0-80"},
	"equal priorities":            {first: vrrp("V", 80, ""), want: "v lb1>lb2 Never 10-20-0-80", mention: "same priority"},
	"nopreempt":                   {first: vrrp("V", 80, priorities+"nopreempt"), want: "v lb1>lb2 Never 10-20-0-80"},
	"nopreempt on the worse host": {first: vrrp("V", 80, priorities+"@lb2 nopreempt"), want: plain},
	"nopreempt with state MASTER": {first: vrrp("V", 80, priorities+"state MASTER;nopreempt"), want: plain, mention: "ignores nopreempt"},
	"preempt_delay":               {first: vrrp("V", 80, priorities+"preempt_delay 2.5"), want: "v lb1>lb2 Immediate 2.5s 10-20-0-80"},
	"one ID on two networks": {
		first:  vrrp("A", 80, "priority 200") + lines("vrrp_instance B {;interface eth1;virtual_router_id 80;virtual_ipaddress { 10.30.0.1/24 };}"),
		second: lines("vrrp_instance A {;interface eth0;priority 150;virtual_router_id 80;virtual_ipaddress { 10.30.0.1/24 };}") + vrrp("B", 80, "interface eth1"),
		want:   "a lb1>lb2 Immediate 10-20-0-80\na-2 lb2>lb1 Immediate a-10-30-0-1", mention: "no host address is known on its network",
	},
	"an empty file": {first: vrrp("V", 80, ""), second: "\n", want: "v lb1 Never 10-20-0-80", mention: "lb2.conf is empty for host lb2"},
	"a file without instances": {
		first: vrrp("V", 80, ""), second: "global_defs {\n}\n", want: "v lb1 Never 10-20-0-80", mention: "lb2.conf has no vrrp_instance",
	},
	"IDs that differ": {
		first: vrrp("V", 80, "@lb2 virtual_router_id 81"), want: "v Offline lb1 Never 10-20-0-80", mention: "listed more than once",
	},
	"addresses that differ": {first: vrrp("V", 80, priorities+"@lb2 virtual_ipaddress { 10.20.0.9 }"), want: offline, mention: "virtual IPs of host lb2 differ"},
	"a link-local address":  {first: vrrp("V", 80, priorities+"virtual_ipaddress_excluded { fe80::1/64 }"), want: offline, mention: "link-local"},
	"a host's own address":  {first: vrrp("V", 80, priorities+"virtual_ipaddress { 10.20.0.11 }"), want: offline, mention: "address of host lb1"},
	"an address on another interface": {
		first: vrrp("V", 80, priorities+"interface eth9;virtual_ipaddress_excluded { 10.40.0.1/24 dev eth1 }"), want: plain + " 10-40-0-1", mention: "10.40.0.0/24",
	},
	"a missing peer": {first: vrrp("V", 80, priorities+"unicast_peer {;10.20.0.11;10.20.0.12;10.20.0.13;}"), want: offline, mention: "2 unicast peers"},
	"a missing host": {first: vrrp("V", 80, priorities+"@lb3 priority 1"), want: offline, mention: "@lb3"},
	"routes affect one group": {
		first: vrrp("V", 80, priorities+"virtual_routes { 10.0.0.0/8 via 10.20.0.1 }") + vrrp("W", 81, priorities), want: offline + "\nw lb1>lb2 Immediate 10-20-0-81",
	},
	"a namespace affects all": {first: "net_namespace x\n" + vrrp("V", 80, priorities), want: offline},
	"a wrong value":           {first: vrrp("V", 80, "@lb1 priority 110;@lb2 priority 300"), want: offline, mention: "from 1 to 255"},
	"a sync group": {
		first: lines("vrrp_sync_group G {;group { V W };}") + tracking("weight -50", "") + vrrp("W", 81, priorities),
		want:  "g lb1>lb2 Immediate 10-20-0-80 10-20-0-81", mention: "ignores a weighted tracker",
	},
	"a required script":          {first: tracking("user a b", ""), want: plain + " s:Restart", mention: "user: a:b"},
	"a weight that decides":      {first: tracking("weight 11", ""), want: plain + " s:Restart", mention: "weight 11 became a failover"},
	"a weight that is too small": {first: tracking("weight -10", ""), want: plain + " s:RestartNoFailover"},
	"a weight with nopreempt":    {first: tracking("weight -50", "nopreempt"), want: "v lb1>lb2 Never 10-20-0-80 s:RestartNoFailover"},
	"a bonus on one host":        {first: tracking("weight 1;@lb2 weight 20", ""), want: "v lb2>lb1 Immediate 10-20-0-80 s:Restart"},
	"weights that add up": {
		first: tracking("weight -6", "track_interface { eth1 weight -6 }"), want: offline + " eth1:RestartNoFailover s:RestartNoFailover", mention: "does not add weights",
	},
	"scripts that differ":   {first: tracking("@lb2 script /bin/false", ""), want: offline + " s:Restart", mention: "trackers of host lb2 differ"},
	"a shell keyword":       {first: tracking(`script "[[ -f /run/up ]]"`, ""), want: offline + " s:Restart", mention: "shell syntax"},
	"a pipeline":            {first: tracking(`script "ss -lnt | grep :80"`, ""), want: offline + " s:Restart", mention: "shell syntax"},
	"a pipeline in a shell": {first: tracking(`script "sh -c 'ss -lnt | grep :80'"`, ""), want: plain + " s:Restart"},
	"an undefined script":   {first: vrrp("V", 80, priorities+"track_script { s }"), want: offline, mention: "not defined"},
	"an unused script":      {first: lines("vrrp_script s {;script /bin/true;}") + vrrp("V", 80, priorities), want: plain, mention: "nothing that was imported tracks"},
	"interfaces, processes and files": {
		first: lines("vrrp_track_process p {;process haproxy;};track_file f {;file /run/f;weight 0;}") +
			vrrp("V", 80, priorities+"track_interface {;eth0;eth1;};track_process { p };track_file { f }"),
		want: plain + " eth1:Restart f:Restart p:Restart",
	},
	"a weighted file":               {first: lines("track_file f {;file /run/f;}") + vrrp("V", 80, priorities+"track_file { f }"), want: offline},
	"notify":                        {first: vrrp("V", 80, priorities+"notify /bin/n"), want: plain + " on-start on-stop", mention: notifyArguments},
	"notify_fault":                  {first: vrrp("V", 80, priorities+"notify_fault /bin/n"), want: offline},
	"notify_fault as notify_backup": {first: vrrp("V", 80, priorities+"notify_backup /bin/n;notify_fault /bin/n"), want: plain + " on-stop"},
	"balancing among the hosts": {
		first: balancing("10.20.0.12 80", "HTTP_GET { url { path /up } }"), mention: "node: lb2\n        weight: 50",
		want: "balancer-10-20-0-80 LoadBalanced balancer-10-20-0-80 tcp-80-check:Restart",
	},
	"a check without an equivalent": {first: balancing("10.20.0.12 80", "SMTP_CHECK { }"), want: "balancer-10-20-0-80 Offline LoadBalanced balancer-10-20-0-80"},
	"forwarding to another server":  {first: balancing("10.20.0.99 80", ""), want: offline, mention: "does not forward"},
	"forwarding to another port":    {first: balancing("10.20.0.12 8080", ""), want: offline},
}

const notifyArguments = `preStop:
    - /usr/bin/env
    - /bin/n
    - INSTANCE
    - V
    - BACKUP
    - "110"`

func TestConversion(t *testing.T) {
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			if tc.second == "" {
				tc.second = tc.first
			}
			r, err := tryImport(true, tc.first, tc.second)
			if err != nil {
				t.Fatal(err)
			}
			if text := linted(t, r); summary(r) != tc.want || !strings.Contains(text, tc.mention) {
				t.Errorf("got %q, want %q and a mention of %q in\n%s", summary(r), tc.want, tc.mention, text)
			}
		})
	}
}

func sample(t testing.TB) string {
	t.Helper()
	text, err := os.ReadFile("testdata/proxy.conf")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestSample(t *testing.T) {
	r, err := tryImport(false, sample(t), sample(t))
	if err != nil {
		t.Fatal(err)
	}
	linted(t, r)
	var got []string
	for _, n := range r.Nodes {
		got = append(got, n.Name+" "+n.Spec.Addresses[0].Address)
	}
	for _, res := range r.Resources {
		got = append(got, fmt.Sprint(res.Name, res.Spec.DependsOn))
	}
	want := []string{
		"lb1 10.20.0.11", "lb2 10.20.0.12",
		"front-10-20-0-80[{front-on-stop []}]", "front-10-20-0-81[{front-on-stop []}]", "front-fd00-20-80[{front-on-stop []}]", "front-haproxy[]",
		"front-on-start[{front-10-20-0-80 []} {front-10-20-0-81 []} {front-fd00-20-80 []}]", "front-on-stop[{front-haproxy []}]", "front-upstream[{front-on-start []}]",
	}
	if !slices.Equal(got, want) || r.Groups[0].Spec.DesiredState == v1alpha1.DesiredOffline {
		t.Errorf("got %q, want %q and a group that is not Offline", got, want)
	}
}

// An unknown keyword is reported wherever it is, unless its block is reported as a whole.
func TestNothingIsLostSilently(t *testing.T) {
	original := strings.Split(sample(t), "\n")
	for i := range original {
		if i > 0 && slices.ContainsFunc([]string{"notification_email", "root@", "auth", "VI_6"}, func(s string) bool { return strings.Contains(original[i-1], s) }) {
			continue
		}
		text := strings.Join(slices.Insert(slices.Clone(original), i, "novelty 1"), "\n")
		r, err := tryImport(false, text, text)
		if err != nil {
			t.Fatal(err)
		}
		reported := false
		for _, e := range r.Report.Entries {
			reported = reported || e.Line == i+1 && e.Element == "novelty" || strings.Contains(e.What, "lists an instance that is not defined")
		}
		if !reported {
			t.Errorf("a keyword in line %d is not reported", i+1)
		}
	}
}

func TestSecretsStayOut(t *testing.T) {
	texts := []string{
		sample(t), vrrp("V", 80, "auth_pass hunter2"), vrrp("V", 80, "authentification { auth_pass hunter2 }"),
		vrrp("V", 80, "authentication { auth_pass a}hunter2{b }"), vrrp("V", 80, "auth_hmac { key 1 hunter2 }") + "SSL { password hunter2 }",
		"$DB_PASS=hunter2\n" + tracking(`script "check $DB_PASS"`, ""),
		"$TOKEN=hunter2\n" + balancing("10.20.0.12 80", "HTTP_GET {;url {;path /up/$TOKEN;};}"),
	}
	for _, command := range []string{
		"mysqladmin -uroot -phunter2 ping", "mysql --password=hunter2", "redis-cli -a hunter2 ping", "curl -su me:hunter2 localhost",
		"curl http://me:hunter2@localhost", "curl -H 'Authorization: Bearer hunter2' localhost", "env PGPASSWORD=hunter2 psql", "check --token hunter2",
	} {
		texts = append(texts, tracking(`script "`+command+`"`, `notify_master "`+command+`"`))
	}
	for _, text := range texts {
		r, err := tryImport(true, text, text)
		if err != nil {
			t.Fatal(err)
		}
		if out := linted(t, r); strings.Contains(out, "hunter2") {
			t.Errorf("the password is in the output for\n%s", text)
		}
	}
}

func FuzzImport(f *testing.F) {
	// Compile the schemas first: the fuzzer takes a slow first run for a hang.
	first, err := tryImport(false, sample(f))
	if err != nil {
		f.Fatal(err)
	}
	linted(f, first)
	f.Add(sample(f), false)
	f.Add(balancing("10.20.0.12 80", "TCP_CHECK { }"), true)
	f.Add(cases["interfaces, processes and files"].first, false)
	f.Fuzz(func(t *testing.T, text string, withAddresses bool) {
		if r, err := tryImport(withAddresses, text, text); err == nil && len(r.Resources) < 50 {
			linted(t, r)
		}
	})
}
