package smbconf

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestNames(t *testing.T) {
	for _, name := range []string{"docs", "Café menu", "o'brien", "backup$", "#1", "-x", "日本語", "print$", strings.Repeat("é", 80)} {
		if err := CheckName(name); err != nil {
			t.Errorf("%q is refused: %v", name, err)
		}
	}
	for _, name := range []string{
		"", "global", "GLOBALS", "Glo bal", "homes", "Printers", "ipc$", "ADMIN$", "100%", "%U", `a"b`, `a\b`, "a]b", "a\nb", "a\rb", "a\tb",
		" a", "a ", "a  b", "\xff", strings.Repeat("a", 81),
	} {
		if CheckName(name) == nil {
			t.Errorf("%q is accepted", name)
		}
	}
	if Key("Café Menu") != Key("CAFÉMENU") || Key("cafe") == Key("café") {
		t.Error("Key must ignore case and spaces, and nothing else")
	}
}

func TestValues(t *testing.T) {
	for _, text := range []string{"", "100% sure", "50%", `say "hello" twice`, `say "hello"`, `a\b`, "; # [x] = y", "l'été"} {
		if err := CheckValue(text); err != nil {
			t.Errorf("%q is refused: %v", text, err)
		}
	}
	for _, text := range []string{"%U", "%$(HOME)", "a\n[b]", `a\`, `a\ `, `"a"`, `12"`, "a  b", "a\x00", "a\u0085b"} {
		if CheckValue(text) == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestCheckNamesTheField(t *testing.T) {
	type share = v1alpha1.FileShare
	clients := func(names ...string) func(*share) {
		return func(s *share) {
			for _, name := range names {
				s.Clients = append(s.Clients, v1alpha1.ShareClient{Client: name})
			}
		}
	}
	link := func(name, target string) func(*share) {
		return func(s *share) {
			s.DFSLinks = []v1alpha1.DFSLink{{Name: "first", Targets: []string{`\\a\b`}}, {Name: name, Targets: []string{target}}}
		}
	}
	for name, c := range map[string]struct {
		edit  func(*share)
		field string
	}{
		"all kinds of clients": {clients("alice", "@Staff", "10.0.0.1", "10.0.0.0/8", "fd00::/64"), ""},
		"domain group": {func(s *share) {
			s.SMB.Domain = &v1alpha1.ShareDomain{}
			clients(`EXAMPLE\Domain Users`)(s)
		}, ""},
		"link to a directory": {link("my docs", `\\files\docs\a b`), ""},
		"reserved name":       {func(s *share) { s.ShareName = "homes" }, "shareName"},
		"variable in path":    {func(s *share) { s.Path = "/srv/%U" }, "path"},
		"two lines":           {func(s *share) { s.SMB.Comment = "a\nguest ok = yes" }, "smb.comment"},
		"mistyped address":    {clients("10.0.0.256"), "clients"},
		"mistyped CIDR":       {clients("10.0.0.0/33"), "clients"},
		"two users in one":    {clients("alice bob"), "clients"},
		"SID":                 {clients("S-1-1-0"), "clients"},
		"undefined group":     {clients("@sales"), "clients"},
		"no domain":           {clients(`EXAMPLE\alice`), "clients"},
		"mixed networks": {func(s *share) {
			s.Clients = []v1alpha1.ShareClient{{Client: "10.0.0.1"}, {Client: "10.0.0.2", Access: v1alpha1.ShareReadOnly}}
		}, "clients"},
		"network as administrator": {func(s *share) { s.SMB.Administrators = []string{"10.0.0.1"} }, "smb.administrators"},
		"root as member":           {func(s *share) { s.SMB.Groups[0].Members = []string{"Root"} }, "smb.groups"},
		"no accounts":              {func(s *share) { s.SMB = nil }, "smb"},
		"encrypted guests":         {func(s *share) { s.SMB.GuestAccess, s.SMB.RequireEncryption = v1alpha1.ShareReadOnly, true }, "smb.guestAccess"},
		"link to the parent":       {link("..", `\\a\b`), "dfsLinks"},
		"link with a slash":        {link("a/b", `\\a\b`), "dfsLinks"},
		"duplicate link":           {link("FIRST", `\\a\b`), "dfsLinks"},
		"target without a share":   {link("x", `\\a`), "dfsLinks"},
		"two targets in one":       {link("x", `\\a\b,c\d`), "dfsLinks"},
	} {
		spec := &share{Path: "/srv/docs", ShareName: "docs", SMB: &v1alpha1.SMBOptions{
			UsersSecretRef: &v1alpha1.LocalSecretReference{Name: "users"}, Groups: []v1alpha1.SMBGroup{{Name: "staff"}},
		}}
		c.edit(spec)
		if field, err := Check(spec); field != c.field || (err == nil) != (c.field == "") {
			t.Errorf("%s: got %q, %v; want %q", name, field, err, c.field)
		}
	}
}

func TestParseUsers(t *testing.T) {
	if users, err := ParseUsers(map[string][]byte{"Alice": []byte(" pä:ss% ")}); err != nil || users["alice"] != " pä:ss% " {
		t.Errorf("got %q, %v", users, err)
	}
	hidden := []byte("hidden")
	for name, data := range map[string]map[string][]byte{
		"duplicate": {"alice": hidden, "ALICE": hidden}, "reserved": {"guest": hidden}, "option": {"-a": hidden},
		"empty": {"alice": nil}, "line break": {"alice": []byte("hidden\n")}, "binary": {"alice": []byte("hidden\xff")},
	} {
		if _, err := ParseUsers(data); err == nil || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// FuzzClient checks that an accepted entry cannot end its place in a list of smb.conf, or in the passwd and group files.
func FuzzClient(f *testing.F) {
	for _, seed := range []string{"alice", "@staff", `A\b c`, "10.0.0.0/8", "::ffff:10.0.0.1", "fe80::1%eth0"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		client, err := ParseClient(text)
		if err != nil {
			return
		}
		if strings.ContainsAny(client.Name, "\"%,;:\n\r\t\x00") || client.Kind != DomainAccount && strings.ContainsAny(client.Name, ` \+@&`) {
			t.Errorf("%q is accepted as %q", text, client.Name)
		}
		if client.Prefix.IsValid() != (client.Kind == Network) {
			t.Errorf("%q is read as %+v", text, client)
		}
	})
}
