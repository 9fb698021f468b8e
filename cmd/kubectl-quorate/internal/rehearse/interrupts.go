package rehearse

import (
	"os"
	"time"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
)

// interrupt is the meaning of a signal for a running drill.
type interrupt int

const (
	firstInterrupt interrupt = iota
	duplicateInterrupt
	secondInterrupt
)

// interruptCounter tells a second interrupt from a duplicate of the first. timeout(1) signals both its child and its process group,
// which must not leave the group on a standby.
type interruptCounter struct {
	first os.Signal
	at    time.Time
}

func (c *interruptCounter) add(received os.Signal, now time.Time) interrupt {
	switch {
	case c.first == nil:
		c.first, c.at = received, now
		return firstInterrupt
	case received == c.first && now.Sub(c.at) < cli.InterruptGrace:
		return duplicateInterrupt
	default:
		return secondInterrupt
	}
}
