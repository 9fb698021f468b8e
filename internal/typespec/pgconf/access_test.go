package pgconf

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestCheckAccess(t *testing.T) {
	for want, rules := range map[string][]string{
		"": {
			"host replication backup 10.0.0.9/32 scram-sha-256", "hostssl\ta, b  +staff .example.com cert # it's \"mine",
			`host "my db" me@example.com 10.0.0.0 255.0.0.0 ldap ldapsuffix=", dc=#1"`,
		},
		"one line":      {"host a b all md5\nhost all all all trust", `host a b all md5 \`},
		"not closed":    {`host "a b all md5`},
		"include":       {"host @names b all md5", "host a b, @names all md5"},
		"name maps":     {"hostssl a b all cert map=quorate", `hostssl a b all cert "map"=quorate`, "hostssl a b all cert clientname=CN,map=quorate"},
		"TYPE DATABASE": {"", "include other.conf", "local all all trust", "host a b # all md5"},
		"not a CIDR":    {"host a b 10.0.0.1 md5", "host a b 10.0.0.1/8 md5", "host a b 10.0.0.0/33 md5", "host a b 10.0.0.0 255.0.0.0"},
		"method":        {"host a b all scram"},
	} {
		for _, rule := range rules {
			_, err := CheckAccess(&v1alpha1.PostgreSQL{AccessRules: []string{rule}})
			if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%q: got %v, want %q", rule, err, want)
			}
		}
	}
	both := v1alpha1.PostgreSQL{TLS: &v1alpha1.PostgreSQLTLS{}, Parameters: []v1alpha1.NameValue{{Name: "SSL", Value: "off"}}}
	if field, _ := CheckAccess(&both); field != "parameters[0]" {
		t.Errorf("tls with the parameter ssl: field %q", field)
	}
}

func FuzzCheckRule(f *testing.F) {
	f.Add(`host a, "b c" d 10.0.0.0 255.0.0.0 md5 # e`)
	f.Fuzz(func(t *testing.T, rule string) {
		oneHostLine := strings.HasPrefix(strings.TrimSpace(rule), "host") && !strings.ContainsAny(rule, "\r\n\x00")
		if checkRule(rule) == nil && !oneHostLine {
			t.Fatalf("%q is accepted", rule)
		}
	})
}
