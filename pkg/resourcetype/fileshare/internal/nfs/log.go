package nfs

import (
	"bytes"
	"io"
	"os"
	"regexp"

	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

func sizeOf(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}

func readLog(path string, offset int64) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	raw, _ := io.ReadAll(io.NewSectionReader(f, offset, 1<<20))
	return raw
}

func logged(path string, offset int64, text string) bool {
	return bytes.Contains(readLog(path, offset), []byte(text))
}

var fatalLine = regexp.MustCompile(`:(?:FATAL|CONFIG :CRIT) :(.{1,300})`)

// exitReason returns the first fatal error in a log, or nil. The end of the log does not show it, because a backtrace follows.
func exitReason(log []byte) error {
	for _, match := range fatalLine.FindAllSubmatch(log, -1) {
		if !bytes.Contains(match[1], []byte("Unknown parameter")) { // harmless, but logged at the level of the other errors
			return backend.ExitReason(printable.Line(string(match[1])))
		}
	}
	return nil
}
