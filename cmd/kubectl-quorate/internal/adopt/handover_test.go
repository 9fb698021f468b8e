package adopt

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
)

// recorder is a host and an API server. It records the steps, and fails one of them.
type recorder struct {
	host
	client.Client
	steps     []string
	failing   string
	failure   error
	restarted bool
}

func (r *recorder) step(name string) error {
	if r.steps = append(r.steps, name); name == r.failing {
		return r.failure
	}
	return nil
}

func (r *recorder) setLabel(_ context.Context, _ ref, key, value string) error {
	if strings.HasSuffix(key, attemptSuffix) {
		return nil // TestOutsideCallsOfTheWatcher checks the record
	}
	return r.step(strings.TrimPrefix(key, "containerd.io/") + "=" + value)
}
func (r *recorder) stop(context.Context, ref, string, time.Duration) error { return r.step("stop") }
func (r *recorder) start(context.Context, ref) error                       { return r.step("start") }
func (r *recorder) copyFiles(context.Context, *translation, string) error  { return r.step("copy") }
func (r *recorder) inspect(context.Context, ref) (*original, error) {
	return &original{running: r.restarted}, nil
}

func (r *recorder) Create(_ context.Context, _ client.Object, dryRun ...client.CreateOption) error {
	if len(dryRun) > 0 {
		return nil
	}
	return r.step("create")
}

func TestOriginalRestartsOnlyWithoutAResource(t *testing.T) {
	const stopped, restored = "mine= restart.status= stop", " start restart.status=running"
	broken := errors.New("broken")
	refused := apierrors.NewForbidden(schema.GroupResource{}, "ledger", broken)
	for name, c := range map[string]struct {
		recorder
		want string
	}{
		"success":                   {recorder{}, stopped + " copy create"},
		"the stop fails":            {recorder{failing: "stop", failure: broken}, stopped + restored},
		"the copy fails":            {recorder{failing: "copy", failure: broken}, stopped + " copy" + restored},
		"started during the copy":   {recorder{restarted: true}, stopped + " copy" + restored},
		"the API server refuses":    {recorder{failing: "create", failure: refused}, stopped + " copy create" + restored},
		"the API server is silent":  {recorder{failing: "create", failure: context.DeadlineExceeded}, stopped + " copy create"},
		"the API server is failing": {recorder{failing: "create", failure: apierrors.NewInternalError(broken)}, stopped + " copy create"},
	} {
		o := ledger(t)
		o.Labels = map[string]string{"mine": "office", labelRestart: "running"}
		j := &job{
			adopter:     &adopter{host: &c.recorder, api: &c.recorder, out: io.Discard, label: "mine"},
			translation: &translation{original: o}, resource: &v1alpha1.Resource{},
		}
		err := j.handOver(t.Context(), "/disk", operation.Create(j.resource))
		if got := strings.Join(c.steps, " "); got != c.want || (err == nil) != (name == "success") {
			t.Errorf("%s: did %q with the result %v, want %q", name, got, err, c.want)
		}
	}
}
