package monitor

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/lastoutput"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	// outputTimeout is the most that reading the output adds to a failover.
	outputTimeout = 500 * time.Millisecond
	// journalLag is how long journald gets to store the last lines of a process that has just exited.
	journalLag = 30 * time.Millisecond
	// A message quotes at most outputLines and outputBytes, and only as much as keeps it within messageBytes. status.message
	// holds 1024 bytes, and the machine adds some text of its own.
	outputLines  = 8
	outputBytes  = 500
	messageBytes = 900

	outputIntro = "; its output ends with: "
)

// outputError is a failure whose message quotes the resource's output.
type outputError struct {
	error
	message string
}

func (e *outputError) Error() string { return e.message }
func (e *outputError) Unwrap() error { return e.error }

// callWithOutput is call, and adds the resource's output to a failed start or adoption.
func (g *group) callWithOutput(
	ctx context.Context, t resourcetype.Type, a lifecycle.Action, inst *resourcetype.Instance, found handover, result *lifecycle.Result,
) error {
	starting := a.Op == lifecycle.OpOnline
	if starting && !inst.Resumed {
		g.markOutput(inst)
	}
	err := g.call(ctx, t, a, inst, found, result)
	switch {
	case starting:
		return g.withOutput(inst, err)
	case a.Op == lifecycle.OpAdopt:
		return g.unhealthyWithOutput(inst, err)
	}
	return err
}

// markOutput remembers where the output of a new attempt begins.
func (g *group) markOutput(inst *resourcetype.Instance) {
	mark := lastoutput.End(g.monitor.opts.Types.Output(inst))
	g.mu.Lock()
	defer g.mu.Unlock()
	if r := g.resources[inst.Resource.UID]; r != nil {
		r.attempt = mark
	}
}

// unhealthyWithOutput is withOutput for a resource that has been online. The output of a disk is only about its start.
func (g *group) unhealthyWithOutput(inst *resourcetype.Instance, failure error) error {
	if g.monitor.opts.Types.Kind(inst.Type) == resourcetype.KindDisk {
		return failure
	}
	return g.withOutput(inst, failure)
}

// withOutput adds the last lines of the current attempt's output to a failure, after the cause.
func (g *group) withOutput(inst *resourcetype.Instance, failure error) error {
	if failure == nil || !concernsWorkload(failure) {
		return failure
	}
	// Without a lease the group must stop now, and nothing may delay that.
	if denied := inst.MayStart(); denied != nil {
		return failure
	}
	attempt, shown := g.attemptOf(inst.Resource.UID)
	message := g.withCheckpointAdvice(inst.Resource.UID, failure.Error())
	// A promotable type quotes its log for the status of its standbys, and that can include earlier attempts.
	cause, _, _ := strings.Cut(message, outputIntro)
	excerpt := g.excerpt(inst, attempt, min(outputBytes, messageBytes-len(cause)-len(outputIntro)))
	if excerpt != "" && !strings.Contains(cause, excerpt) {
		message = cause + outputIntro + excerpt
	}
	// Times and process ids differ at each retry. They are no reason for an API write while the resource stays Failed.
	if shown != "" && withoutNumbers(shown) == withoutNumbers(message) {
		message = shown
	}
	return &outputError{error: failure, message: message}
}

// concernsWorkload reports whether the workload's output can explain a failure.
func concernsWorkload(failure error) bool {
	_, denied := errors.AsType[*deniedError](failure)
	return !denied && !lost(failure) && !unresponsive(failure) && lostNetwork(failure) == ""
}

// attemptOf returns where the output of the current attempt begins, and the resource's message if its state is Failed.
func (g *group) attemptOf(uid string) (attempt lastoutput.Mark, shown string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	r := g.resources[uid]
	if r == nil {
		return attempt, ""
	}
	if r.record.Machine.State == model.ResourceFailed {
		shown = r.record.Machine.FailMessage
	}
	return r.attempt, shown
}

// excerpt returns the last lines after the mark, in at most size bytes. It does not use the operation's context, because a start that
// has timed out needs its output most.
func (g *group) excerpt(inst *resourcetype.Instance, after lastoutput.Mark, size int) string {
	ctx, cancel := context.WithTimeout(g.monitor.ctx, outputTimeout)
	defer cancel()
	source := g.monitor.opts.Types.Output(inst)
	if source.Unit != "" || source.Identifier != "" {
		_ = tick.Sleep(ctx, journalLag) // Read reports an ended context
	}
	tail, err := lastoutput.Read(ctx, source, lastoutput.Query{After: after, Lines: outputLines, Bytes: 2 * outputBytes})
	if err != nil {
		inst.Log.V(1).Info("Failed to read a resource's output; reporting its failure without it", "reason", err.Error())
	}
	return lastoutput.Excerpt(tail.Text, size)
}

// number matches decimal and hexadecimal numbers, except single digits, which are often an exit status.
var number = regexp.MustCompile(`\d+\.\d+|[[:xdigit:]]+\d[[:xdigit:]]*|\d[[:xdigit:]]+`)

func withoutNumbers(message string) string { return number.ReplaceAllString(message, "0") }
