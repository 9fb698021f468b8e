package conformance

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/printable"
)

const (
	// maxOutput is how much one action may print. More would push everything else out of the resource's log.
	maxOutput = 4 << 20
	// keptOutput is how much of the output is shown with a fault.
	keptOutput = 400
)

// output takes what the driver and its children print, and keeps only the end.
type output struct {
	file, reader *os.File

	mu      sync.Mutex
	tail    []byte
	count   int
	onFlood context.CancelCauseFunc
}

func newOutput() (*output, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	o := &output{file: w, reader: r}
	go func() { _, _ = io.Copy(o, r) }()
	return o, nil
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.tail = append(o.tail, p[max(0, len(p)-keptOutput):]...)
	o.tail = o.tail[max(0, len(o.tail)-keptOutput):]
	if o.count += len(p); o.count > maxOutput && o.onFlood != nil {
		o.onFlood(fmt.Errorf("it printed more than %d MiB", maxOutput>>20))
	}
	return len(p), nil
}

// guard returns a context for one action, which ends if the action prints too much.
func (o *output) guard(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.count, o.onFlood = 0, cancel
	return ctx, func() { cancel(nil) }
}

// last returns the end of the output, as the end of an error message.
func (o *output) last() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	if text := strings.TrimSpace(string(o.tail)); text != "" {
		return "; its output ends with: " + printable.Line(text)
	}
	return ""
}

func (o *output) close() {
	_ = o.file.Close()
	_ = o.reader.Close()
}
