package pacemaker

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
)

const keepalivedConf = "vrrp_instance V {\ninterface eth0\nvirtual_router_id 5\nvirtual_ipaddress { 10.20.0.80/24 }\ninclude /etc/keepalived/conf.d/*\n}\n"

// runImport returns the output, the report and the error in one text.
func runImport(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	c := clitest.Root(Commands)
	c.SetArgs(append([]string{"import"}, args...))
	c.SetIn(strings.NewReader(stdin))
	c.SetOut(&out)
	c.SetErr(&out)
	if err := c.ExecuteContext(t.Context()); err != nil {
		out.WriteString("error: " + err.Error())
	}
	return out.String()
}

func TestImportKeepalived(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{
		"lb1/keepalived.conf": keepalivedConf, "lb1/conf.d/priority": "priority 90", "lb1/conf.d/directory/file": "priority 200",
		"lb2/keepalived.conf": keepalivedConf, "lb2/conf.d/priority": "@backup priority 80\n@^backup priority 95", "huge": "",
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Truncate("huge", 4<<30); err != nil {
		t.Fatal(err)
	}
	const both = "keepalived lb1/keepalived.conf lb2/keepalived.conf"
	for args, want := range map[string]string{
		both:                                  "preferredOwners:\n  - lb2\n  - lb1\n",
		both + " --config-id lb2=backup":      "preferredOwners:\n  - lb1\n  - lb2\n",
		both + " --report -o json":            `"file": "lb2/conf.d/priority"`,
		both + " --address lb1=10.20.0.11/24": "address: 10.20.0.11\n",
		both + " --address lb3=10.20.0.13/24": `error: flag --address or --config-id: no file is given for host "lb3"`,
		"keepalived a=- b=- --offline":        "desiredState: Offline",
		"keepalived A.example=- -n shop":      "hostName: A.example",
		"keepalived a=- a=-":                  `error: host "a" is given twice`,
		"keepalived keepalived.conf":          "write NODE=FILE",
		"keepalived a=missing":                "error: reading the configuration of host a: open missing",
		"keepalived a=lb1/conf.d/priority":    "error: no vrrp_instance",
		"keepalived a=huge":                   "huge is larger than the limit of 2 MiB",
		"pacemaker huge":                      "huge is larger than the limit of",
		"pacemaker - --corosync huge":         "huge is larger than the limit of 2 MiB",
	} {
		if got := runImport(t, keepalivedConf, strings.Fields(args)...); !strings.Contains(got, want) {
			t.Errorf("%s: want %q in\n%s", args, want, got)
		}
	}
}

func TestImportOfAnotherFormat(t *testing.T) {
	const status = "not its configuration: export the CIB as XML with `cibadmin --query > cib.xml`"
	for text, want := range map[string]string{
		"Cluster Name: web\nCorosync Nodes:\n a b\n":                                   "`pcs cluster cib > cib.xml`",
		"Resources:\n  Resource: ip (class=ocf provider=heartbeat type=IPaddr2)\n":     "`pcs cluster cib > cib.xml`",
		"node 1: a\nprimitive ip IPaddr2 \\\n\tparams ip=10.0.0.1\nxml <rsc_order/>\n": "`crm configure show`: export the CIB as XML with `cibadmin --query > cib.xml`",
		"Cluster name: web\nCluster Summary:\n  * Stack: corosync\n":                   status,
		"Stack: corosync\nCurrent DC: a\n":                                             status,
		`<pacemaker-result api-version="2.25"><summary/></pacemaker-result>`:           status,
		"# comment\ntotem {\n version: 2\n}\n":                                         "belongs after --corosync",
		keepalivedConf:                                                                 "`kubectl quorate import keepalived NODE=FILE...`",
	} {
		if got := runImport(t, text, "pacemaker", "-"); !strings.HasPrefix(got, "error: ") || !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want an error with %q", text, got, want)
		}
	}
	if got := runImport(t, cib, "keepalived", "a=-"); !strings.Contains(got, "`kubectl quorate import pacemaker FILE`") {
		t.Errorf("a CIB given to import keepalived: got %q", got)
	}
}
