package pacemaker

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnrenderedTemplates(t *testing.T) {
	const want = "line 2: this is an unrendered template"
	for line, refused := range map[string]bool{
		`<nvpair name="ip" value="{{ vip }}"/>`:                     true,
		`<nvpair name="ip" value="<%= @vip %>"/>`:                   true,
		`<nodes>{% for n in nodes %}<node/>{% endfor %}</nodes>`:    true,
		`<node {{ attributes }}/>`:                                  true,
		`<nvpair name="run_opts" value="--log-opt tag={{.Name}}"/>`: false,
		`<node description="{{ a }}"/><!-- {{ managed }} -->`:       false,
	} {
		_, err := parseElements([]byte("<cib>\n" + line + "\n</cib>"))
		if refused && !strings.Contains(fmt.Sprint(err), want) || !refused && err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
	if _, err := parseCorosync([]byte("# {{ managed }}\ncluster_name: {{ name }}\n")); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("corosync.conf: %v", err)
	}
}
