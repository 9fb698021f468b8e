package pacemaker

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for name, content := range files {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}

type scriptCase struct {
	input, want string
	offline     bool
}

func (c scriptCase) check(t *testing.T, out string) {
	t.Helper()
	if !strings.Contains(out, c.want) || strings.Contains(out, "desiredState: Offline") != c.offline {
		t.Errorf("%s: want %q and Offline = %t in\n%s", c.input, c.want, c.offline, out)
	}
}

func TestKeepalivedScriptsAreRead(t *testing.T) {
	t.Chdir(t.TempDir())
	const stops = "#!/bin/sh\npgrep -x edged >/dev/null || systemctl stop keepalived\n"
	local := filepath.Join(t.TempDir(), "check")
	writeFiles(t, map[string]string{
		"a/stops": stops, "b/stops": stops, "a/opt/differs": "true", "b/opt/differs": stops,
		local: "#!/bin/sh\ntouch " + local + ".ran",
	})

	const instance = "vrrp_instance v {\ninterface eth0\nvirtual_router_id 9\n@a priority 150\nvirtual_ipaddress { 10.20.0.5/24 }\n"
	for _, c := range []scriptCase{
		{"/etc/keepalived/stops", "line 2 of /etc/keepalived/stops controls", true},
		{"/opt/differs", "line 2 of /opt/differs controls", true},
		{"sh -c 'pidof edged || pkill keepalived'", "the command controls", true},
		{local + ".absent", "absent was not checked", false},
		{"/etc/keepalived/opt", "is not a regular file", false},
		{local, "was read from this machine", false},
	} {
		for _, use := range []string{"track_script { s }\n}\nvrrp_script s {\nweight 2\nscript", "notify_master", "notify"} {
			text := fmt.Sprintf("%s%s %q\n}\n", instance, use, c.input)
			writeFiles(t, map[string]string{"a/keepalived.conf": text, "b/keepalived.conf": text})

			out := runImport(t, "", "keepalived", "a/keepalived.conf", "b/keepalived.conf")
			c.check(t, out)
			if strings.HasSuffix(c.input, "stops") && strings.Contains(out, "only reported") {
				t.Errorf("the report says that a check which stops keepalived moves nothing:\n%s", out)
			}
		}
	}

	if _, err := os.Stat(local + ".ran"); err == nil {
		t.Error("the import ran a script")
	}
}

func TestPacemakerScriptsAreRead(t *testing.T) {
	t.Chdir(t.TempDir())
	const moves = "#!/bin/sh\npcs resource move shop\n"
	writeFiles(t, map[string]string{
		"opt/moves": moves, "opt/plain": "exec sleep 9", "etc/init.d/shop": moves,
		"usr/lib/ocf/resource.d/site/db": "crm_attribute -n ready -v 1",
	})

	resources := func(xml string) string { return "<resources>" + xml + "</resources>" }
	agent := func(name, parameter, value string) string {
		return resources(fmt.Sprintf(`<primitive id="p" class="ocf" provider="heartbeat" type=%q><instance_attributes id="i">
			<nvpair id="n" name=%q value=%q/></instance_attributes></primitive>`, name, parameter, value))
	}
	const own = `<primitive id="p" class="ocf" provider="site" type="db"/>`
	for _, c := range []scriptCase{
		{agent("anything", "binfile", "/opt/moves"), "line 2 of /opt/moves controls", true},
		{agent("anything", "binfile", "/opt/plain"), "GenericApplication", false},
		{agent("anything", "binfile", "/opt/quorate-absent"), "was not checked", false},
		{agent("anything", "monitor_hook", "pidof shop || crm_standby -v on"), "the command controls", true},
		{agent("Xen", "monitor_scripts", "/opt/plain /opt/moves"), "line 2 of /opt/moves", true},
		{resources(`<primitive id="p" class="lsb" type="shop"/>`), "line 2 of /etc/init.d/shop", true},
		{resources(own), "line 1 of /usr/lib/ocf/resource.d/site/db", true},
		{resources(`<master id="m">` + own + `</master>`), "promotable", false},
		{`<alerts><alert id="a" path="/opt/moves"/></alerts>`, "line 2 of /opt/moves", false},
	} {
		text := `<configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>` + c.input + `</configuration>`
		c.check(t, runImport(t, text, "pacemaker", "-"))
	}
}
