package adopt

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/fileformat"
)

const (
	// attemptSuffix completes the key of the label that holds an attempt. The key begins with the watched one, because
	// a foreign image could carry a fixed key.
	attemptSuffix = ".quorate-attempt"
	attemptFormat = 1
)

// attempt records an unfinished adoption by label. The adoption removes the watched label and stops the container, so
// without this record the next watcher would leave the container stopped.
type attempt struct {
	// Group and Restart are the values of the removed labels.
	Group   string `json:"group"`
	Restart string `json:"restart,omitempty"`
	// Root is the copy's path on the disk. It identifies the attempt's resource, also after a rename.
	Root string `json:"root"`
}

// beginAttempt replaces the records of earlier attempts. An adoption by hand only removes them, because the operator
// repeats that command.
func (j *job) beginAttempt(ctx context.Context) error {
	for key := range j.Labels {
		if strings.HasSuffix(key, attemptSuffix) && key != j.label+attemptSuffix {
			if err := j.host.setLabel(ctx, j.ref, key, ""); err != nil {
				return err
			}
		}
	}
	if j.label == "" {
		return nil
	}

	raw, err := fileformat.Marshal(attemptFormat, attempt{Group: j.Labels[j.label], Restart: j.Labels[labelRestart], Root: j.root()})
	if err != nil {
		return err
	}
	return j.host.setLabel(ctx, j.ref, j.label+attemptSuffix, strings.TrimSpace(string(raw)))
}

func (a *adopter) endAttempt(ctx context.Context, r ref) error {
	if a.label == "" {
		return nil
	}
	return a.host.setLabel(ctx, r, a.label+attemptSuffix, "")
}

// resume gives o the labels that an interrupted attempt has removed. It reports whether anything remains to be done.
func (a *adopter) resume(ctx context.Context, o *original) (pending bool, err error) {
	if a.label == "" {
		return true, nil
	}
	key := a.label + attemptSuffix
	if o.Labels[key] == "" {
		return o.running && o.Labels[a.label] != "", nil // another command may have had the lock since the scan
	}

	var last attempt
	if err := fileformat.Unmarshal([]byte(o.Labels[key]), attemptFormat, &last); err != nil {
		return false, fmt.Errorf("reading its label %s: %w; finish with `adopt container`", key, err)
	}
	objects, err := a.read(ctx)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(objects.Resources, last.hasCreated) {
		return false, a.endAttempt(ctx, o.ref)
	}

	o.Labels[a.label] = last.Group
	o.Labels[labelRestart] = last.Restart
	o.interrupted = true
	return true, nil
}

func (a attempt) hasCreated(r *v1alpha1.Resource) bool {
	isCopy := func(m v1alpha1.ContainerMount) bool { return m.SubPath == a.Root }
	return r.Spec.Container != nil && slices.ContainsFunc(r.Spec.Container.Mounts, isCopy)
}
