package reservation

import (
	"errors"
	"fmt"
)

// errRepeated marks the conflict of a command that was sent more than once. An aborted attempt may have caused it.
var errRepeated = errors.New("an earlier attempt was interrupted")

// Refused reports whether a preempt's error proves that the disk has not begun it. After any other error, the disk may
// have removed the key and still be completing the victim's writes (O52). That includes ErrAttention, which also
// stands for an aborted command.
func Refused(err error) bool { return errors.Is(err, ErrConflict) && !errors.Is(err, errRepeated) }

// afterInterruption keeps Refused from trusting a conflict that followed an attempt with an unknown outcome.
func afterInterruption(interrupted bool, err error) error {
	if interrupted && errors.Is(err, ErrConflict) {
		return fmt.Errorf("%w; %w", err, errRepeated)
	}
	return err
}
