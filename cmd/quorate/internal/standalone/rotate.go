package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/tick"
)

const rotationPoll = 2 * time.Second

var errHostDown = errors.New("the rotation needs every host")

var stepNotices = map[pki.Step]string{
	pki.StepTrust:  "1/4: The hosts learn the new CA, and create new keys. They begin within a minute.",
	pki.StepAccept: "2/4: The API accepts the new keys.",
	pki.StepSwitch: "3/4: The API restarts with the new CA, and the hosts use their new keys.",
	pki.StepRevoke: "4/4: The API restarts, and refuses the old credentials.",
	pki.StepRevert: "Returning to the old CA and keys.",
	pki.StepCancel: "Discarding the new CA and keys.",
}

// RotateCA begins or continues a rotation, or with cancel takes it back. It only advances the steps: the control plane
// and each host's FollowRotation take them.
func RotateCA(ctx context.Context, out io.Writer, cancel bool) error {
	if _, err := readMember(); err != nil {
		return err
	}
	begin := func(api *admin) error { return api.beginRotation(ctx, cancel) }
	if err := retry.RetryOnConflict(retry.DefaultRetry, func() error { return withAPI(begin) }); err != nil {
		return err
	}
	var shown pki.Step
	var finished bool
	advance := func(api *admin) error {
		r, err := objects.ReadRotation(ctx, api)
		if err != nil {
			return err
		}
		if r.Step != shown {
			shown = r.Step
			say(out, "%s", stepNotices[shown])
		}
		if finished = r.Finished; finished {
			return nil
		}
		return api.advanceRotation(ctx, r)
	}
	for !finished {
		err := withAPI(advance)
		if errors.Is(err, errHostDown) || tick.Sleep(ctx, rotationPoll) != nil {
			return errors.Join(err, context.Cause(ctx))
		}
	}
	if shown == pki.StepCancel {
		say(out, "The rotation is cancelled. The old credentials stay valid.")
	} else {
		say(out, "The CA is rotated. Replace the files of `quorate kubeconfig` and `quorate prometheus`.")
	}
	return nil
}

func (a *admin) beginRotation(ctx context.Context, cancel bool) error {
	r, err := objects.ReadRotation(ctx, a)
	switch {
	case err != nil:
		return fmt.Errorf("a rotation needs the API; see `quorate status`: %w", err)
	case cancel && !r.Active():
		return errors.New("no rotation is under way")
	case cancel:
		if !r.TurnBack() {
			return errors.New("the old credentials are being revoked already: repeat the command without --cancel")
		}
		return r.Write(ctx, a)
	case r.Active():
		return nil
	}
	if _, err := a.pendingHosts(ctx, nil); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	keys := &corev1.Secret{}
	if err := a.Get(ctx, objects.Key(objects.KeysSecret), keys); err != nil {
		return err
	}
	if r.Rotation, err = pki.NewRotation(pki.AuthorityIn(keys.Data)); err != nil {
		return err
	}
	// A host that joined now would miss steps.
	tokens := client.MatchingFields{"type": string(corev1.SecretTypeBootstrapToken)}
	if err := a.DeleteAllOf(ctx, &corev1.Secret{}, client.InNamespace(metav1.NamespaceSystem), tokens); err != nil {
		return err
	}
	return r.Write(ctx, a)
}

// advanceRotation begins the next step, or says what it waits for.
func (a *admin) advanceRotation(ctx context.Context, r *objects.Rotation) error {
	if !r.Served {
		return errors.New("the control plane has not taken the step: check its version, and `quorate logs`")
	}
	pending, err := a.pendingHosts(ctx, r.Taken)
	switch {
	case r.Step == pki.StepCancel: // every host uses its old key, and can drop the new CA at any time
	case err != nil:
		return fmt.Errorf("the rotation is unfinished: %w", err)
	case len(pending) > 0:
		return fmt.Errorf("waiting for %s: check the version and `journalctl -u quorate-save` there",
			strings.Join(pending, ", "))
	}
	r.Advance()
	return r.Write(ctx, a)
}

// pendingHosts returns the nodes that are not among done. It fails if one of them is down.
func (a *admin) pendingHosts(ctx context.Context, done []string) ([]string, error) {
	nodes := &v1alpha1.NodeList{}
	members, quorumErr := quorateMembers(ctx)
	if err := errors.Join(quorumErr, a.List(ctx, nodes)); err != nil {
		return nil, err
	}
	var pending []string
	for _, n := range nodes.Items {
		if slices.Contains(done, n.Name) {
			continue
		}
		if !slices.Contains(members, n.Name) {
			return nil, fmt.Errorf("%w, and %s is down: start it, or evict it with "+
				"`quorate kubectl delete nodes.quorate.io %[2]s`, and repeat the command", errHostDown, n.Name)
		}
		pending = append(pending, n.Name)
	}
	return pending, nil
}
