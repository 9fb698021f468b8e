package pacemaker

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/importer/output"
	"github.com/quorate/quorate/pkg/validation"
)

// cases say what each CIB of testdata/cib/cases must become. "KIND/NAME PATH = JSON" is a field of an object, with null for none.
// Any other line is a pattern that an entry of the report must match, or with a leading ! that none may.
var cases = map[string]string{
	"needs-dropped": `
		ResourceGroup/web spec.desiredState = "Offline"
		Todo data-then-web web is imported Offline: it needs data, which is not imported
		NotImported data-then-web
		ResourceGroup/g spec.desiredState = "Offline"
		Resource/db spec.possibleOwners = ["n2","n3"]
		Resource/db spec.dependsOn = [{"name":"fs"}]
		Resource/fs spec.replicatedDisk.device = "/dev/disk/by-id/backing-device-of-fs"
		Note g db is imported Offline: it needs fs`,
	"volume-group-lost": `
		NotImported vg
		NotImported fs
		!became part of`,
	"needs-chain": `
		ResourceGroup/a spec.desiredState = "Offline"
		Todo off-a a is imported Offline: it needs off, which is stopped
		ResourceGroup/b spec.desiredState = "Offline"
		Note c-with-b c is imported Offline: it needs b, which is Offline
		ResourceGroup/d spec.desiredState = null
		Todo sets e is imported Offline: it needs dlm, which is not imported
		ResourceGroup/f spec.dependsOn = [{"name":"g"}]
		ResourceGroup/h spec.desiredState = "Offline"
		Todo connected h is imported Offline: the mandatory constraint connected
		Resource/drbd spec.ocf.promotable = {"failover":"Manual"}
		ResourceGroup/three-copies spec.desiredState = "Offline"
		Node/n1 spec.fencing = [{"driver":"fence_ipmilan","level":1}]
		Todo 2 node n2 has no fencing device
		ResourceGroup/site spec.dependsOn = [{"name":"ticket-east"}]
		ResourceGroup/ticket-east spec.desiredState = "Offline"`,
	"stopped-partner": `
		ResourceGroup/a spec.desiredState = "Offline"
		Resource/b spec.groupName = "a"
		Todo c b is imported Offline: it needs a, which is stopped`,
	"fence-one-host": `
		Node/n1 spec.fencing = [{"driver":"fence_vmware_rest","level":1,"parameters":[{"name":"ip","value":"192.0.2.200"},{"name":"plug","value":"n1"}]}]
		Node/n3 spec.fencing = [{"driver":"fence_vmware_rest","level":1,"parameters":[{"name":"ip","value":"192.0.2.200"},{"name":"plug","value":"n3"}]}]`,
	"fence-disabled": `
		Node/n1 spec.fencing = [{"driver":"fence_apc","level":1,"parameters":[{"name":"ip","value":"192.0.2.200"},{"name":"plug","value":"n1"}]}]
		NotImported retired .*disabled`,
	"fence-case": `
		Node/n2 spec.fencing = [{"driver":"fence_apc","level":1,"parameters":[{"name":"ip","value":"192.0.2.200"},{"name":"plug","value":"n2"}]}]
		!has no fencing device`,
	"fencing-enabled": `
		Cluster/imported spec.requireFencing = null
		!fencing is enabled`,
	"fence-first-in-group": `
		Resource/web spec.genericService.unit = "nginx.service"
		ResourceGroup/g spec.desiredState = null
		Todo f .*same host for all`,
	"apart-set": `
		Cluster/imported spec.requiredAntiAffinityClasses = ["apart"]
		ResourceGroup/a spec.antiAffinityClasses = ["apart"]
		ResourceGroup/b spec.antiAffinityClasses = ["apart"]
		ResourceGroup/c spec.antiAffinityClasses = ["apart"]`,
	"rule-reference":      `Resource/b spec.possibleOwners = ["n3"]`,
	"rule-value-source":   `Resource/a spec.possibleOwners = ["n2","n3"]`,
	"rule-version":        `Resource/a spec.possibleOwners = ["n2","n3"]`,
	"ban-case":            `Resource/a spec.possibleOwners = ["n2","n3"]`,
	"template-constraint": `Resource/a spec.possibleOwners = ["n2","n3"]`,
	"clone-max-zero": `
		ResourceGroup/c spec.desiredState = "Offline"
		Changed c-clone-max`,
	"group-parameters": `Resource/db spec.ocf.parameters = [{"name":"pgdata","value":"/srv/pg/data"}]`,
	"timeouts": `
		Resource/a spec.pendingTimeout = "15m0s"
		Changed a the timeouts of a \(start 20s, monitor 5m0s, stop 15m0s\)
		Resource/a spec.restart.policy = "Never"
		Changed .*stays Failed.*kubectl quorate online a
		Resource/b spec.isAliveInterval = "5m0s"
		Resource/b spec.restart.period = "2h0m0s"
		Resource/c spec.pendingTimeout = "15m0s"
		Resource/c spec.deadlockTimeout = "16m0s"
		Changed c on-fail=block for the stop of c`,
	"meta-lost": `
		NotImported vm-allow-migrate
		NotImported vm-remote-node
		NotImported vm-multiple-active
		NotImported backup-critical
		ResourceGroup/inner spec.desiredState = "Offline"`,
	"address-32": `
		NotImported ip-mac
		NotImported ip-iflabel
		NotImported ip-lvs_support`,
	"secrets": `
		Resource/db spec.ocf = {"agent":"mysql","provider":"heartbeat","secretParameters":[{"name":"test_passwd","secretKeyRef":{"key":"test_passwd","name":"db-parameters"}}]}
		Secret/db-parameters stringData = {"test_passwd":"made-up-1"}
		Secret/share-parameters stringData = {"options":"username=u,password=made-up-2"}
		Secret/imported-fencing-f stringData = {"apikey":"made-up-3"}
		!made-up`,
	"secret-options": `
		Secret/ct-parameters stringData = {"run_opts":"-e DB_PASS=made-up-1"}
		Secret/sql-parameters stringData = {"cmdline_options":"-uapp -pmade-up-2"}
		Secret/get-parameters stringData = {"cmdline_options":"-u admin:made-up-3 http://localhost/"}
		Secret/cache-parameters stringData = {"cmdline_options":"-a made-up-4 monitor"}
		Resource/cache spec.ocf.parameters = [{"name":"binfile","value":"/usr/bin/redis-cli"}]
		Resource/copy spec.genericApplication.command = ["/usr/bin/rsync","-a","here","there"]
		Todo sql the credentials of sql became Secret
		!made-up`,
	"demote-then-stop": `
		ResourceGroup/dbs spec.desiredState = null
		Resource/ip spec.desiredState = null
		Resource/ip spec.dependsOn = [{"name":"db"}]
		Changed ip-stop .*stops before the demotion.*list the hosts in primary_conninfo
		Resource/early spec.desiredState = "Offline"
		Todo job-stop job is imported Offline: .*Online on Resource job
		NotImported job-stop .*remove the constraint`,
	"manual-moves": `
		Todo cli-prefer-a .*manual move.*crm_resource --clear --resource a
		Todo cli-ban-a-on-n1 .*manual move
		!Todo policy`,
	"device-names": `
		Todo vg .*placeholder.*allowedResourceTypes
		Todo fs-device .*allowedResourceTypes`,
	"dotted-unit": `Resource/php spec.genericService.unit = "php8.2-fpm.service"`,
	"mount-top-level": `
		Resource/fs spec.ocf.agent = "Filesystem"
		Todo fs .*no reservation protects the disk`,
	"drbd-nfs": `
		ResourceGroup/files spec.desiredState = "Offline"
		Resource/fs spec.replicatedDisk = {"device":"/dev/disk/by-id/backing-device-of-fs","fsType":"ext4","minor":1,"mountPath":"/srv/files","port":7788}
		Resource/fs spec.possibleOwners = ["n1","n2"]
		Resource/home spec.fileShare = {"clients":[{"access":"ReadWrite","client":"198.51.100.0/24"}],"nfs":{"squash":"None"},"path":"/srv/files/exports/home","protocol":"NFS","shareName":"home"}
		Resource/public spec.fileShare.clients = [{"access":"ReadOnly","client":"0.0.0.0/0"},{"access":"ReadOnly","client":"::/0"}]
		Resource/home spec.dependsOn = [{"name":"fs"},{"name":"ip"}]
		Resource/ip spec.dependsOn = [{"name":"fs"}]
		Resource/nfsd spec = null
		Todo home .*ADDRESS:/home
		Todo home .*POSIX ACLs in /srv/files/exports/home
		Todo fs fs is imported Offline: its device is a placeholder .*Online on ResourceGroup files
		!Todo .*Offline: it needs
		Note r0 r0 is imported Offline: it is part of Resource fs
		!cycle`,
	"promotable": `
		Resource/db spec.ocf.promotable = {"failover":"Manual"}
		Todo db .*Manual
		Resource/db spec.possibleOwners = null
		ResourceGroup/db-clone spec.preferredOwners = ["n2"]
		Resource/ip spec.groupName = "db-clone"
		Resource/ip spec.dependsOn = [{"name":"db"}]
		ResourceGroup/backup spec.affinity = [{"group":"db-clone","policy":"Required"}]
		ResourceGroup/metrics spec.affinity = [{"group":"db-clone","policy":"Required","with":"Instance"}]
		ResourceGroup/reader spec.affinity = [{"group":"db-clone","policy":"Required","with":"Instance"}]
		ResourceGroup/db-clone spec.antiAffinityClasses = ["reader-with-replica"]
		Cluster/imported spec.requiredAntiAffinityClasses = ["reader-with-replica"]
		ResourceGroup/hint spec.affinity = [{"group":"app","policy":"Preferred"}]
		ResourceGroup/hint spec.antiAffinityClasses = ["hint-avoids-reader"]
		ResourceGroup/app spec.affinity = [{"group":"proxy-clone","policy":"Required"}]
		!imported Offline`,
	"ping": `
		Cluster/imported spec.networks = [{"cidrs":["192.0.2.0/24"],"name":"lan","role":"Internal"},{"cidrs":["198.51.100.0/24"],"gateways":["198.51.100.1"],"name":"clients","role":"Client"}]
		ResourceGroup/ip spec.desiredState = null
		Changed ip-connected .*became the check of the group's virtual IP
		Changed ping-first
		Todo job-connected job is imported Offline
		Todo inverted other-ip is imported Offline
		NotImported far `,
	"unique-clones": `
		Resource/ip-0 spec.ipAddress.address = "198.51.100.10/24"
		Resource/ip-3 spec.ipAddress.address = "198.51.100.13/24"
		Resource/ip-3 spec.possibleOwners = ["n1","n2"]
		ResourceGroup/ips-0 spec.desiredState = null
		ResourceGroup/ips-0 spec.antiAffinityClasses = ["ips","workers"]
		ResourceGroup/ips-1 spec.antiAffinityClasses = ["ips.2","workers"]
		ResourceGroup/ips-2 spec.antiAffinityClasses = ["ips"]
		Cluster/imported spec.requiredAntiAffinityClasses = ["ips","ips.2","workers"]
		Resource/worker-1 spec.groupName = "ips-1"
		Resource/worker-1 spec.dependsOn = [{"name":"ip-1"}]
		Resource/worker-1 spec.desiredState = "Offline"
		Todo workers worker:1 is imported Offline: .*CRM_meta_clone
		Todo job-with-ip job is imported Offline
		Todo in-set last is imported Offline
		Resource/db spec.ocf.promotable = {"failover":"Manual"}
		Todo dbs db is imported Offline: .*CRM_meta_clone
		NotImported unit .*globally-unique`,
	"node-attributes": `
		Node/n1 metadata.labels = {"disk":"ssd","site":"east"}
		NotImported n3-room
		Node/remote1 spec.votes = 0
		ResourceGroup/b spec.nodeSelector = {"matchExpressions":[{"key":"disk","operator":"In","values":["ssd"]}]}
		Resource/b spec.possibleOwners = null
		ResourceGroup/c spec.nodeSelector = null
		Resource/c spec.possibleOwners = ["n2","n3","remote1"]`,
}

func TestCases(t *testing.T) {
	paths, err := filepath.Glob("testdata/cib/cases/*.xml")
	if err != nil || len(paths) != len(cases) {
		t.Fatalf("%d CIBs for %d cases (%v)", len(paths), len(cases), err)
	}
	for name, expectations := range cases {
		t.Run(name, func(t *testing.T) {
			r, err := Import(read(t, "cases/"+name+".xml"), Options{})
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range validation.Check(r.Snapshot()).All() {
				if !f.Warning {
					t.Errorf("refused: %s", f.Text())
				}
			}
			var report strings.Builder
			for _, e := range r.Report.Entries {
				fmt.Fprintln(&report, e.Severity, e.ID, e.What, e.Do)
			}
			for line := range strings.Lines(strings.TrimSpace(expectations)) {
				line = strings.TrimSpace(line)
				if field, want, ok := strings.Cut(line, " = "); ok {
					if got := fieldOf(t, r, field); got != want {
						t.Errorf("%s is %s, want %s", field, got, want)
					}
				} else if pattern, never := strings.CutPrefix(line, "!"); regexp.MustCompile(pattern).MatchString(report.String()) == never {
					t.Errorf("the report does not meet %q:\n%s", line, &report)
				}
			}
		})
	}
}

// fieldOf returns the field "KIND/NAME PATH" as JSON.
func fieldOf(t *testing.T, r *Result, field string) string {
	t.Helper()
	name, path, _ := strings.Cut(field, " ")
	var value any
	for _, o := range r.Objects() {
		content, err := output.Bare(o)
		if err != nil {
			t.Fatal(err)
		}
		if fmt.Sprint(content["kind"], "/", content["metadata"].(map[string]any)["name"]) == name {
			value = content
		}
	}
	if value == nil && path != "spec" {
		t.Fatalf("there is no %s", name)
	}
	for key := range strings.SplitSeq(path, ".") {
		object, _ := value.(map[string]any)
		value = object[key]
	}
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestSecretsAreRecognised(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"replication_passwd", "x"}: true, {"api-key", "x"}: true, {"bindpw_secret", "x"}: true, {"token", "x"}: true, {"dbpass", "x"}: true,
		{"options", "rw,pass=x"}: true, {"url", "https://user:x@example.com/"}: true, {"args", "-v --password x"}: true, {"any", "lrm://"}: true,
		{"options", "rw,noatime"}: false, {"url", "https://example.com:8443/a@b"}: false, {"monkey", "x"}: false, {"user", "postgres"}: false,
	} {
		if got := isSecret(pair[0], pair[1]); got != want {
			t.Errorf("%s=%s: secret is %t, want %t", pair[0], pair[1], got, want)
		}
	}
}

// manyGroups returns a CIB with groups of one resource, each with a location, an order and an anti-colocation.
func manyGroups(groups int) []byte {
	var resources, constraints strings.Builder
	for i := range groups {
		fmt.Fprintf(&resources, `<group id="g%d"><primitive id="p%[1]d" class="ocf" provider="heartbeat" type="Dummy"/></group>`, i)
		fmt.Fprintf(&constraints, `<rsc_location id="l%d" rsc="g%[1]d" node="a" score="5"/>`, i)
		if i%2 == 1 {
			fmt.Fprintf(&constraints, `<rsc_order id="o%d" first="g%d" then="g%[1]d"/><rsc_colocation id="c%[1]d" rsc="g%[1]d" with-rsc="g%d" score="-INFINITY"/>`, i, i-1)
		}
	}
	return fmt.Appendf(nil, `<configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>`+
		`<resources>%s</resources><constraints>%s</constraints></configuration>`, &resources, &constraints)
}

func BenchmarkImport(b *testing.B) {
	for _, groups := range []int{1000, 10000} {
		b.Run(fmt.Sprint(groups), func(b *testing.B) {
			cib := manyGroups(groups)
			for b.Loop() {
				r, err := Import(cib, Options{})
				if err != nil || len(r.Groups) != groups {
					b.Fatal(err)
				}
				if err := r.Write(&strings.Builder{}, YAML); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestTooManyElements(t *testing.T) {
	d := document{count: maxElements}
	if err := d.start(&element{name: "cib", line: 7}); err == nil || !strings.Contains(err.Error(), "line 7: the configuration has more than 500000 elements") {
		t.Errorf("got %v", err)
	}
}
