package postgresql

import (
	"encoding/json"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// The tests with real servers are in test/e2e/replicated/postgres/servers.

func testInstance(t *testing.T) *instance {
	t.Helper()
	dir := t.TempDir()
	return &instance{
		server: &server{
			inst: &resourcetype.Instance{NodeName: "a", RunDir: dir + "/run", Resource: resourcetype.Identity{UID: "1"}},
			spec: &v1alpha1.PostgreSQL{Version: 15, Port: 5432, DataDirectory: dir + "/data", Clients: []string{"0.0.0.0/0"}},
		},
		memory: &memory{},
		goal:   resourcetype.Goal{Peers: []resourcetype.Peer{{Name: "a"}, {Name: "b", Address: netip.MustParseAddr("10.0.0.2")}}},
	}
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestStandbysAreAdmittedOnlyWithAPassword(t *testing.T) {
	i := testInstance(t)
	const rest = "host all,replication quorate_replication all reject\nhost all all 0.0.0.0/0 scram-sha-256\n"
	if _, got, _ := strings.Cut(i.renderAccess(), "\n"); got != rest {
		t.Errorf("unpromoted:\n%s", got)
	}
	i.state.Password = "SECRET"
	if _, got, _ := strings.Cut(i.renderAccess(), "\n"); got != "host replication,postgres quorate_replication 10.0.0.2/32 scram-sha-256\n"+rest {
		t.Errorf("promoted:\n%s", got)
	}
}

func TestRaisedLimits(t *testing.T) {
	control := parseControlData("max_connections setting:   200\nmax_wal_senders setting: 10\nmax_locks_per_xact setting: 128\n")
	got := raisedLimits([]v1alpha1.NameValue{{Name: "max_locks_per_transaction", Value: "256"}}, control)
	if want := map[string]int{"max_connections": 200}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestLongNodeNamesGetDistinctSlots(t *testing.T) {
	long := strings.Repeat("n", 62)
	if a, b := slotName(long+"a"), slotName(long+"b"); a == b || len(a) > 63 {
		t.Errorf("%s and %s", a, b)
	}
}

func TestInspect(t *testing.T) {
	need.Test(t, need.Root)
	const id = "\x00\x00\x00\x00\x00\x00\x00\x00"
	database := func(dir string, more ...string) map[string]string {
		files := map[string]string{dir + "/global/pg_control": id, dir + "/PG_VERSION": "15\n"}
		for _, name := range more {
			files["data.quorate/"+name] = ""
		}
		return files
	}
	for name, c := range map[string]struct {
		files map[string]string
		want  dataKind
	}{
		"nothing":                    {nil, dataNone},
		"interrupted first copy":     {database("data.quorate/new"), dataNone},
		"other files":                {map[string]string{"data/thesis.txt": ""}, dataOther},
		"other version":              {map[string]string{"data/global/pg_control": id, "data/PG_VERSION": "14\n", "data.quorate/manages-0": ""}, dataOther},
		"replaced by another":        {database("data", "manages-7"), dataUnclaimed},
		"managed":                    {database("data", "manages-0"), dataUsable},
		"rewound":                    {database("data", "manages-0", "rewound"), dataRewound},
		"interrupted rewind":         {database("data", "manages-0", "rewound", "rewinding"), dataDamaged},
		"between the copy's renames": {database("data.quorate/new", "old/PG_VERSION", "rewinding"), dataUsable},
	} {
		i := testInstance(t)
		writeFiles(t, filepath.Dir(i.spec.DataDirectory), c.files)
		if got, err := i.inspect(); got != c.want || err != nil {
			t.Errorf("%s: kind %d, error %v; want %d", name, got, err, c.want)
		}
	}
}

func TestSymbolicLinksAreRefused(t *testing.T) {
	i := testInstance(t)
	if err := os.Symlink(t.TempDir(), i.spec.DataDirectory); err != nil {
		t.Fatal(err)
	}
	i.spec.DataDirectory += "/below"
	if kind, err := i.inspect(); kind == dataNone || err == nil || !strings.Contains(err.Error(), "symbolic link") {
		t.Errorf("kind %d, error %v", kind, err)
	}
}

func TestCheckNamesTheMissingPackage(t *testing.T) {
	problems := New().Check(t.Context(), json.RawMessage(`{"postgreSQL": {"version": 1, "dataDirectory": "/srv/db"}}`))
	if len(problems) != 1 || problems[0].Reason != resourcetype.ReasonToolMissing || !strings.Contains(problems[0].Message, "package postgresql-1") {
		t.Errorf("%+v", problems)
	}
}

func TestOtherInstallationsAreNamed(t *testing.T) {
	root := fstest.MapFS{"usr/lib/postgresql/17/bin/postgres": {}, "usr/lib/postgresql/16/bin/psql": {}, "usr/pgsql-15/bin/postgres": {}, "usr/bin/postgres": {}}
	if got := otherInstallations(root, "/usr/bin"); got != " (this host has PostgreSQL in /usr/lib/postgresql/17/bin, /usr/pgsql-15/bin)" {
		t.Errorf("got %q", got)
	}
}
