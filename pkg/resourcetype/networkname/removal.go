package networkname

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/dnsupdate"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// removalDir is the directory below the run directory with one file for each name that is still to be removed.
const removalDir = "names"

// removalFile is the format of those files.
var removalFile = durable.JSON[*record]{Format: 1, Volatile: true}

func compare(a, b resourcetype.Problem) int {
	return cmp.Or(cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Object, b.Object), cmp.Compare(a.Message, b.Message))
}

func (r *record) file() string {
	return r.Mark.UID + "-" + strconv.FormatInt(r.Mark.Start, 10) + ".json"
}

// removeLater writes down what is to be removed, so that the next agent does it if this one, or the guardian, does not come to it.
func (t *Type) removeLater(rec *record, runDir string, log logr.Logger) {
	var err error
	if runDir != "" {
		dir := filepath.Join(runDir, removalDir)
		if err = os.MkdirAll(dir, 0o700); err == nil {
			err = removalFile.Write(filepath.Join(dir, rec.file()), rec)
		}
	}
	if err != nil { // a stop must not depend on a disk that is full
		log.Error(err, "Failed to save a pending DNS removal; it will not survive an agent restart")
	}
	t.remove(rec)
}

// resume goes on with what an earlier agent, or the guardian, has left.
func (t *Type) resume() {
	dir := filepath.Join(t.opts.RunDir, removalDir)
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.opts.Log.Error(err, "Failed to list the pending DNS removals; their names may stay in DNS")
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if !strings.HasSuffix(e.Name(), ".json") {
			_ = os.RemoveAll(path) // half written, or the Kerberos tickets of an interrupted update
			continue
		}
		rec, err := readRemoval(path)
		if err != nil {
			t.opts.Log.Error(err, "Failed to read a pending DNS removal; its name may stay in DNS")
			if !errors.Is(err, fileformat.ErrNewer) {
				_ = os.Remove(path)
			}
			continue
		}
		t.remove(rec)
	}
}

func readRemoval(path string) (*record, error) {
	rec, err := removalFile.Read(path)
	if err != nil {
		return nil, err
	}
	if rec == nil || rec.Mark.UID == "" || rec.Zone == "" {
		return nil, fmt.Errorf("reading %s: it contains no DNS name", path)
	}
	return rec, nil
}

// remove does it in the background.
func (t *Type) remove(rec *record) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key := rec.file()
	if t.opts == nil || t.closed || t.removals[key] != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background()) // past the call that begins it: close ends it
	t.removals[key] = cancel
	opts := t.opts
	go func() {
		defer cancel()
		if !t.removing(ctx, opts, rec) {
			return
		}
		if err := os.Remove(filepath.Join(opts.RunDir, removalDir, key)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			opts.Log.Error(err, "Failed to delete the record of a completed DNS removal")
		}
		t.tell(key, resourcetype.Problem{})
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.removals, key)
	}()
}

// removing tries until it is done or given up; false means that the agent ends before.
func (t *Type) removing(ctx context.Context, opts *Options, rec *record) bool {
	began, wait := time.Now(), opts.Timing.Retry
	for pause := opts.Timing.Grace; ; pause, wait = wait, min(2*wait, opts.Timing.MaxRetry) {
		if tick.Sleep(ctx, pause) != nil {
			return false
		}
		removed, err := t.withdraw(ctx, rec)
		switch {
		case ctx.Err() != nil:
			return false
		case err == nil:
			if removed {
				opts.Log.Info("Removed the name from DNS", "name", rec.Name, "zone", rec.Zone, "server", rec.Server)
			}
			return true
		case time.Since(began) > opts.Timing.GiveUp:
			opts.Log.Error(err, "Gave up removing a name from DNS; remove its records manually", "name", rec.Name, "zone", rec.Zone, "server", rec.Server)
			return true
		}
		t.tell(rec.file(), resourcetype.Problem{
			Reason: resourcetype.ReasonNameNotRemoved, Object: rec.Mark.Resource,
			Message: fmt.Sprintf("%s.%s is offline but still in DNS: %v", rec.Name, rec.Zone, err),
		})
	}
}

// withdraw removes what bears the record's mark, and nothing else.
func (t *Type) withdraw(ctx context.Context, rec *record) (removed bool, err error) {
	client, err := t.client(ctx, rec)
	if err != nil {
		return false, err
	}
	entry, err := dnsupdate.Addresses(rec.Name, rec.Zone, rec.TTL, rec.Addresses)
	if err != nil {
		return false, err
	}
	if removed, err = client.Withdraw(ctx, entry, rec.Mark); err != nil {
		return false, err
	}
	for _, a := range rec.Addresses {
		err := pointer(ctx, client, rec, a, func(e *dnsupdate.Entry) error {
			_, err := client.Withdraw(ctx, e, rec.Mark)
			return err
		})
		if err != nil {
			return removed, err
		}
	}
	return removed, nil
}
