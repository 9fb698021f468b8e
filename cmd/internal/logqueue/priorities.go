package logqueue

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"syscall"
)

// priorities are the prefixes of sd-daemon(3), by the start of a JSON line. The journal's default is info.
var priorities = map[string]string{`{"level":"error"`: "<3>", `{"level":"warn"`: "<4>", `{"level":"debug"`: "<7>"}

// WithPriorities returns a writer that passes the level of each JSON line to the journal, if that is where out leads.
func WithPriorities(out *os.File) io.Writer {
	var stat syscall.Stat_t
	err := syscall.Fstat(int(out.Fd()), &stat)
	if err != nil || os.Getenv("JOURNAL_STREAM") != fmt.Sprintf("%d:%d", stat.Dev, stat.Ino) {
		return out
	}
	return journal{out}
}

type journal struct{ out io.Writer }

func (j journal) Write(lines []byte) (int, error) {
	var marked []byte
	for line := range bytes.Lines(lines) {
		level, _, _ := bytes.Cut(line, []byte(","))
		marked = append(append(marked, priorities[string(level)]...), line...)
	}
	_, err := j.out.Write(marked)
	return len(lines), err
}
