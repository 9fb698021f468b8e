package failover

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
)

const (
	// pause between the writes of one client. It keeps the clients from starving the agents of a small machine.
	pause = 250 * time.Millisecond
	// recordSize is the size of each record in a file that stays open. It is no multiple of a page, so records share pages.
	recordSize = 3000
)

// kind says what a client promises, and therefore what the test requires of it.
type kind int

const (
	// blocking clients, the kernel's hard NFS mounts, wait out a failover. They must never report an error.
	blocking kind = iota
	// retrying clients may report errors from the start of a disruption until their first success after it.
	retrying
	// unconfirmed is retrying for nfs-cp, which ignores the result of its COMMIT. A copy that overlaps a disruption is not acknowledged.
	unconfirmed
)

// staleHandle matches the errors of every client for a handle that the server no longer knows.
var staleHandle = regexp.MustCompile(`(?i)stale|bad file descriptor|BADHANDLE|FHEXPIRED`)

// writer is a client that writes numbered, checksummed records: each to a new file, or all to one file that it keeps open.
type writer struct {
	*fileserver.Loop
	kind kind
	// dir is the share's directory on the owner.
	dir       string
	keepsOpen bool
	// maxSize limits the files of a client that cannot write large ones.
	maxSize int
	// read reads a file through the client's protocol, without a cache. It is nil for the kernel's mounts.
	read func(ctx context.Context, name string) ([]byte, error)
	// outages are the periods in which the client may fail: from the start of each disruption to the next success.
	outages []period
}

type period struct{ from, to time.Time }

func overlaps(periods []period, a fileserver.Attempt) bool {
	return slices.ContainsFunc(periods, func(p period) bool { return a.Ended.After(p.from) && a.Began.Before(p.to) })
}

// record returns the nth record of a writer: random bytes, followed by their SHA-256.
func record(name string, n, size int) []byte {
	data := make([]byte, size-sha256.Size)
	rand.NewChaCha8(sha256.Sum256([]byte(fileName(name, n)))).Read(data)
	sum := sha256.Sum256(data)
	return append(data, sum[:]...)
}

func fileName(name string, n int) string { return fmt.Sprintf("%s-%d", name, n) }

// fileSize ranges from less than a page to more than one write request.
func (w *writer) fileSize(n int) int {
	switch {
	case w.maxSize > 0:
		return w.maxSize - n*7919%(w.maxSize-100)
	case n%64 == 63:
		return 1<<20 + 4321
	}
	return 100 + n*7919%20000
}

// acknowledged returns the numbers of the records that the server has promised to keep.
func (w *writer) acknowledged(disruptions []period) (numbers []int) {
	for _, a := range w.Attempts() {
		if a.Err == nil && (w.kind != unconfirmed || !overlaps(disruptions, a)) {
			numbers = append(numbers, a.N)
		}
	}
	return numbers
}

// lost returns the records that are missing or damaged below root. It reads the owner's disk, so no client's cache can hide a loss.
func (w *writer) lost(root string, numbers []int) (lost []string) {
	dir := filepath.Join(root, w.dir)
	var log []byte
	var err error
	if w.keepsOpen {
		log, err = os.ReadFile(filepath.Join(dir, w.Name))
	}
	for _, n := range numbers {
		got, size := log[min(n*recordSize, len(log)):min((n+1)*recordSize, len(log))], recordSize
		if !w.keepsOpen {
			got, err = os.ReadFile(filepath.Join(dir, fileName(w.Name, n)))
			size = w.fileSize(n)
		}
		switch {
		case err != nil:
			lost = append(lost, fmt.Sprintf("record %d: %v", n, err))
		case !bytes.Equal(got, record(w.Name, n, size)):
			lost = append(lost, fmt.Sprintf("record %d: wrong content (%d of %d bytes are there)", n, len(got), size))
		}
	}
	return lost
}

// checkErrors fails the test for a stale handle, and for any error that the client's kind does not permit.
func (w *writer) checkErrors(t *testing.T) {
	t.Helper()
	for _, a := range w.Attempts() {
		if a.Err != nil && (staleHandle.MatchString(a.Err.Error()) || w.kind == blocking || !overlaps(w.outages, a)) {
			t.Errorf("%s: %s", w.Name, a)
			return
		}
	}
}

// checkReadBack reads a record through the client's own protocol.
func (w *writer) checkReadBack(c *e2etest.Test, n int) {
	c.Helper()
	got, err := w.read(c.Ctx, fileName(w.Name, n))
	if err != nil || !bytes.Equal(got, record(w.Name, n, w.fileSize(n))) {
		c.Errorf("%s: reading record %d back: got %d bytes, want %d with the same checksum; error: %v", w.Name, n, len(got), w.fileSize(n), err)
	}
}
