package script

import (
	"fmt"
	"io/fs"
	"path"
	"strings"
	"testing"
)

// inspect returns the findings as lines.
func inspect(m Manager, command string, files map[string]string) string {
	in := Inspector{Manager: m, Read: func(name string) ([]byte, bool, error) {
		if text, ok := files[name]; ok {
			return []byte(text), false, nil
		}
		return nil, false, fs.ErrNotExist
	}}

	var out strings.Builder
	for _, f := range in.Inspect(command) {
		fmt.Fprintln(&out, f.What)
	}
	return out.String()
}

// keepalivedScripts has the first line of each script that uses keepalived, or 0.
var keepalivedScripts = map[string]int{
	"#!/bin/sh\npgrep -x edged >/dev/null || systemctl stop keepalived":     2,
	"if ! pidof edged; then\r\n\t/etc/init.d/keepalived stop\r\nfi":         2,
	"echo 'down # now'; sudo service keepalived stop>/dev/null":             1,
	"[ $# = 0 ] && killall -9 \\\n keepalived":                              1,
	"# it's over \\\npkill '^keepalived$'":                                  2,
	"P=/run/keepalived.pid\nkill $(cat \"$P\")":                             2,
	"UNIT=${UNIT:-keepalived}\nsystemctl stop ${UNIT}.service":              2,
	"ps ax | grep [k]eepalived | cut -c1-6 | xargs kill":                    1,
	"for u in edged keepalived; do halt_unit $u; done":                      1,
	"echo \"result: $(systemctl restart keepalived)\"":                      1,
	"echo 'systemctl stop keepalived' | at now":                             1,
	"log() { docker stop keepalived; }":                                     1,
	"case $3 in\nFAULT) stop_unit keepalived ;;\nesac":                      2,
	"cat <<E\nit's down\nE\nkill -TERM $PPID":                               4,
	"#!/usr/bin/python3\nrun(['systemctl', 'stop', 'keepalived'])":          2,
	"#!/usr/bin/python3\ncommand='pkill keepalived'\nos.system(command)":    2,
	"# systemctl stop keepalived\npgrep edged # or else pkill keepalived":   0,
	"TAG=keepalived\nsystemctl start edged 2>&1 | logger -t $TAG":           0,
	"M=\"$(date) do not stop keepalived\"\nthen echo \"$M; really\" >&2":    0,
	"systemctl restart edged >>/var/log/keepalived.log":                     0,
	"grep -q MASTER /etc/keepalived/state /run/keepalived.state":            0,
	"MASTER) mail -s 'keepalived status' root ;;":                           0,
	"/usr/sbin/edged -t && curl http://localhost/up.py; pgrep -f /opt/a.py": 0,
}

func TestUsesOfKeepalived(t *testing.T) {
	for text, line := range keepalivedScripts {
		got := inspect(Keepalived, "/check", map[string]string{"/check": text})
		if line == 0 && got != "" || line > 0 && !strings.HasPrefix(got, fmt.Sprintf("line %d of /check controls", line)) {
			t.Errorf("%q: got %q, want line %d", text, got, line)
		}
	}
}

func TestUsesOfPacemaker(t *testing.T) {
	for text, want := range map[string][2]bool{
		"pcs node standby":                     {true, true},
		"/usr/sbin/crm -w resource move db":    {true, true},
		"crm_resource -r db --ban":             {true, true},
		"systemctl stop corosync":              {true, true},
		"crm_resource -r db --locate":          {true, false},
		"${HA_SBIN_DIR}/crm_master -v 5":       {true, false},
		"me=`crm_node -n`":                     {true, false},
		"<longdesc>\nSee crm_mon\n</longdesc>": {},
		". ${OCF_FUNCTIONS_DIR}/findif.sh":     {},
		"awk '\n/First line/ {print}'":         {},
		"serve --database crm --unit pcs":      {},
		"ocf_log err 'run pcs status now'":     {},
		". $OCF_FUNCTIONS/ocf-shellfuncs":      {},
	} {
		for i, m := range []Manager{Pacemaker, PacemakerWithStandIns} {
			got := inspect(m, "/agent", map[string]string{"/agent": text})
			if strings.Contains(got, "controls") != want[i] || strings.Contains(got, "not checked") {
				t.Errorf("%q, manager %d: got %q, want a use: %t", text, i, got, want[i])
			}
		}
	}
}

func TestCalledScripts(t *testing.T) {
	files := map[string]string{
		"/opt/stop.sh":        "pkill keepalived",
		"/usr/local/bin/bare": "out=$(/opt/stop.sh)",
		"/opt/sibling":        `. "$(dirname "$0")/stop.sh"`,
		"/opt/argument":       "systemctl stop $1",
		"/opt/loop":           "/opt/loop",
		"/opt/compiled":       "\x7fELF\x00 pkill keepalived",
		"/opt/wide":           "p\x00k\x00",
		"/opt/large":          strings.Repeat("#", MaxBytes+1),
		"/opt/growing":        "a=" + strings.Repeat("x", 200) + "\n" + strings.Repeat("$a", 30_000),
	}
	for i := range maxFiles + 1 {
		files[fmt.Sprint("/chain/", i)] = fmt.Sprint("/chain/", i+1)
	}

	const stops = "line 1 of /opt/stop.sh controls"
	for command, want := range map[string]string{
		"env A=1 timeout 5 bash -e /opt/stop.sh":  stops,
		"sudo -u ops bare":                        stops,
		"sh -ec 'pidof edged || bare'":            stops,
		"flock /run/lock /opt/stop.sh":            stops,
		"/opt/sibling":                            stops,
		"sh -c 'pidof edged || pkill keepalived'": "the command controls",
		"/opt/argument keepalived":                "line 1 of /opt/argument",
		"/opt/argument edged":                     "",
		"/opt/loop":                               "",
		"/opt/compiled":                           "",
		"/usr/bin/killall -0 edged":               "",
		"/usr/bin/absent":                         "/usr/bin/absent was not checked",
		"/opt/wide":                               "not plain text",
		"/opt/large":                              "limit of 256 KiB",
		"/opt/growing":                            "limit of 4 MiB",
		"/chain/0":                                "more than 64 files",
	} {
		if got := inspect(Keepalived, command, files); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}

// FuzzInspect requires that no text hides a later use of the manager, and that no path leaves the reader's directory.
func FuzzInspect(f *testing.F) {
	for text := range keepalivedScripts {
		f.Add(text)
	}
	f.Add("sh ../../a.sh")

	f.Fuzz(func(t *testing.T, text string) {
		in := Inspector{Manager: Keepalived, Read: func(name string) ([]byte, bool, error) {
			if !path.IsAbs(name) || path.Clean(name) != name {
				t.Errorf("the path %q is not clean and absolute", name)
			}
			return []byte(text + "\n\npkill keepalived"), false, nil
		}}
		in.Inspect(text)
		if len(in.Inspect("/check")) == 0 {
			t.Error("the last line is not reported")
		}
	})
}
