package nfs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	poll = 5 * time.Millisecond
	// The server's log is the only sign that a reload has finished.
	reloadBegun, reloadDone, reloadFailed = "Received SIGHUP", "Reread exports complete", "Error while parsing"
)

var runFile = durable.JSON[run]{Format: 1, Volatile: true}

// run is what was decided when the server started, and the exports that it was last given.
type run struct {
	Owner    string     `json:"owner"`
	Address  netip.Addr `json:"address"`
	Version3 bool       `json:"version3,omitempty"`
	// Lease and Grace are in seconds.
	Lease int32 `json:"lease"`
	Grace int32 `json:"grace"`
	// Steered are the other addresses of the server. SteerError says why they may not work.
	Steered    []netip.Addr `json:"steered,omitempty"`
	SteerError string       `json:"steerError,omitempty"`
	// IDs are the export ids by share name.
	IDs map[string]uint16 `json:"ids,omitempty"`
	// Ganesha is the version that was started.
	Ganesha backend.Version `json:"ganesha,omitzero"`

	ptrace bool
}

func runPath(srv *backend.Server) string    { return filepath.Join(srv.RunDir, "nfs.json") }
func configPath(srv *backend.Server) string { return filepath.Join(srv.RunDir, "ganesha.conf") }

func blkidCache(srv *backend.Server) string { return filepath.Join(srv.RunDir, "blkid.tab") }

// configure writes what the server reads at a start or a reload. File handles contain the UUID of the file system, which the server
// looks up for each export. It gets a fresh cache for that, because a device may hold another file system by now.
func configure(srv *backend.Server, r *run, exports []export) error {
	return errors.Join(os.RemoveAll(blkidCache(srv)), durable.ReplaceVolatile(configPath(srv), configuration(srv.HeldStateDir, r, exports), 0o600))
}

func loadRun(srv *backend.Server) (*run, error) {
	r, err := runFile.Read(runPath(srv))
	return &r, err
}

// loaded records the exports that the server now has.
func (r *run) loaded(srv *backend.Server, exports []export) error {
	r.IDs = make(map[string]uint16, len(exports))
	for _, e := range exports {
		r.IDs[e.Name] = e.id
	}
	return runFile.Write(runPath(srv), *r)
}

// lacks names an export that the server was not given, because its id could not be saved.
func (r *run) lacks(exports []backend.Export) error {
	for _, e := range exports {
		if r.IDs[e.Name] == 0 {
			return fmt.Errorf("/%s is not exported yet, because the disk is full: free some space", e.Name)
		}
	}
	return nil
}

// Start implements backend.Backend.
func (*Backend) Start(ctx context.Context, srv *backend.Server) error {
	server, _, err := findServer()
	if err != nil {
		return err
	}
	version, err := ganesha.Version(ctx, server)
	if err != nil {
		return err
	}
	r, exports, err := plan(srv, version)
	if err != nil {
		return err
	}
	if r.Version3 = rpcbindAnswers(ctx) && portIsFree(ctx, r.Address, mountPort); r.Version3 {
		defer lockRpcbind(ctx, srv)()
	}
	err = errors.Join(prepareRecovery(srv.StateDir), configure(srv, r, exports), r.loaded(srv, exports))
	if err != nil {
		return err
	}
	// Clients detect a restart by the epoch. The default is the time in seconds, which two hosts may share.
	epoch := strconv.Itoa(1 + rand.IntN(math.MaxInt32-1))
	argv := []string{server, "-F", "-f", configPath(srv), "-L", "STDERR", "-N", "NIV_EVENT", "-p", filepath.Join(srv.RunDir, "ganesha.pid"), "-E", epoch}
	// The server stays off the system bus, where its name can have only one owner.
	env := []string{"DBUS_SYSTEM_BUS_ADDRESS=unix:path=/dev/null", "BLKID_FILE=" + blkidCache(srv)}
	offset := sizeOf(srv.LogPath)
	if _, err := srv.Spawn(argv, env); err != nil {
		return err
	}
	if err := awaitAnswer(ctx, r.Address); err != nil {
		return errors.Join(err, exitReason(readLog(srv.LogPath, offset)))
	}
	if r.ptrace {
		go hastenGrace(srv.Log, srv.PIDs[0], srv.LogPath, offset, time.Duration(r.Grace)*time.Second)
	}
	r.serveAddresses(srv)
	if r.Version3 {
		awaitRegistration(ctx, srv.LogPath, offset)
	}
	return r.loaded(srv, exports)
}

// Resume implements backend.Backend. The Apply that follows serves the other addresses.
func (*Backend) Resume(ctx context.Context, srv *backend.Server) error {
	if len(srv.PIDs) == 0 {
		return errors.New(program + " was not started")
	}
	r, err := loadRun(srv)
	if err != nil {
		return err
	}
	return awaitAnswer(ctx, r.Address)
}

func awaitAnswer(ctx context.Context, address netip.Addr) error {
	for {
		err := answers(ctx, address)
		if err == nil {
			return nil
		}
		if tick.Sleep(ctx, poll) != nil {
			return fmt.Errorf("the server does not answer: %w", err)
		}
	}
}

// plan decides how the server runs, and saves what the next owner needs to know of it.
func plan(srv *backend.Server, version backend.Version) (*run, []export, error) {
	disk, err := loadPersistent(srv.StateDir)
	if err != nil {
		return nil, nil, err
	}
	wanted := timingOf(srv.Shares, !disk.PtraceOptIn)
	r := &run{Owner: disk.Owner, Address: disk.Address, Lease: wanted.lease, Ganesha: version, ptrace: wanted.ptrace && ptraceIsTested(version)}
	if !slices.Contains(srv.Addresses, r.Address) {
		r.Address = srv.Addresses[0]
	}
	r.Grace = max(wanted.grace, disk.Lease) // clients still count on the lease of the previous server
	disk.changed = disk.changed || disk.Address != r.Address || disk.Lease != r.Lease
	disk.Address, disk.Lease = r.Address, r.Lease
	exports, err := disk.exports(srv)
	return r, exports, err
}

func answers(ctx context.Context, address netip.Addr) error {
	c, err := dialNFS(ctx, address)
	if err != nil {
		return err
	}
	defer c.close()
	return c.lookUp("")
}

// reload gives the running server another set of exports.
func reload(ctx context.Context, srv *backend.Server, r *run, exports []export) error {
	if err := configure(srv, r, exports); err != nil {
		return err
	}
	log, err := os.Open(srv.LogPath)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	for done := false; !done; {
		offset, err := log.Seek(0, io.SeekEnd)
		if err != nil {
			return err
		}
		if err := unix.Kill(srv.PIDs[0], unix.SIGHUP); err != nil {
			return fmt.Errorf("signalling %s: %w", program, err)
		}
		if done, err = awaitReload(ctx, log, offset); err != nil {
			return err
		}
	}
	return r.loaded(srv, exports)
}

// awaitReload follows the log from offset until a reload has begun and ended. It returns false if the log was truncated meanwhile.
func awaitReload(ctx context.Context, log *os.File, offset int64) (bool, error) {
	var text []byte
	for {
		more, err := io.ReadAll(log)
		if err != nil {
			return false, err
		}
		text = append(text, more...)
		_, since, _ := bytes.Cut(text, []byte(reloadBegun))
		switch info, err := log.Stat(); {
		case bytes.Contains(since, []byte(reloadDone)):
			return true, nil
		case bytes.Contains(since, []byte(reloadFailed)):
			return false, fmt.Errorf("%s has refused its configuration: see %s", program, log.Name())
		case err != nil || info.Size() < offset+int64(len(text)):
			return false, err
		}
		if err := tick.Sleep(ctx, poll); err != nil {
			return false, fmt.Errorf("%s has not reloaded its exports: %w", program, err)
		}
	}
}
