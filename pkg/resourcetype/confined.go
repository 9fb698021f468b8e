package resourcetype

import "errors"

// confinedError marks an error of Online; see Confine.
type confinedError struct{ error }

func (e confinedError) Unwrap() error { return e.error }

// Confine marks an error of Online that another host would meet too, such as a wrong path on the group's disk. The resource is
// restarted and fails as usual, but its group does not fail over for it. The message stays the same, and nil stays nil.
func Confine(err error) error {
	if err == nil {
		return nil
	}
	return confinedError{err}
}

// IsConfined reports whether Confine has marked err.
func IsConfined(err error) bool { return errors.As(err, &confinedError{}) }
