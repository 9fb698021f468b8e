package pgconf

import (
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestCheck(t *testing.T) {
	parameter := func(name, value string) v1alpha1.PostgreSQL {
		return v1alpha1.PostgreSQL{Parameters: []v1alpha1.NameValue{{Name: name, Value: value}}}
	}
	for field, specs := range map[string][]v1alpha1.PostgreSQL{
		"": {
			parameter("TimeZone", "UTC"), parameter("pg_stat_statements.max", "100"), parameter("synchronous_commit", "remote_apply"),
			{Clients: []string{"10.0.0.0/8", "::/0"}},
		},
		"parameters[0]": {
			parameter("FSYNC", "off"), parameter("synchronous_commit", "local"), parameter("synchronous_standby_names", ""),
			parameter("include", "/tmp/x"), parameter("work_mem = 1\nfsync", "off"), parameter("work_mem", "1\nfsync = off"),
			parameter("max_slot_wal_keep_size", "-1"), parameter("max_wal_senders", "0"), parameter("wal_level", "minimal"),
		},
		"clients[0]":         {{Clients: []string{"all trust #"}}, {Clients: []string{"10.0.0.1/8"}}},
		"users[0].name":      {{Users: []v1alpha1.PostgreSQLUser{{Name: ReplicationUser}}}},
		"databases[0].owner": {{Databases: []v1alpha1.PostgreSQLDatabase{{Name: "app", Owner: "nobody"}}}},
		"dataDirectory":      {{DataDirectory: "/srv/other.quorate/new"}},
	} {
		for _, spec := range specs {
			if got, err := Check(&spec); got != field || (err == nil) != (field == "") {
				t.Errorf("%+v: field %q, error %v; want field %q", spec, got, err, field)
			}
		}
	}
}

func FuzzLine(f *testing.F) {
	// The token STRING of PostgreSQL's guc-file.l.
	line := regexp.MustCompile(`^name = '((?:[^'\\\n]|\\.|'')*)'\n$`)
	f.Add("it's a \\' \n fsync = off")
	f.Fuzz(func(t *testing.T, value string) {
		match := line.FindStringSubmatch(Line("name", value))
		if match == nil || strings.NewReplacer(`\\`, `\`, `''`, `'`, `\n`, "\n").Replace(match[1]) != value {
			t.Fatalf("%q becomes %q", value, Line("name", value))
		}
	})
}
