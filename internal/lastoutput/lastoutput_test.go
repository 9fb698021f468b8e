package lastoutput

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o700)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
}

func want(t *testing.T, source resourcetype.OutputSource, q Query, expected Tail) {
	t.Helper()
	if got, err := Read(t.Context(), source, q); err != nil || got != expected {
		t.Errorf("%+v: got %.200q, truncated %t, %v; want %+v", q, got.Text, got.Truncated, err, expected)
	}
}

func TestFile(t *testing.T) {
	log := resourcetype.OutputSource{File: filepath.Join(t.TempDir(), "demo.app.log")}
	want(t, log, Query{Lines: 5, Bytes: 100}, Tail{})
	write(t, log.File, "one\ntwo\n")
	mark := End(log)
	want(t, log, Query{After: mark, Lines: 5, Bytes: 100}, Tail{})
	write(t, log.File, "three\nfour")
	want(t, log, Query{After: mark, Lines: 5, Bytes: 100}, Tail{Text: "three\nfour"})
	want(t, log, Query{Lines: 3, Bytes: 100}, Tail{Text: "two\nthree\nfour"})
	want(t, log, Query{Lines: 2, Bytes: 10}, Tail{Text: "three\nfour"})
	want(t, log, Query{Lines: 5, Bytes: 10}, Tail{Text: "three\nfour", Truncated: true})
	want(t, log, Query{Lines: 5, Bytes: 9}, Tail{Text: "four", Truncated: true})
	want(t, log, Query{Lines: 5, Bytes: 3}, Tail{Text: "our", Truncated: true})
}

func TestRotatedFile(t *testing.T) {
	log := resourcetype.OutputSource{File: filepath.Join(t.TempDir(), "demo.app.log")}
	before := End(log)
	write(t, log.File, strings.Repeat("flood\n", outlog.Max/5)+"last\n")
	if err := outlog.Bound(log.File); err != nil {
		t.Fatal(err)
	}
	after := End(log)
	write(t, log.File, "new\n")
	want(t, log, Query{After: before, Lines: 3, Bytes: 100}, Tail{Text: "flood\nlast\nnew\n"})
	want(t, log, Query{After: after, Lines: 3, Bytes: 100}, Tail{Text: "new\n"})
}

func TestOnlyRegularFilesAreRead(t *testing.T) {
	dir := t.TempDir()
	other := filepath.Join(dir, "other")
	write(t, other, "private\n")
	for name, create := range map[string]func(path string) error{
		"link":       func(path string) error { return os.Symlink(other, path) },
		"older-link": func(path string) error { return os.Symlink(other, outlog.Older(path)) },
		"pipe":       func(path string) error { return syscall.Mkfifo(path, 0o600) },
	} {
		path := filepath.Join(dir, name)
		if err := create(path); err != nil {
			t.Fatal(err)
		}
		if got, err := Read(t.Context(), resourcetype.OutputSource{File: path}, Query{Lines: 5, Bytes: 100}); err == nil || got.Text != "" {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

// fakeJournalctl runs a script in place of journalctl, and returns the file that receives its arguments.
func fakeJournalctl(t *testing.T, script string) string {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "journalctl"), "#!/bin/sh\necho \"$@\" >"+dir+"/args\n"+script+"\n")
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return filepath.Join(dir, "args")
}

func TestJournal(t *testing.T) {
	args := fakeJournalctl(t, `cat <<'EOF'
{"__REALTIME_TIMESTAMP":"2000000","MESSAGE":[27,104,105]}
{"__REALTIME_TIMESTAMP":"1000000","MESSAGE":"one\ntwo"}
EOF`)
	called := func(part string) {
		t.Helper()
		if got, _ := os.ReadFile(args); !strings.Contains(string(got), part) {
			t.Errorf("journalctl was called with %q, want %q", got, part)
		}
	}
	unit := resourcetype.OutputSource{Unit: "web.service"}
	want(t, unit, Query{After: Mark{time: time.UnixMicro(1000005)}, Lines: 5, Bytes: 100}, Tail{Text: "one\ntwo\n\x1bhi\n"})
	called("--since=@1.000005 _SYSTEMD_UNIT=web.service")
	want(t, unit, Query{Lines: 1, Bytes: 100, Annotated: true}, Tail{Text: "1970-01-01T00:00:02Z \x1bhi\n"})
	called("--lines=1 --unit=web.service")
	want(t, resourcetype.OutputSource{Identifier: "demo.web"}, Query{Lines: 2, Bytes: 100}, Tail{Text: "two\n\x1bhi\n"})
	called("--identifier=demo.web")
}

func TestJournalIsBounded(t *testing.T) {
	unit := resourcetype.OutputSource{Unit: "web.service"}
	fakeJournalctl(t, `exec yes '{"MESSAGE":"again"}'`)
	want(t, unit, Query{Lines: 100, Bytes: 15}, Tail{Text: "again\nagain\n", Truncated: true})

	fakeJournalctl(t, `echo '{"MESSAGE":"last"}'; head -c 3000000 /dev/zero; echo`)
	want(t, unit, Query{Lines: 100, Bytes: 100}, Tail{Text: "[a journal entry that is too long or cannot be decoded]\nlast\n"})

	fakeJournalctl(t, "exec sleep 600")
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := Read(ctx, unit, Query{Lines: 1, Bytes: 10}); err == nil {
		t.Error("a journalctl that hangs is no error")
	}
}

func TestExcerpt(t *testing.T) {
	for _, tc := range []struct {
		text, want string
		size       int
	}{
		{text: "one\r\n\n two \n", size: 20, want: "one; two"},
		{text: "one\ntwo\nthree\n", size: 10, want: "two; three"},
		{text: "\x1b[2Jgone\n", size: 20, want: `\u001b[2Jgone`},
		{text: "first\näöüäöü\n", size: 8, want: "…öü"},
		{text: "one\n", size: -5},
	} {
		if got := Excerpt(tc.text, tc.size); got != tc.want {
			t.Errorf("Excerpt(%q, %d) = %q, want %q", tc.text, tc.size, got, tc.want)
		}
	}
}
