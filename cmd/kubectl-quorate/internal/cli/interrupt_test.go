package cli

import (
	"context"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestInterrupts(t *testing.T) {
	for name, tc := range map[string]struct {
		changed bool
		signals []os.Signal
		// pause separates the signals.
		pause time.Duration
		// cleanup is how long the command goes on after its context has ended.
		cleanup time.Duration
		want    int
	}{
		"returns by itself":          {false, []os.Signal{os.Interrupt}, 0, 0, 5},
		"ignores Ctrl-C":             {false, []os.Signal{os.Interrupt}, 0, time.Minute, 130},
		"ignores SIGTERM":            {false, []os.Signal{syscall.SIGTERM}, 0, time.Minute, 143},
		"undoes its change":          {true, []os.Signal{syscall.SIGTERM}, 0, time.Minute, 5},
		"gets one signal twice":      {true, []os.Signal{syscall.SIGTERM, syscall.SIGTERM}, time.Millisecond, time.Minute, 5},
		"is interrupted in its undo": {true, []os.Signal{os.Interrupt, os.Interrupt}, time.Second, time.Minute, 130},
	} {
		synctest.Test(t, func(t *testing.T) {
			var record changeRecord
			record.requested.Store(tc.changed)
			signals := make(chan os.Signal, len(tc.signals))
			go func() {
				for _, s := range tc.signals {
					signals <- s
					time.Sleep(tc.pause)
				}
			}()
			got := record.supervise(signals, io.Discard, func(ctx context.Context) int {
				<-ctx.Done()
				time.Sleep(tc.cleanup)
				return 5
			})
			if got != tc.want {
				t.Errorf("%s: exit code %d, want %d", name, got, tc.want)
			}
			time.Sleep(tc.cleanup) // simulated time, in which an abandoned command ends
		})
	}
}

type noTransport struct{}

func (noTransport) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{Body: http.NoBody}, nil
}

func TestChangeRecord(t *testing.T) {
	const group = " /apis/quorate.io/v1alpha1/namespaces/a/resourcegroups/b"
	for line, want := range map[string]bool{
		"GET" + group: false, "PATCH" + group: true, "PATCH" + group + "?dryRun=All": false,
		"DELETE" + group + " {}": true, "DELETE" + group + ` {"dryRun":["All"]}`: false,
		"POST /apis/authorization.k8s.io/v1/selfsubjectaccessreviews": false,
	} {
		parts := append(strings.Fields(line), "")
		request, err := http.NewRequestWithContext(t.Context(), parts[0], parts[1], strings.NewReader(parts[2]))
		if err != nil {
			t.Fatal(err)
		}
		var record changeRecord
		response, err := record.wrap(noTransport{}).RoundTrip(request)
		if err != nil || response.Body.Close() != nil || record.requested.Load() != want {
			t.Errorf("%s: error %v; want a change: %v", line, err, want)
		}
	}
}
