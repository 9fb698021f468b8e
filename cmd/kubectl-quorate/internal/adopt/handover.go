package adopt

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
)

// handOver stops the original, copies its files and creates the resource.
//
// The creation is the commit point. Before it, nothing uses the copy, so the original can simply start again. After it,
// the copy may have newer data, and two instances must not run. An interruption cannot leave a resource with a partial
// copy, because the copy is durable first.
func (j *job) handOver(ctx context.Context, mountPoint string, plan *operation.Plan) error {
	err := j.stopAndCopy(ctx, mountPoint)
	if err == nil {
		if err = plan.Apply(ctx, j.api); err != nil && !isRefusal(err) {
			return fmt.Errorf("%w\n%s stays stopped, because the resource may exist. If it does not, repeat the command.\n%s",
				err, j.ref, j.wayBack())
		}
	}
	if err == nil {
		return j.endAttempt(context.WithoutCancel(ctx), j.ref)
	}
	if failure := j.restore(ctx); failure != nil {
		return fmt.Errorf("%w\n%s has all its files, but starting it again failed: %w", err, j.ref, failure)
	}
	return fmt.Errorf("%w\n%s is back as it was; remove the cause and repeat the command", err, j.ref)
}

// isRefusal reports whether the API server has certainly not created the resource.
func isRefusal(err error) bool {
	var status apierrors.APIStatus
	refused := errors.As(err, &status) && status.Status().Code < http.StatusInternalServerError
	return refused && !apierrors.IsAlreadyExists(err) // a repeated request may have met its own resource
}

func (j *job) stopAndCopy(ctx context.Context, mountPoint string) error {
	if err := j.beginAttempt(ctx); err != nil {
		return err
	}

	// Without its label, a container that is started again after a failure is not stopped over and over.
	for _, key := range []string{j.label, labelRestart} {
		if j.Labels[key] == "" {
			continue
		}
		if err := j.host.setLabel(ctx, j.ref, key, ""); err != nil {
			return err
		}
	}
	j.say("Stopping %s, and copying its files to the disk.", j.ref)
	if err := j.host.stop(ctx, j.ref, j.signal, j.stopTimeout); err != nil {
		return err
	}
	if err := j.host.copyFiles(ctx, j.translation, mountPoint); err != nil {
		return fmt.Errorf("copying the container's files: %w", err)
	}
	now, err := j.host.inspect(ctx, j.ref)
	if err == nil && now.running {
		err = fmt.Errorf("%s was started during the copy: disable the unit or program that starts it", j.ref)
	}
	return err
}

// restore returns the original to the state in which the adoption found it.
func (j *job) restore(ctx context.Context) (err error) {
	cancelled := ctx.Err() != nil
	ctx = context.WithoutCancel(ctx)

	if j.running || j.interrupted {
		err = j.host.start(ctx, j.ref)
	}
	if policy := j.Labels[labelRestart]; policy != "" {
		err = errors.Join(err, j.host.setLabel(ctx, j.ref, labelRestart, policy))
	}

	// The end of the watcher is no fault of the container, so the next watcher adopts it.
	if cancelled && j.label != "" {
		err = errors.Join(err, j.host.setLabel(ctx, j.ref, j.label, j.Labels[j.label]))
	}
	if err != nil {
		return err
	}
	return j.endAttempt(ctx, j.ref)
}
