package create

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/kballard/go-shellquote"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/blueprint"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
)

var update = flag.Bool("update", false, "rewrite the manifests in testdata")

const offline = " -f ../blueprint/testdata/cluster.yaml --dry-run "

func run(t *testing.T, line string) (stdout, stderr string, code int) {
	t.Helper()
	t.Setenv("KUBECONFIG", "/nonexistent")
	args, err := shellquote.Split(line)
	if err != nil {
		t.Fatal(err)
	}
	var out, errs bytes.Buffer
	c := clitest.Root(Commands)
	c.SetArgs(args)
	c.SetOut(&out)
	c.SetErr(&errs)
	code = cli.Execute(t.Context(), c)
	return out.String(), errs.String(), code
}

// golden has the arguments for each file in testdata. The tests of package main pass these files to lint and an API server.
var golden = map[string]string{
	"cluster": "cluster prod --client-network 192.168.7.0/24 --heartbeat-network 10.0.0.0/24 --allow-namespace shop --address 192.168.7.10 " +
		"--node db1.example.com=192.168.7.11,10.0.0.11 --node db2=192.168.7.12,10.0.0.12 --lease-secret witness --watchdog /dev/watchdog0",
	"node":           "node node-d --address 10.77.1.14 --address 10.77.2.14,fd77:2::14 --role Standby --no-vote --fault-domain rack-2",
	"quorum":         "quorum --witness-path /mnt/witness --dynamic-votes false",
	"virtual-server": "virtual-server intranet -n demo --address fd77:2::150 --dns-server ns1.example.org --dns-zone example.org --dns-secret tsig --offline",
	"application": "application wiki -n demo --address 10.77.2.152 --disk /array/disk-3.img --health-port 80 --health-path /healthz --run-as www-data " +
		"--preferred-owners node-b,node-a --failback Immediate --env 'A=b: c' --secret-env PIN=wiki/pin --memory 512Mi --command '/bin/wiki --title \"$(x) y\"'",
	"service":         "service front -n demo --group shop --unit nginx --health-port 80 --health-path / --description 'The shop: its front end'",
	"container":       "container sessions -n locked --image docker.io/valkey/valkey:8 --address 10.77.2.70 --disk /array/locked-1.img --health-port 6379 --pull-secret registry",
	"file-share":      "file-share sales -n demo --address 10.77.2.181 --disk /array/disk-4.img --format-size 64Mi",
	"file-share-nfs":  "file-share design -n demo --protocol NFS --read-only --address 10.77.2.182 --disk /dev/disk/by-id/wwn-0x2 --fs-type xfs",
	"file-share-add":  "file-share exports -n demo --group shop --guest-access ReadOnly",
	"load-balancer":   "load-balancer web -n demo --address 10.77.2.130 --ports 80,8000-8010 --affinity None --image nginx:1.29 --health-port 80",
	"postgresql":      "postgresql order-book -n demo --pg-version 15 --address 10.77.2.124 --parameter shared_buffers=1GB",
	"replicated-disk": "replicated-disk files -n demo --disk /dev/disk/by-id/wwn-0x9 --replica-nodes node-a,node-b",
	"fencing":         "fencing node-a --driver fence_ipmilan --parameter ip=10.77.3.111 --secret bmc",
	"ocf":             "ocf trial -n demo --agent heartbeat/Dummy --parameter state=/run/trial --address 10.77.2.156",
	"vm":              "vm erp -n demo --domain " + sampleDomain + " --disk /array/disk-6.img --disk-size 1Gi --network lan",
	"balancer-add":    "load-balancer pages -n demo --group pages --address 10.77.2.131 --ports 80",
}

func TestManifests(t *testing.T) {
	for _, w := range blueprint.All() {
		if golden[w.Kind] == "" {
			t.Errorf("%s has no golden manifests", w.Kind)
		}
	}
	for name, args := range golden {
		source := offline
		if name == "cluster" {
			source = " --dry-run " // needs neither manifests nor a kubeconfig
		}
		got, stderr, code := run(t, "create "+args+source+"-o yaml")
		path := filepath.Join("testdata", name+".yaml")
		if *update {
			_ = os.WriteFile(path, []byte(got), 0o600)
		}
		want, err := os.ReadFile(path)
		if diff := cmp.Diff(string(want), got); err != nil || code != 0 || diff != "" {
			t.Errorf("%s: exit code %d, %v\n%s\n%s", name, code, err, stderr, diff)
		}
	}
}

func TestCommandLine(t *testing.T) {
	const app = "create application x -n demo" + offline
	for _, c := range []struct {
		line           string
		code           int
		stdout, stderr string
	}{
		{app + "--preferred-owners node-c -- /bin/x", 0, "node-c", ""},
		{app + "-o json -- /bin/x 'a b' '' '$(x)'", 0, `"/bin/x", "a b", "", "$(x)"`, ""},
		{"create file-share x -n demo --group shop -o yaml" + offline, 0, "kind: Resource", "kubectl -n demo create secret generic x-users"},
		{"create quorum --mode NodeMajority" + offline, 0, "NodeAndDiskMajority -> NodeMajority", `is managed by Flux (Kustomization "flux-system/clusters")`},
		{"create service x -n demo --unit php8.2-fpm -o yaml" + offline, 0, "unit: php8.2-fpm.service", ""},
		{app + "-- '/usr/bin/python3 -m http.server'", 0, "", "contains a space"},
		{"create quorum --witness-disk /dev/sdb" + offline, 0, "", "use a name below /dev/disk"},
		{"create quorum demo" + offline, 0, "nothing to change", ""},
		{"__complete create file-share x -n demo" + offline + "--group ''", 0, "shop :4", ""},
		{"__complete create file-share x" + offline + "--preferred-owners node-b,", 0, "node-b,node-c", ""},
		{"__complete create file-share x --protocol ''", 0, "NFS Linux", ""},

		{"create fileshare x --disk y", 1, "", `did you mean "file-share"`},
		{"create node" + offline, 1, "", "wrong number of arguments"},
		{"create quorum a --cluster b", 1, "", "--cluster names b"},
		{app + "/bin/x", 1, "", "put the program and its arguments last, after --"},
		{app + "--bogus", 1, "", "unknown flag"},
		{app + "--command /bin/x -- /bin/y", 1, "", "not both"},
		{app + "--address 10.77.2.7 --address 10.77.2.8", 1, "", "only one value"},
		{app + "--address 10.77.2.101 -o yaml", 1, "", "flag --command: a value is required flag --address: 10.77.2.101 is the address of"},
		{app + "--disk /dev/disk/by-id/wwn-0x1 --format-size 1Gi -- /bin/x", 1, "", "flag --format-size: it applies only to a LoopbackDisk"},
		{"create node x -f ../blueprint/testdata/cluster.yaml", 1, "", "requires --dry-run"},
		{"create node x --dry-run", 2, "", "pass the cluster's manifests with -f"},
	} {
		stdout, stderr, code := run(t, c.line)
		has := func(text, part string) bool { return strings.Contains(strings.Join(strings.Fields(text), " "), part) }
		if code != c.code || !has(stdout, c.stdout) || !has(stderr, c.stderr) || code != 0 && stdout != "" {
			t.Errorf("%s: exit code %d\n%s\n%s", c.line, code, stdout, stderr)
		}
	}
}
