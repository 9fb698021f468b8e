package conf

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

type memory map[string]string

func (m memory) Read(name string, limit int) ([]byte, error) {
	content, ok := m[name]
	if !ok || len(content) > limit {
		return nil, fs.ErrInvalid
	}
	return []byte(content), nil
}

func (m memory) Glob(pattern string) ([]string, error) {
	files := fstest.MapFS{}
	for name := range m {
		files[name] = &fstest.MapFile{}
	}
	return fs.Glob(files, pattern)
}

func flat(statements []*Statement) string {
	var parts []string
	for _, s := range statements {
		text := strings.Join(append([]string{s.Keyword}, s.Args...), "|")
		if s.Block != nil {
			text += "{" + flat(s.Block) + "}"
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ";")
}

func parse(text string) (*Config, error) {
	return Parse(memory{
		"a/main.conf": text, "a/d/1.conf": "one\ninclude ../x.conf", "a/d/2.conf": "two ${_PWD}", "a/d/.hidden.conf": "hidden", "a/x.conf": "x",
	}, "a/main.conf", "lb1")
}

var syntax = map[string]string{
	"a b # c\n! d\n  e!f":                                  "a|b;e",
	`a "b # c" d\#e 'f#g'`:                                 "a|b # c|d#e|'f",
	"a x\n{\nb\n}\nc{d{e}}":                                "a|x{b};c{d{e}}",
	`a "{ }"`:                                              "a|{ }",
	"\ufeffa\r\nb\t1\r\n":                                  "a;b|1",
	"@lb1 a\n@lb2 b\n@^lb1 c\n@^lb2 d":                     "a;d",
	"$A=1\n$B=${A}.$A\n$A=2\nx $B $A.5 $C":                 "x|2.2|$A.5|$C",
	"@lb1 $P=5\n@lb2 $P=6\np $P ${_INSTANCE}":              "p|5|lb1",
	"$IF=@lb2\n$IF a\n$IF=@lb1\n$IF b":                     "b",
	"$E=\na $E b\n$E":                                      "a|b",
	`a "x${_HASH}" ${_ENV HOME} b`:                         "a|x#|${_ENV|HOME}|b",
	"$M= \\\n a $N { \\\n@lb2 b \\\n}\n$N=1\n$M\n$N=2\n$M": "a|1;a|2",
	"$I=i $N \\\nj\n$O= \\\n$N=1 \\\n$I \\\nk\n$O":         "i|1;j;k",
	"~SEQ(N, 3) a$N":                                       "a1;a2;a3",
	"~SEQ(N, 3, 2) ~SEQ(M, $N, $N) a${N}${M}":              "a33;a22",
	"~SEQx(N, 0x90, 0x10, 0xb0) ::${N}":                    "::90;::a0;::b0",
	"~LST(N, a, b) x $N":                                   "x|a;x|b",
	"~LST({N, M}, {1,2},{3}) x ${N}.${M}":                  "x|1.2;x|3.",
	"include d/*.conf":                                     "one;x;two|/etc/keepalived/d",
	"a {\nincludea /etc/keepalived/x.conf\n}":              "a{x}",
	"include {x,d/{2,none}}.conf\ninclude no/*":            "x;two|/etc/keepalived/d",
}

func TestSyntax(t *testing.T) {
	for text, want := range syntax {
		if config, err := parse(text); err != nil {
			t.Errorf("%q: %v", text, err)
		} else if got := flat(config.Statements); got != want {
			t.Errorf("%q is read as %q, want %q", text, got, want)
		}
	}
}

func TestCommand(t *testing.T) {
	for text, want := range map[string]string{
		`notify /a u g`:                        `["/a"] ["u" "g"] true`,
		`notify "/a 'b c' \"d\" \x41\101\\" u`: `["/a" "b c" "\"d\"" "AA\\"] ["u"] true`,
		`notify '/a "b c" x"y z"'`:             `["/a" "b c" "xy z"] [] true`,
		`notify "/a 'b"`:                       `[] [] false`,
		`notify`:                               `[] [] false`,
	} {
		argv, rest, ok := (&Statement{Text: text}).Command()
		if got := fmt.Sprintf("%q %q %t", argv, rest, ok); got != want {
			t.Errorf("%s is read as %s, want %s", text, got, want)
		}
	}
}

func TestRefusals(t *testing.T) {
	for text, want := range map[string]string{
		"a\nb {\nc":                              "a/main.conf:2: the block has no closing }",
		"a\n}":                                   "a/main.conf:2: this } closes no block",
		"{":                                      "follows no keyword",
		"a\rb":                                   "carriage return",
		"\xff\xfea\x00":                          "UTF-16",
		"include none.conf":                      `"a/none.conf" is missing`,
		"include main.conf":                      "nested more than 16 deep",
		"~SEQ(N, 2000) include x.conf":           "more than 1000 files",
		"include " + strings.Repeat("{a,b}", 40): "more than 1000 files",
		strings.Repeat("a {\n", 17):              "nested more than 16 deep",
		strings.Repeat("a", 1024):                "limit of 1023 bytes",
		"$A=x${A}\n$A":                           "limit of 1023 bytes",
		"$A=a \\\n$A\n$A":                        "nested more than 64 deep",
		"~SEQ(N, 999999999)":                     "more than 200000 lines",
		"~SEQ(N, 9999) " + strings.Repeat("a", 1000): "expands to more than",
		"~SEQ(N, 1, 0, 5) a":                         "~SEQ needs",
		"~SEQ(N, 1, -1, 5) a":                        "~SEQ needs",
		"~LST(N) a":                                  "~LST needs",
		"~SEQ(N, 20001) a":                           "more than 20000 statements",
		"~other":                                     "must be ~SEQ",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for text := range syntax {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		config, err := parse(text)
		if err != nil {
			return
		}
		for _, s := range config.Statements {
			if s.Command(); s.Line < 1 || len(s.Text) > maxLine {
				t.Errorf("a statement at line %d has %d bytes", s.Line, len(s.Text))
			}
		}
	})
}
