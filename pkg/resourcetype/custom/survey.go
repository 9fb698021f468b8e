package custom

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/driver"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	// surveyInterval is how long the result of describe and validate is reused while the driver and the parameters stay the same.
	surveyInterval = 30 * time.Second
	// failureInterval replaces it after a failure. Placement avoids this host until a repair has been seen.
	failureInterval = 4 * time.Second
	// surveyWait is how long Check waits for a first result. A driver that hangs must not delay the checks of other resources.
	surveyWait = 100 * time.Millisecond
	// surveyLimit is how many inspections of one driver run at the same time.
	surveyLimit = 4
	// killTimeout bounds the wait for leftover actions to exit.
	killTimeout = time.Second

	// checksCgroup holds the runs of drivers for resources that are not started on this host.
	checksCgroup = "driver-checks"

	reasonUnusable = "AgentUnusable"
)

// survey inspects drivers in the background, and caches the results.
type survey struct {
	// cgroup holds the inspections; it is empty if there is none.
	cgroup string

	mu      sync.Mutex
	entries map[string]*surveyEntry
	// slots has a semaphore for each driver. Inspections queue for it, so that every resource gets its turn.
	slots map[string]chan struct{}
}

type surveyEntry struct {
	err     error
	running bool
	checked time.Time
}

// UseCgroupRoot makes Check run drivers in a cgroup below root, and kills those that an earlier agent has left there.
func (t *Type) UseCgroupRoot(ctx context.Context, root string) {
	t.survey.cgroup = filepath.Join(root, checksCgroup)
	ctx, cancel := context.WithTimeout(ctx, surveyWait)
	defer cancel()
	_ = cgroup.At(t.survey.cgroup).Kill(ctx) // they have been signalled, and nothing depends on their exit
}

// inspection returns the call that describes the driver and validates the parameters. Its Path is set even with an error.
func inspection(dirs []string, spec *v1alpha1.Custom) (call driver.Call, err error) {
	call.Parameters, call.Secrets = map[string]string{}, map[string]string{}
	for _, p := range spec.Parameters {
		call.Parameters[p.Name] = p.Value
	}
	for _, p := range spec.SecretParameters {
		call.Secrets[p.Name] = ""
	}
	if call.Path, err = driver.Find(dirs, spec.Driver); err != nil {
		return call, err
	}
	return call, driver.CheckFile(call.Path)
}

// Check implements resourcetype.Checker: the driver must be installed on this host, and accept the parameters.
func (t *Type) Check(ctx context.Context, raw json.RawMessage) []resourcetype.Problem {
	if raw == nil {
		return nil
	}
	var spec v1alpha1.ResourceSpec
	if err := json.Unmarshal(raw, &spec); err != nil || spec.Custom == nil {
		return []resourcetype.Problem{{Reason: resourcetype.ReasonInvalidSpec, Message: "the spec has no valid field custom"}}
	}
	call, err := inspection(t.dirs, spec.Custom)
	if err == nil {
		err = t.survey.result(ctx, call)
	}
	if err == nil {
		return nil
	}
	reason := reasonUnusable
	if _, refused := errors.AsType[*driver.RefusedError](err); refused {
		reason = resourcetype.ReasonInvalidSpec
	} else if errors.Is(err, driver.ErrNotFound) {
		reason = resourcetype.ReasonToolMissing
	}
	return []resourcetype.Problem{{Reason: reason, Object: call.Path, Message: err.Error()}}
}

// result returns the error of the last inspection, and starts a new one if that is due.
func (s *survey) result(ctx context.Context, call driver.Call) error {
	info, err := os.Stat(call.Path)
	if err != nil {
		return err
	}
	key := fmt.Sprintf("%q %d %d %q %q", call.Path, info.ModTime().UnixNano(), info.Size(), call.Parameters, call.Secrets)
	entry, first := s.refresh(context.WithoutCancel(ctx), key, call)
	if first != nil {
		select {
		case <-first:
		case <-ctx.Done():
		case <-time.After(surveyWait):
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return entry.err
}

// refresh starts an inspection if one is due. If it is the entry's first and need not queue, the channel is closed when it ends.
func (s *survey) refresh(ctx context.Context, key string, call driver.Call) (entry *surveyEntry, first <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entries == nil {
		s.entries, s.slots = map[string]*surveyEntry{}, map[string]chan struct{}{}
	}
	if entry = s.entries[key]; entry == nil {
		maps.DeleteFunc(s.entries, func(_ string, e *surveyEntry) bool { return !e.running && time.Since(e.checked) > time.Hour })
		entry = &surveyEntry{}
		s.entries[key] = entry
	}
	interval := surveyInterval
	if entry.err != nil {
		interval = failureInterval
	}
	if entry.running || time.Since(entry.checked) < interval {
		return entry, nil
	}
	if s.slots[call.Path] == nil {
		s.slots[call.Path] = make(chan struct{}, surveyLimit)
	}
	slots, done := s.slots[call.Path], make(chan struct{})
	if entry.checked.IsZero() && len(slots) < surveyLimit {
		first = done
	}
	entry.running = true
	if s.cgroup != "" {
		call.Cgroup = cgroup.At(filepath.Join(s.cgroup, rand.Text()))
	}
	go func() {
		defer close(done)
		slots <- struct{}{}
		_, err := call.Inspect(ctx)
		<-slots
		s.mu.Lock()
		defer s.mu.Unlock()
		*entry = surveyEntry{err: err, checked: time.Now()}
	}()
	return entry, first
}
