package postgresql

import "time"

// periodic repeats work in the background, because it may wait for a lock or a disk while the standbys need attention.
type periodic struct {
	result    chan error
	err       error
	notBefore time.Time
}

// keep starts work unless it runs or has ended less than pause ago. It returns the error of the last complete run.
func (p *periodic) keep(pause time.Duration, work func() error) error {
	select {
	case p.err = <-p.result:
		p.result, p.notBefore = nil, time.Now().Add(pause)
	default:
	}
	if p.result == nil && !time.Now().Before(p.notBefore) {
		result := make(chan error, 1)
		p.result = result
		go func() { result <- work() }()
	}
	return p.err
}

// keepAfter is keep with a delay before the first run.
func (p *periodic) keepAfter(delay, pause time.Duration, work func() error) error {
	if p.notBefore.IsZero() {
		p.notBefore = time.Now().Add(delay)
	}
	return p.keep(pause, work)
}
