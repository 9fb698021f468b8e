package conf

import (
	"fmt"
	"strings"
	"testing"
)

func TestTemplates(t *testing.T) {
	for _, line := range []string{
		"priority {{ priority }}", "interface {{.Interface}}", "  {% if a != b %}", "{# note #}", "state <%= @state %>", "<% if @a -%>",
		`script "/bin/check {{ item.vip }}"`, `auth_pass "{{ .Values.hidden }}"`, "include {{ dir }}/*.conf",
	} {
		_, err := parse("a\n" + line)
		if got := fmt.Sprint(err); !strings.Contains(got, "main.conf:2: this is an unrendered template") || strings.Contains(got, "hidden") {
			t.Errorf("%s: %v", line, err)
		}
	}
	for _, line := range []string{
		"# {{ ansible_managed }}", "priority 100 # was {{ priority }}", `script "docker inspect -f '{{ .State.Running }}' web"`,
		`script "docker ps --format={{json .}}"`, `script "curl -w %{http_code} x"`, "auth_pass a<%b%>", "include {{x,y},{z,w}}.conf",
	} {
		if _, err := parse(line); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}
