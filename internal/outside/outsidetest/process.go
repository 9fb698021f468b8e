package outsidetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/pprof"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"github.com/quorate/quorate/internal/outside"
)

var (
	// ErrInjected is the error of a call that a fault has struck.
	ErrInjected = fmt.Errorf("injected fault: %w", syscall.EIO)
	// ErrCrashed ends the context of a process that has crashed, and is the error of its later calls.
	ErrCrashed = errors.New("the process has crashed")
	// ErrReal is a Model's request to make the real call, such as a write to the test's own directory.
	ErrReal = errors.New("make the real call")
)

// Model answers the calls of a process. The result must be nil, or have the type that the real call returns.
// Several goroutines may call a Model at once.
type Model func(ctx context.Context, call outside.Call) (result any, err error)

// Process is one life of a simulated process. After a crash, the scenario starts another with the same name.
type Process struct {
	run   *Run
	name  string
	model Model
	ctx   context.Context
	kill  context.CancelCauseFunc
}

// member ties goroutines to a process. Each call of Process.Go has its own.
type member struct {
	process *Process
	// goroutine identifies the goroutine that Process.Go has started.
	goroutine string
}

// members are keyed by profiler labels, which are the only value that a goroutine inherits. So code needs no extra
// argument to reach its model, and parallel tests do not meet.
var members sync.Map

// profilerLabels returns the calling goroutine's labels. The runtime promises to keep it: see go.dev/issue/67401.
//
//go:linkname profilerLabels runtime/pprof.runtime_getProfLabel
func profilerLabels() unsafe.Pointer

func init() {
	outside.Install(func() outside.Interceptor {
		if m := currentMember(); m.process != nil {
			return m.process
		}
		return nil
	})
}

func currentMember() member {
	found, _ := members.Load(profilerLabels())
	m, _ := found.(member)
	return m
}

// goroutineID returns the calling goroutine's number, from the first line of its stack trace.
func goroutineID() string {
	var header [64]byte
	var id string
	_, _ = fmt.Sscanf(string(header[:runtime.Stack(header[:], false)]), "goroutine %s", &id)
	return id
}

// Start returns a new process.
func (r *Run) Start(name string, model Model) *Process {
	p := &Process{run: r, name: name, model: model}
	p.ctx, p.kill = context.WithCancelCause(context.Background())

	r.mu.Lock()
	defer r.mu.Unlock()
	r.processes = append(r.processes, p)
	return p
}

// Go runs f in a new goroutine of the process, and closes the channel when that has ended. ctx ends with the process.
//
// After a crash, this goroutine exits at its next call, so only its deferred functions run. The goroutines that f has
// started get ErrCrashed instead, because others may wait for them. No call of a crashed process has any effect.
func (p *Process) Go(f func(ctx context.Context)) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("process", p.name)))
		members.Store(profilerLabels(), member{process: p, goroutine: goroutineID()})
		if !p.Crashed() {
			f(p.ctx)
		}
	}()
	return done
}

// Do is Go, and waits for f.
func (p *Process) Do(f func(ctx context.Context)) { <-p.Go(f) }

// Kill crashes the process now.
func (p *Process) Kill() { p.kill(ErrCrashed) }

// Crashed reports whether a fault or Kill has ended the process. What the process has returned since then is void.
func (p *Process) Crashed() bool { return p.ctx.Err() != nil }

func (p *Process) forget() {
	for labels, found := range members.Range {
		if m, _ := found.(member); m.process == p {
			members.Delete(labels)
		}
	}
}

// Intercept implements outside.Interceptor.
func (p *Process) Intercept(ctx context.Context, call outside.Call, perform func() (any, error)) (result any, err error) {
	answer := func() (any, error) {
		result, err := p.model(ctx, call)
		if errors.Is(err, ErrReal) {
			return perform()
		}
		return result, err
	}

	switch {
	case p.Crashed():
	case p.run.note(p.name, call):
		result, err = p.strike(ctx, answer)
	default:
		result, err = answer()
	}

	if !p.Crashed() {
		return result, err
	}
	if currentMember().goroutine == goroutineID() {
		runtime.Goexit()
	}
	return nil, ErrCrashed
}

// strike makes a call with the run's fault.
func (p *Process) strike(ctx context.Context, answer func() (any, error)) (any, error) {
	fault := p.run.fault
	switch fault.Effect {
	case Fail:
	case LoseAnswer:
		_, _ = answer()
	case Crash:
		_, _ = answer()
		p.Kill()
	case Delay:
		if err := p.wait(ctx, fault.Delay); err != nil {
			return nil, err
		}
		return answer()
	case AnswerLate:
		result, err := answer()
		if interrupted := p.wait(ctx, fault.Delay); interrupted != nil {
			return nil, interrupted
		}
		return result, err
	}
	return nil, cmp.Or(fault.Err, ErrInjected)
}

// wait returns nil after the delay or the end of the fault.
func (p *Process) wait(ctx context.Context, delay time.Duration) error {
	select {
	case <-time.After(delay):
		return nil
	case <-p.run.healed:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("interrupted: %w", context.Cause(ctx))
	case <-p.ctx.Done():
		return ErrCrashed
	}
}
