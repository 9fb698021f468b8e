package load

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestFreshness(t *testing.T) {
	const s, never = time.Second, time.Hour
	for name, tc := range map[string]struct {
		// age is what the API server says at first, next is when the holder renews, and wait is how long the check takes.
		age, next, wait time.Duration
		silent          bool
	}{
		"idle":                        {age: 3 * s, next: never},
		"failover":                    {age: 4 * s, next: 2 * s, wait: 2 * s},
		"just died":                   {age: 4 * s, next: never, wait: 3 * s, silent: true},
		"long dead":                   {age: time.Hour, next: never, wait: 3 * s, silent: true},
		"alive, writing server slow":  {age: time.Hour, next: s, wait: s},
		"alive, writing server ahead": {age: -time.Hour, next: s, wait: s},
		"dead, writing server ahead":  {age: -time.Hour, next: never, wait: 3 * s, silent: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				f := NewFreshness(func(context.Context, string) (LeaseReading, error) {
					return LeaseReading{Renewal: began.Add(time.Since(began).Truncate(tc.next)), Age: tc.age}, nil
				})
				f.Track(t.Context(), []*snapshot.Objects{{Name: "demo"}})
				got := f.Silence("demo")
				if got.Manager.IsZero() == tc.silent || got.Reporter.IsZero() == tc.silent || got.ReporterAlive == tc.silent || time.Since(began) != tc.wait {
					t.Errorf("%+v after %s, want silent=%t after %s", got, time.Since(began), tc.silent, tc.wait)
				}
			})
		})
	}
}

func TestFreshnessWithoutReporterLease(t *testing.T) {
	for name, tc := range map[string]struct {
		managerAge time.Duration
		forbidden  bool
		created    time.Duration // when the reporter creates its Lease
		silent     bool
	}{
		"hosts died right after formation": {managerAge: time.Minute, created: time.Hour, silent: true},
		"the reporter is about to start":   {managerAge: time.Minute, created: 2 * time.Second},
		"a live manager decides":           {created: time.Hour},
		"forbidden":                        {managerAge: time.Minute, created: time.Hour, forbidden: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				f := NewFreshness(func(_ context.Context, lease string) (LeaseReading, error) {
					switch {
					case lease == ManagerLease:
						return LeaseReading{Renewal: began, Age: tc.managerAge}, nil
					case time.Since(began) >= tc.created:
						return LeaseReading{Renewal: began.Add(tc.created)}, nil
					}
					return LeaseReading{forbidden: tc.forbidden}, nil
				})
				f.Track(t.Context(), []*snapshot.Objects{{Name: "demo"}})
				if got := f.Silence("demo"); got.Reporter.IsZero() == tc.silent {
					t.Errorf("%+v, want a silent reporter: %t", got, tc.silent)
				}
			})
		})
	}
}

func TestFreshnessWithHungServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := NewFreshness(func(ctx context.Context, _ string) (LeaseReading, error) {
			<-ctx.Done()
			return LeaseReading{}, ctx.Err()
		})
		f.Track(t.Context(), []*snapshot.Objects{{Name: "demo"}})
		if got := f.Silence("demo"); time.Since(got.API) != SilenceTimeout || got.ReporterAlive {
			t.Errorf("got %+v at %s", got, time.Now())
		}
	})
}

func TestLeaseAgeUsesOnlyTheServersClock(t *testing.T) {
	got, err := decodeLease(&http.Response{
		StatusCode: http.StatusOK, Header: http.Header{"Date": {"Mon, 01 Jan 2001 00:00:30 GMT"}},
		Body: io.NopCloser(strings.NewReader(`{"spec": {"renewTime": "2090-01-01T00:00:00.000000Z"},
			"metadata": {"managedFields": [{"time": "2001-01-01T00:00:21Z"}, {"time": "2000-01-01T00:00:00Z"}]}}`)),
	})
	if err != nil || got.Age != 9*time.Second {
		t.Errorf("got %+v, %v; want an age of 9s", got, err)
	}
	if got, err := decodeLease(&http.Response{StatusCode: http.StatusForbidden}); err != nil || !got.forbidden {
		t.Errorf("forbidden Lease: got %+v, %v", got, err)
	}
}

func TestWarningAboutUnrecordedDecisions(t *testing.T) {
	agent := &v1alpha1.AgentStatus{View: &v1alpha1.AgentView{Quorate: true, Members: []v1alpha1.AgentViewMember{{ID: 1}}}}
	o := &snapshot.Objects{Name: "demo", Nodes: []*v1alpha1.Node{{Status: v1alpha1.NodeStatus{ID: 1, Agent: agent}}}}
	if got := staleWarnings(o, overview.Silence{}); got != "" {
		t.Errorf("without a journal: %q", got)
	}
	agent.Journal = &v1alpha1.AgentJournal{Pending: true}
	if got := staleWarnings(o, overview.Silence{}); !strings.Contains(got, "qcl/demo: groups may have moved") {
		t.Errorf("from the API: %q", got)
	}
	if got := staleWarnings(o, overview.Silence{Host: "node-a"}); got != "" {
		t.Errorf("from a host, which knows its journal: %q", got)
	}
}
