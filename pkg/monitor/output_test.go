package monitor

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// printingType writes to a log at each start.
type printingType struct {
	fakeType
	log    string
	starts *atomic.Int32
	output func(start int32) string
}

func (p printingType) Output(*resourcetype.Instance) resourcetype.OutputSource {
	return resourcetype.OutputSource{File: p.log}
}

func (p printingType) Online(ctx context.Context, inst *resourcetype.Instance) error {
	log, err := outlog.Open(p.log)
	if err != nil {
		return err
	}
	_, err = log.WriteString(p.output(p.starts.Add(1)))
	return errors.Join(err, log.Close(), p.fakeType.Online(ctx, inst))
}

// printing returns a group whose only resource prints something at each start, and the number of its starts.
func (b *bed) printing(output func(start int32) string) (GroupDesired, *atomic.Int32) {
	starts := &atomic.Int32{}
	b.types.Register("Printing", printingType{fakeType: fakeType{b.host}, log: filepath.Join(b.dir, "app.log"), starts: starts, output: output})
	d := desired(1, true)
	d.Resources = d.Resources[2:]
	d.Resources[0].Type, d.Resources[0].DependsOn = "Printing", nil
	return d, starts
}

func (b *bed) failureMessage() string {
	b.t.Helper()
	failed := func(r GroupReport) bool { return len(r.Resources) == 1 && r.Resources[0].State == model.ResourceFailed }
	return b.eventually("failed", failed).Resources[0].Message
}

func TestHealthFailureQuotesOutput(t *testing.T) {
	inFakeTime(t, func(t *testing.T, b *bed) {
		d, _ := b.printing(func(int32) string { return "listening\n\x1b[31mout of memory\n" })
		d.Resources[0].Timing.Restart.Policy = lifecycle.RestartNever
		b.apply(d)
		b.eventually("online", isOnline)
		b.host.set(func() { b.host.sick["app"] = errors.New("no answer") })
		if got := b.failureMessage(); !strings.HasSuffix(got, `no answer; its output ends with: listening; \u001b[31mout of memory`) {
			t.Errorf("the message is %q", got)
		}
	})
}

func TestStartFailureQuotesItsOwnAttempt(t *testing.T) {
	for name, tc := range map[string]struct{ cause, last, want string }{
		"output":     {cause: "exit status 1", last: "bad directive\n", want: "exit status 1; its output ends with: bad directive"},
		"no output":  {cause: "exit status 1", want: "exit status 1"},
		"quoted":     {cause: "failed: bad directive", last: "bad directive\n", want: "failed: bad directive"},
		"requoted":   {cause: "exited; its output ends with: old\nnew", last: "new\n", want: "exited; its output ends with: new"},
		"long cause": {cause: strings.Repeat("c", 950), last: "bad directive\n", want: strings.Repeat("c", 950)},
		"long line":  {cause: "exit status 1", last: strings.Repeat("x", 9000), want: "exit status 1; its output ends with: …" + strings.Repeat("x", 497)},
	} {
		t.Run(name, func(t *testing.T) {
			inFakeTime(t, func(t *testing.T, b *bed) {
				d, _ := b.printing(func(start int32) string {
					if start == 1 {
						return "an earlier attempt\n"
					}
					return tc.last
				})
				b.host.set(func() { b.host.fail["Online app"] = errors.New(tc.cause) })
				b.apply(d)
				if got := b.failureMessage(); got != tc.want {
					t.Errorf("the message is %q, want %q", got, tc.want)
				}
			})
		})
	}
}

// hangingType prints at its start, and never becomes ready.
type hangingType struct{ printingType }

func (h hangingType) Online(ctx context.Context, inst *resourcetype.Instance) error {
	if err := h.printingType.Online(ctx, inst); err != nil {
		return err
	}
	<-ctx.Done()
	return ctx.Err()
}

func TestStartTimeoutQuotesOutput(t *testing.T) {
	inFakeTime(t, func(t *testing.T, b *bed) {
		d, _ := b.printing(func(int32) string { return "waiting for the database\n" })
		printing, err := b.types.Get("Printing")
		if err != nil {
			t.Fatal(err)
		}
		b.types.Register("Hanging", hangingType{printing.(printingType)})
		d.Resources[0].Type, d.Resources[0].Timing.Restart.Policy = "Hanging", lifecycle.RestartNever
		b.apply(d)
		time.Sleep(time.Minute)
		if got := b.failureMessage(); !strings.HasSuffix(got, "; its output ends with: waiting for the database") {
			t.Errorf("the message is %q", got)
		}
	})
}

func TestRetriesKeepTheirMessage(t *testing.T) {
	inFakeTime(t, func(t *testing.T, b *bed) {
		var changed atomic.Bool
		d, starts := b.printing(func(start int32) string {
			if changed.Load() {
				return "another cause\n"
			}
			return fmt.Sprintf("12:00:%02d [%d] no route\n", start, 4000+start)
		})
		d.Resources[0].Timing.RetryPeriod = time.Hour
		b.host.set(func() {
			b.host.fail["Online app"] = resourcetype.Unmet(model.PreconditionImage, errors.New("no image"))
		})
		b.apply(d)
		first, before := b.failureMessage(), starts.Load()
		time.Sleep(time.Minute)
		if got := b.failureMessage(); got != first || !strings.HasSuffix(got, "no route") || starts.Load() < before+3 {
			t.Errorf("after %d retries the message has changed from %q to %q", starts.Load()-before, first, got)
		}
		changed.Store(true)
		time.Sleep(time.Minute)
		if got := b.failureMessage(); got != "no image; its output ends with: another cause" {
			t.Errorf("the message is %q", got)
		}
	})
}
