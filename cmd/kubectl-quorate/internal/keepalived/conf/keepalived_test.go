package conf

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

var unknownKeyword = regexp.MustCompile(`Unknown keyword '(.*)'`)

// keywordsOf returns the keywords that the real keepalived does not know, in order. hack/setup.sh installs it.
func keywordsOf(t *testing.T, file string) []string {
	t.Helper()
	check := exec.CommandContext(t.Context(), "/usr/sbin/keepalived", "--config-test", "--config-id", "lb1", "--use-file", file)
	out, err := check.CombinedOutput()
	if check.ProcessState == nil {
		t.Fatal(err)
	}
	var keywords []string
	for _, m := range unknownKeyword.FindAllStringSubmatch(string(out), -1) {
		keywords = append(keywords, m[1])
	}
	// keepalived reads the configuration once for each of its processes. The later passes use a copy, as the VRRP process does.
	last := 0
	for i, keyword := range keywords {
		if keyword == keywords[0] {
			last = i
		}
	}
	return keywords[last:]
}

// keepalived names each unknown keyword after expansion, which shows how it has read a line.
func TestAgreesWithKeepalived(t *testing.T) {
	need.Test(t, need.Programs("/usr/sbin/keepalived"))
	files := memory{"d/1.conf": "one\ninclude ../x.conf\n", "d/2.conf": "two\n", "d/.hidden.conf": "hidden\n", "x.conf": "x\n"}
	files["main.conf"] = strings.Join([]string{
		"global_defs", "{", "}", "first#b", "! c", " d!e", `"f # g"`, "'j#k'", "crlf\r",
		"@lb1 l", "@lb2 m", "@^lb1 n", "@^lb2 o", "@lb1 $P=5", "@lb2 $P=6", "p${P}${_INSTANCE}",
		"$A=1", "$B=${A}.$A", "$A=2", "q$B", "r$A.5", "s$UNDEFINED", `"t${_HASH}"`,
		"$I=u$N \\", "@lb2 v \\", "w \\", "# a comment", "z", "$O= \\", "$N=1 \\", "$I \\", "y", "$O",
		"~SEQ(S1, 3) a${S1}", "~SEQ(S2, 3, 2) ~SEQ(S3, 1, 2, 4) b${S2}${S3}", "~SEQx(S4, 0x90, 0x10, 0xb0) c${S4}", "~SEQ(S5, -2) d${S5}",
		"~LST(list1, a, b) e${list1}", "~LST({list2, list3}, {1,2},{3}) f${list2}.${list3}",
		"include d/*.conf", "include {x,d/2}.conf", "include none/*", "last", "",
	}, "\n")
	dir := t.TempDir()
	for name, content := range files {
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	config, err := Parse(files, "main.conf", "lb1")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range config.Statements[1:] {
		got = append(got, s.Keyword)
	}
	if want := keywordsOf(t, filepath.Join(dir, "main.conf")); !slices.Equal(got, want) {
		t.Errorf("the parser reads\n%q\nand keepalived reads\n%q", got, want)
	}
}
