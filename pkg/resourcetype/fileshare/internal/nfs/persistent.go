package nfs

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	persistentFile   = "server.json"
	persistentFormat = 1
)

// validOwner keeps a changed file from adding settings to the configuration.
var validOwner = regexp.MustCompile(`^[-\w]+$`)

// persistent is what makes the server the same one on every host. It is written only when it changes, so a server starts on a full disk.
type persistent struct {
	// Owner is the server's owner and scope. A client reclaims its locks only from a server with the same scope.
	Owner   string     `json:"owner"`
	Address netip.Addr `json:"address,omitzero"`
	// Lease is the lease time of the last server, in seconds.
	Lease int32 `json:"lease,omitempty"`
	// IDs are the export ids, which are part of file handles, by exportKey. Those of shares that are offline or deleted stay.
	IDs map[string]uint16 `json:"ids,omitempty"`
	// Last is the id that was assigned last.
	Last uint16 `json:"last,omitempty"`
	// PtraceOptIn is absent from the state of older agents, which always used ptrace. Their servers keep that default and its lease.
	PtraceOptIn bool `json:"ptraceOptIn,omitempty"`

	changed bool
}

func persistentPath(stateDir string) string { return filepath.Join(stateDir, persistentFile) }

func loadPersistent(stateDir string) (*persistent, error) {
	p := &persistent{IDs: map[string]uint16{}}
	raw, err := os.ReadFile(persistentPath(stateDir))
	if errors.Is(err, fs.ErrNotExist) {
		p.Owner, p.changed = "quorate-"+rand.Text(), true
		p.PtraceOptIn = true
		return p, nil
	}
	if err != nil {
		return nil, err
	}
	if err = fileformat.Unmarshal(raw, persistentFormat, p); errors.Is(err, fileformat.ErrNewer) {
		return nil, fmt.Errorf("%s: %w", persistentPath(stateDir), err)
	}
	if err != nil || !validOwner.MatchString(p.Owner) || p.IDs == nil {
		return nil, fmt.Errorf("%s is damaged: restore it from a backup, or delete it and remount all clients", persistentPath(stateDir))
	}
	return p, nil
}

// exportKey identifies a directory under a name. Ganesha cannot change the path of an export, so the path is part of it.
func exportKey(e backend.Export) string {
	sum := sha256.Sum256([]byte(e.Name + "\x00" + e.Path + "\x00" + e.Handle))
	return hex.EncodeToString(sum[:12])
}

// exports returns the exports of the server's shares. Their ids are on the disk before any client can see them, so on a full
// disk it leaves out the exports that have no id yet.
func (p *persistent) exports(srv *backend.Server) ([]export, error) {
	var exports []export
	for i := range srv.Shares {
		spec := &srv.Shares[i].Spec
		clients := accessOf(srv.StateDir, spec)
		for _, e := range srv.Shares[i].Exports {
			exports = append(exports, export{Export: e, id: p.IDs[exportKey(e)], spec: spec, clients: clients})
		}
	}
	known := slices.DeleteFunc(slices.Clone(exports), func(e export) bool { return e.id == 0 })
	if err := p.assign(exports); err != nil || !p.changed {
		return exports, err
	}
	raw, err := fileformat.Marshal(persistentFormat, p)
	if err == nil {
		err = durable.Replace(persistentPath(srv.StateDir), raw, 0o600)
	}
	if errors.Is(err, unix.ENOSPC) && len(known) > 0 {
		return known, nil
	}
	if err != nil {
		return nil, fmt.Errorf("saving the export ids: %w", err)
	}
	return exports, nil
}

// assign gives an id to each export that has none. Ids are used in turn, so that of a former export is reused as late as possible.
func (p *persistent) assign(exports []export) error {
	if len(exports) >= math.MaxUint16 {
		return fmt.Errorf("a server can have at most %d exports", math.MaxUint16-1)
	}
	inUse, holder := map[uint16]bool{0: true}, map[uint16]string{}
	for _, e := range exports {
		inUse[e.id] = true
	}
	for key, id := range p.IDs {
		holder[id] = key
	}
	for i := range exports {
		if e := &exports[i]; e.id == 0 {
			for p.Last++; inUse[p.Last]; {
				p.Last++
			}
			delete(p.IDs, holder[p.Last])
			e.id, inUse[p.Last], p.IDs[exportKey(e.Export)], p.changed = p.Last, true, p.Last, true
		}
	}
	return nil
}
