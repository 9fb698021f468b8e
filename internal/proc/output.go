package proc

import (
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// lateOutput is how long the children of a tool that has exited may go on writing to its output.
	lateOutput = 100 * time.Millisecond
	// BufferLimit is the most that a Buffer keeps of each end of an output, in bytes.
	BufferLimit = 1 << 20
)

// Buffer collects output in bounded memory. Of a long output it keeps the beginning and the end.
type Buffer struct {
	head, tail []byte
	cut        bool
}

func (b *Buffer) Write(p []byte) (int, error) {
	n := min(len(p), BufferLimit-len(b.head))
	b.head = append(b.head, p[:n]...)
	b.tail = append(b.tail, p[n:]...)
	if excess := len(b.tail) - BufferLimit; excess > 0 {
		b.tail = b.tail[excess:]
		b.cut = true
	}
	return len(p), nil
}

func (b *Buffer) String() string {
	if b.cut {
		return string(b.head) + "\n...\n" + string(b.tail)
	}
	return string(b.head) + string(b.tail)
}

// Summary returns the end of a tool's output as one short line, for an error message.
func Summary(output string) string {
	const limit = 400
	text := strings.Join(strings.Fields(output), " ")
	return strings.ToValidUTF8(text[max(0, len(text)-limit):], "?")
}

// pipeOutput replaces the writers that are not files with pipes. finish must be called after the process has exited, also if there
// is an error. exec.Cmd's own pipes do not serve: when its WaitDelay expires on a busy host, it discards output that it has not read.
func (c *Command) pipeOutput() (finish func(), err error) {
	var pipes []*pipe
	finish = func() {
		for _, p := range pipes {
			p.finish()
		}
	}
	if c.Piped != nil {
		p, err := newPipe(c.Piped)
		if err != nil {
			return finish, err
		}
		pipes = append(pipes, p)
		c.ExtraFiles = append(slices.Clip(c.ExtraFiles), p.w)
	}
	combined := c.Stdout == c.Stderr
	for _, stream := range []*io.Writer{&c.Stdout, &c.Stderr} {
		if _, isFile := (*stream).(*os.File); isFile || *stream == nil {
			continue
		}
		p, err := newPipe(*stream)
		if err != nil {
			return finish, err
		}
		pipes = append(pipes, p)
		*stream = p.w
		if combined {
			c.Stderr = p.w
		}
	}
	return finish, nil
}

// pipe copies what a process writes to w.
type pipe struct {
	r, w   *os.File
	copied chan struct{}
}

func newPipe(to io.Writer) (*pipe, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p := &pipe{r: r, w: w, copied: make(chan struct{})}
	go func() {
		defer close(p.copied)
		defer r.Close() // if the writer fails, the process must not block
		if _, err := io.Copy(to, r); errors.Is(err, os.ErrDeadlineExceeded) {
			p.drain(to)
		}
	}()
	return p, nil
}

// drain copies what the pipe holds now. One read returns all of it, and the pipe is non-blocking.
func (p *pipe) drain(to io.Writer) {
	raw, err := p.r.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		capacity, _ := unix.FcntlInt(fd, unix.F_GETPIPE_SZ, 0)
		rest := make([]byte, max(capacity, 0))
		if n, _ := unix.Read(int(fd), rest); n > 0 {
			_, _ = to.Write(rest[:n])
		}
	})
}

func (p *pipe) finish() {
	_ = p.w.Close()
	_ = p.r.SetReadDeadline(time.Now().Add(lateOutput))
	<-p.copied
}
