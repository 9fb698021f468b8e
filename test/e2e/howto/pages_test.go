package howto

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/internal/inbox"
	"github.com/quorate/quorate/test/lab"
)

// page is what the test adds to a file of docs/how-to.
type page struct {
	name string
	// before brings about the situation that a section starts from.
	before sections
	// untyped is a section that the page excepts from its claim.
	untyped string
	// outcome checks that the task is done.
	outcome func(*reader)
}

type sections map[string]func(*reader)

// pages run in this order on one cluster. Power cuts need the witness, gitops checks the files of create, and the
// last three share a database.
var pages = []page{{
	name:    "witness",
	before:  sections{"Disk": replacing("/dev/disk/by-id/YOUR-WITNESS", "/array/witness.img")},
	outcome: has("qq quorate", "{.spec.mode} {.status.witness.votes}", "NodeAndDiskMajority true"),
}, {
	name:    "arbiter",
	outcome: has("qq quorate", "{.spec.mode} {.status.witness.votes}", "NodeAndArbiterMajority true"),
}, {
	name:    "create",
	outcome: holds("grep GenericService prod/front.yaml; quorate kubectl get rg trial 2>&1 | grep NotFound"),
}, {
	name:    "gitops",
	before:  sections{"Checks in CI": holds("echo 'resources: [cluster.yaml, front.yaml]' >prod/kustomization.yaml")},
	outcome: holds("grep deletionProtection <(quorate kubectl delete rg web --dry-run=server 2>&1)"),
}, {
	name:    "change-safely",
	outcome: holds("quorate kubectl get res web-service -o jsonpath={.status.accepted.spec.pendingTimeout} | grep ^10m"),
}, {
	name:    "failback",
	outcome: failsBackInWindow,
}, {
	name:    "maintenance",
	outcome: has("rg web", "{.status.owner} {.status.state}", "node-a Online"),
}, {
	name:    "failover-checks",
	outcome: holds("quorate kubectl get rg web -o jsonpath='{.status.history[*].reason}' | grep 'Drill Drill'"),
}, {
	name:    "cluster-access",
	outcome: holds("ping -c 1 -W 1 10.77.2.20"),
}, {
	name:    "clients",
	outcome: has("res web-ip", "{.status.accepted.spec.ipAddress.tickleACKs}", "true"),
}, {
	name: "console",
	before: sections{
		"Use the web console": replacing("quorate ui --port 8642", "exec >console.log 2>&1; quorate ui --port 8642 &"),
	},
	outcome: holds(`curl -fsSL -b '' "$(grep -om1 'http://127[^ ]*' console.log)" | grep node-b`),
}, {
	name:    "recover",
	before:  sections{"Undo a deletion": deleteGroup},
	untyped: "Restore a snapshot of etcd",
	outcome: has("rg intranet", "{.status.state}", "Online"),
}, {
	name:    "notifications",
	before:  sections{"Send mail": startReceivers},
	outcome: mailsAfterFailover,
}, {
	name:    "logs",
	before:  sections{"Read the timeline": failOver},
	outcome: holds("quorate logs res/web-service | grep nginx"),
}, {
	name:   "shutdown",
	before: sections{"Reboot or shut down hosts": holds("touch /run/old; quorate move web node-b --yes # on node-b")},
	outcome: func(r *reader) {
		r.Host("node-b").Eventually("test ! -e /run/old")
		has("rg web", "{.status.owner} {.status.assignment.reason}", "node-a Drain")(r)
	},
}, {
	name: "patch-hosts",
	// The hosts have no mirror.
	before:  sections{"Patch the hosts": replacing("apt-get update && apt-get -y upgrade", "touch /root/new /run/old")},
	outcome: func(r *reader) { r.RunOnAll("test -e /root/new; test ! -e /run/old") },
}, {
	name: "kubernetes",
	before: sections{
		"Release a dead node's pods": replacing("./quorate-*.tgz", e2etest.Chart(), "REVISION", "1"),
		"When an upgrade fails":      holds(managerFlags + " | grep release-pods-after=12s"),
	},
	outcome: holds(managerFlags + " | grep -v release-pods-after"),
}, {
	name: "postgresql-backup",
	before: sections{
		"Set up with pg_basebackup": createDatabase, "Take a base backup": restartDatabase, "Restore": dropTable,
	},
	outcome: holds(sql + "'TABLE invoices' | grep -x 4711"),
}, {
	name: "postgresql-repairs",
	before: sections{
		"Verify a copy now": holds("quorate move orders node-b --yes"),
		"Read kept data":    chooseKept,
		"Query the copy": func(r *reader) {
			r.shell = []string{"env", "-C", "/var/tmp/rescue", "runuser", "-u", "postgres", "--", "bash", "-ec"}
		},
	},
	outcome: holds("grep -x 815 invoices.sql; test ! -e /srv/quorate/orders.quorate/verify"),
}, {
	name:    "kept-data",
	before:  sections{"Get it back": chooseKept, "Make room": replacing("kept discard", "kept discard --force")},
	outcome: holds(`test -s /var/tmp/rescue/PG_VERSION; quorate-agent kept list >left; ! grep "$id" left`),
}}

const (
	managerFlags = "kubectl -n quorate-system get deployment quorate-manager -o jsonpath='{..args}'"
	sql          = "cd /; runuser -u postgres -- psql -At -p 5433 orders -c "
)

func holds(script string) func(*reader) { return func(r *reader) { r.await(script) } }

func replacing(pairs ...string) func(*reader) { return func(r *reader) { r.replace(pairs...) } }

func has(object, fields, want string) func(*reader) {
	return func(r *reader) {
		r.await(fmt.Sprintf("quorate kubectl get %s -o jsonpath='<%s>'", object, fields), "<"+want+">")
	}
}

// failsBackInWindow moves the page's window, first away from the present and then over it.
func failsBackInWindow(r *reader) {
	setFailback := func(value string) {
		r.run(`quorate kubectl patch rg web --type merge -p '{"spec": {"failback": ` + value + `}}'`)
	}
	openIn := func(wait time.Duration) {
		start := time.Now().UTC().Add(wait)
		setFailback(fmt.Sprintf(`{"window": {"start": %q, "end": %q, "timeZone": "UTC"}}`,
			start.Format("15:04"), start.Add(time.Hour).Format("15:04")))
	}
	defer setFailback("null")
	openIn(time.Hour)
	r.run("quorate drain node-a --yes")
	r.run("quorate resume node-a --yes")
	r.await("quorate kubectl get rg web -o jsonpath='{.status.owner} {.status.nextFailbackTime}' | grep 'node-b 2'")
	openIn(-time.Minute)
	r.AwaitOnline("web", "node-a")
}

func deleteGroup(r *reader) {
	r.run("quorate create virtual-server intranet --address 10.77.2.150 --yes")
	r.await("quorate-agent backup | grep -q intranet")
	r.run("quorate delete rg/intranet --cascade --yes")
	r.await("quorate-agent backup --previous | grep -q intranet")
}

func failOver(r *reader) {
	r.run("quorate move web node-b --yes")
	r.PowerCut("node-b")
	r.AwaitOnline("web", "node-a")
	r.Rejoin("node-b")
}

func startReceivers(r *reader) {
	hooks, err := inbox.Start(r.Ctx, r.Lab)
	r.Must(err)
	r.Cleanup(hooks.Close)
	r.Host(lab.Client).Run(inbox.ServersScript, hooks.Host)
	ca := r.Host(lab.Client).Run("cat " + inbox.ServerRoot + "/etc/ssl/certs/ssl-cert-snakeoil.pem")
	r.Host("node-a").Run(`echo "$1" >/root/ca.pem`, ca)
	r.replace("https://chat.example.com", hooks.URL, "https://monitor.example.com/ping/TOKEN", hooks.URL+"/heartbeat",
		"mail.example.com", hooks.Host, "monitor.example.com", hooks.Host)
}

func mailsAfterFailover(r *reader) {
	defer r.run("for name in ops chat manager syslog watch; do quorate alerts remove $name; done")
	r.run("quorate alerts test")
	failOver(r)
	// Quoted-printable text wraps long lines with "=".
	r.await(`sed -z 's/=\n//g' `+inbox.ServerRoot+"/var/mail/root # on "+lab.Client,
		"Warning: GroupsFailedOver qnode/node-b", "default/web failed over from node-b to node-a")
}

func createDatabase(r *reader) {
	if e2etest.Form() == form.Helm {
		r.run(`kubectl create secret generic orders-password --from-literal=password=example
			kubectl create role orders --verb=get --resource=secrets --resource-name=orders-password
			kubectl create rolebinding orders --role=orders --serviceaccount=quorate-system:quorate-agent`)
	}
	r.run("install -d -o postgres /mnt/backup/wal /mnt/backup/base")
	r.run("quorate create postgresql orders --pg-version 15 --address 10.77.2.124 --preferred-owners node-b --yes")
	r.await("quorate status")
	r.run("quorate move orders node-b --yes")
}

func restartDatabase(r *reader) {
	r.await(sql + "'SHOW archive_mode' | grep -x on")
	r.await("quorate move orders node-a --yes")
}

// dropTable makes the mistake that the restore undoes. The row 815 then exists only in the kept data.
func dropTable(r *reader) {
	r.run(sql + "'CREATE TABLE invoices AS SELECT 4711 AS number'")
	r.replace("2026-05-01 14:00:00+02", r.run("sleep 2; date -u '+%F %T+00'; sleep 1"))
	r.run(sql + "'DROP TABLE invoices; CREATE TABLE invoices AS SELECT 815 AS number'")
	r.await("test -e /mnt/backup/wal/" + r.run(sql+"'SELECT pg_walfile_name(pg_switch_wal())'"))
	r.await("quorate status")
}

// chooseKept selects the data that the restore has replaced.
func chooseKept(r *reader) {
	r.run("rm -rf /var/tmp/rescue")
	id := r.run("quorate-agent kept list | grep 'orders-db.*until discarded' | grep -om1 '^[^ ]*'")
	r.replace(" ID", " "+id)
	r.session += "\nid=" + id
}
