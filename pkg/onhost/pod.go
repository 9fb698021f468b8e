package onhost

import (
	"context"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/tick"
)

const (
	// tieVariable tells the agent that its standard input ends with its pod.
	tieVariable = "QUORATE_POD"
	// alone and withAccount are its values: without and with the directory of a service account as the first descriptor after the standard ones.
	alone, withAccount = "alone", "service-account"
	accountDescriptor  = 3
	accountPath        = "/proc/self/fd/3"
)

func tieTo(account []*os.File) string {
	if len(account) == 0 {
		return alone
	}
	return withAccount
}

// Pod is the pod that has started this process on its host.
type Pod struct {
	// ServiceAccount is the directory with the pod's token and certificate authority; empty if it has none.
	ServiceAccount string
	tie            io.Reader
}

// Join finds the pod of this process; nil when it was not started by Keep. It is called once, before any process is started.
func Join() *Pod {
	value, tied := os.LookupEnv(tieVariable)
	if !tied {
		return nil
	}
	// What the agent starts is not tied.
	_ = os.Unsetenv(tieVariable)
	p := &Pod{tie: os.Stdin}
	if value == withAccount {
		unix.CloseOnExec(accountDescriptor)
		p.ServiceAccount = accountPath
	}
	return p
}

// Outlive returns a context that ends when the pod has been gone for patience. gone is called when the pod ends.
func (p *Pod) Outlive(ctx context.Context, patience time.Duration, gone func()) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, p.tie) // nothing is ever sent; it ends with the pod
		if ctx.Err() != nil {
			return
		}
		gone()
		_ = tick.Sleep(ctx, patience)
	}()
	return ctx
}

// Tell sends a report to the pod. It never waits, and does nothing if the pod has ended.
func (*Pod) Tell(r Report) {
	_ = unix.Send(unix.Stdin, []byte{byte(r)}, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
}
