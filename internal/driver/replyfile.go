package driver

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/proc"
)

// burst is the growth of a reply, in bytes, that is parsed at once. A driver that floods its reply must not fill the memory.
const burst = 64 << 10

// replyFile holds a driver's reply. It is always parsed from its beginning, because a job that writes to /dev/fd/3 truncates it.
type replyFile struct {
	*os.File
	// job is the zero value if the file is in memory.
	job proc.Job
	// size, modified and messages describe the file as it was last parsed.
	size     int64
	modified time.Time
	messages int
	// reported is when poll last returned a message.
	reported time.Time
}

// newReplyFile returns a file in memory, which also works if the run directory is full.
func newReplyFile() (*replyFile, error) {
	fd, err := unix.MemfdCreate("driver-reply", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	file := os.NewFile(uintptr(fd), "driver-reply")
	if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETFL, unix.O_APPEND); err != nil {
		_ = file.Close()
		return nil, os.NewSyscallError("fcntl", err)
	}
	return &replyFile{File: file}, nil
}

// openReplyFile returns the file in a job's directory. It reserves room, so that a result fits even if the directory fills up.
func openReplyFile(job proc.Job) (*replyFile, error) {
	const room = 16 << 10
	flags := os.O_RDWR | os.O_CREATE | os.O_APPEND
	if !job.Started() {
		flags |= os.O_TRUNC
	}
	if err := os.MkdirAll(job.Dir, 0o700); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(filepath.Join(job.Dir, "reply"), flags, 0o600)
	if err != nil {
		return nil, err
	}
	if err := unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, room); errors.Is(err, unix.ENOSPC) {
		_ = file.Close()
		return nil, os.NewSyscallError("fallocate", err)
	}
	return &replyFile{File: file, job: job}, nil
}

func (f *replyFile) reader() io.Reader { return io.NewSectionReader(f, 0, 1<<62) }

// poll checks the reply of a running driver. It returns the latest progress message if that is new, at most once in each interval.
func (f *replyFile) poll(p *parser, interval time.Duration) (message string, progressed bool, err error) {
	info, err := f.Stat()
	if err != nil {
		return "", false, err
	}
	unchanged := info.Size() == f.size && info.ModTime().Equal(f.modified)
	if unchanged || time.Since(f.reported) < interval && info.Size()-f.size < burst {
		return "", false, nil
	}
	messages := 0
	p.onProgress = func(text string) {
		message = text
		messages++
	}
	if _, err := p.parse(io.LimitReader(f.reader(), f.wholeLines(info.Size()))); err != nil {
		return "", false, err
	}
	truncated := info.Size() <= f.size
	progressed = messages > 0 && (messages != f.messages || truncated)
	f.size = info.Size()
	f.modified = info.ModTime()
	f.messages = messages
	if progressed {
		f.reported = time.Now()
	}
	return message, progressed, nil
}

// wholeLines returns the size without a last line that the driver is still writing. A line that is too long counts as whole.
func (f *replyFile) wholeLines(size int64) int64 {
	tail := make([]byte, min(size, maxLine+1))
	from := size - int64(len(tail))
	_, _ = f.ReadAt(tail, from)
	end := bytes.LastIndexByte(tail, '\n') + 1
	if end == 0 && len(tail) > maxLine {
		return size
	}
	return from + int64(end)
}
