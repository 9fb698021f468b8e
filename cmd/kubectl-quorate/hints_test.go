package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/pacemaker"
)

const validManifests = "../../test/api/testdata/manifests/valid.yaml"

func tempFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// editedManifests returns a copy of the valid manifests that allows applications, with pairs of replacements and more documents.
func editedManifests(t *testing.T, more string, pairs ...string) string {
	t.Helper()
	content, err := os.ReadFile(validManifests)
	if err != nil {
		t.Fatal(err)
	}
	return tempFile(t, strings.NewReplacer(append(pairs, "OCF]", "GenericApplication]")...).Replace(string(content))+more)
}

func TestUsageHints(t *testing.T) {
	const imports = "usage: kubectl quorate import keepalived|pacemaker"
	look(t, cli.ExitFailed, "import cib.xml", `unknown command "cib.xml"`, imports)
	look(t, cli.ExitFailed, "import pacemkaer", imports, `did you mean "pacemaker"?`)
	look(t, cli.ExitFailed, "import pacemaker", "wrong number of arguments (0); usage: kubectl quorate import pacemaker CIB")
	look(t, cli.ExitFailed, "simulate "+validManifests, `valid.yaml", put -f before it`)
	look(t, cli.ExitFailed, "simulate node-a", "usage: kubectl quorate simulate\n")
	look(t, 1, "drain", "usage: kubectl quorate drain NODE")
	look(t, 1, "regroup", "usage: kubectl quorate regroup ")
}

// TestLintFindsPlaceholders lints real imports, so that it fails if an importer changes its placeholders.
func TestLintFindsPlaceholders(t *testing.T) {
	const cib = `<cib><configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources>
<group id="web">
  <primitive id="vg" class="ocf" provider="heartbeat" type="LVM-activate"><instance_attributes id="1">
    <nvpair name="vgname" value="vgweb"/><nvpair name="vg_access_mode" value="system_id"/></instance_attributes></primitive>
  <primitive id="www" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="2">
    <nvpair name="device" value="/dev/vgweb/www"/><nvpair name="directory" value="/srv/www"/><nvpair name="fstype" value="ext4"/>
  </instance_attributes></primitive>
</group>
<master id="mirror"><primitive id="drbd" class="ocf" provider="linbit" type="drbd"><instance_attributes id="3">
  <nvpair name="drbd_resource" value="r0"/></instance_attributes></primitive></master>
<primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="4">
  <nvpair name="device" value="/dev/drbd0"/><nvpair name="directory" value="/srv/files"/><nvpair name="fstype" value="ext4"/>
</instance_attributes></primitive>
</resources><constraints>
<rsc_colocation id="with" rsc="fs" with-rsc="mirror" with-rsc-role="Master" score="INFINITY"/>
<rsc_order id="after" first="mirror" first-action="promote" then="fs" then-action="start"/>
</constraints></configuration></cib>`
	conf := tempFile(t, "vrrp_instance web {\n interface eth0\n virtual_router_id 1\n virtual_ipaddress {\n 10.0.0.5\n }\n}\n")
	for line, want := range map[string][]string{
		"import pacemaker " + tempFile(t, cib): {
			"Node a: spec.addresses[0].address: 192.0.2.1 is a placeholder", "--address NODE=",
			"spec.physicalDisk.device: /dev/disk/by-id/physical-volume-of-vgweb is a placeholder",
			"spec.replicatedDisk.device: /dev/disk/by-id/backing-device-of-fs is a placeholder",
		},
		"import keepalived a=" + conf + " b=" + conf: {"Node a: spec.addresses[0].address: 198.51.100.1 is a placeholder"},
	} {
		var out, report strings.Builder
		c := clitest.Root(pacemaker.Commands)
		c.SetArgs(strings.Fields(line))
		c.SetOut(&out)
		c.SetErr(&report)
		if code := cli.Execute(t.Context(), c); code != 0 {
			t.Fatalf("%s: exit code %d\n%s", line, code, &report)
		}
		path := tempFile(t, out.String())
		look(t, 0, "lint "+path, want...)
		look(t, cli.ExitFound, "lint --strict "+path)
	}
}

func TestLintFindsRefusedDrivers(t *testing.T) {
	const address = "address: 192.0.2.1}]"
	path := editedManifests(t, "", address, address+`
  fencing:
  - {level: 1, driver: fence_scsi}
  - {level: 2, devices: [{driver: fence_apc}, {driver: fence_sbd}]}
  - {level: 3, driver: fence_azure_arm, parameters: [{name: network_fencing, value: "0"}]}
  - {level: 4, driver: fence_ipmilan}`)
	look(t, 0, "lint "+path, "errors: 0, warnings: 3,",
		":25: Node n1: spec.fencing[0].driver: agents refuse this fencing level: driver fence_scsi cuts off storage",
		":26: Node n1: spec.fencing[1].devices[1].driver", ":27: Node n1: spec.fencing[2].parameters[0].name")
}

func application(name, spec string) string {
	return "\n---\napiVersion: quorate.io/v1alpha1\nkind: Resource\nmetadata: {name: " + name + ", namespace: default}\n" +
		"spec: {groupName: web, type: GenericApplication, genericApplication: {command: [/bin/true]}, " + spec + "}\n"
}

func TestPlansNameOfflineResources(t *testing.T) {
	const want = "resources that stay offline: off (desiredState Offline), after (needs an offline resource)\n"
	more := application(`"off"`, "desiredState: Offline") + application("after", `dependsOn: [{name: "off"}]`) +
		application("either", `dependsOn: [{anyOf: ["off", web-ip]}]`)
	path := editedManifests(t, more)
	look(t, 0, "simulate -f "+path, want)
	look(t, 0, "online web --dry-run=client -f "+path, "nothing happens", want)
	const group = "kind: ResourceGroup\n"
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, after, _ := strings.Cut(string(content), group)
	stopped := tempFile(t, before+group+strings.Replace(after, "spec:\n", "spec:\n  desiredState: Offline\n", 1))
	look(t, 0, "online web --dry-run -f "+stopped, "Offline -> Online", want)
}

// TestSimulatedRetries: as on an agent, restart policy Never also rules out the retry after retryPeriodOnFailure.
func TestSimulatedRetries(t *testing.T) {
	const events = " --event resource-fail=default/db --event wait=2h"
	look(t, 3, "simulate -f "+editedManifests(t, application("db", "restart: {policy: Never}"))+events,
		"its restart policy is Never, so retryPeriodOnFailure does not apply", "wait=2h\n  nothing happens")
	look(t, 0, "simulate -f "+editedManifests(t, application("db", "restart: {policy: RestartNoFailover, threshold: 0}"))+events,
		"resource db is retried after its retryPeriodOnFailure")
}
