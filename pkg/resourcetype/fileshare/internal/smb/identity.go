package smb

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	identityFile = "identity.json"
	// stateFormat is the format of identity.json, links.json and run.json.
	stateFormat = 1

	// firstID is the uid of guests and the gid of every account's primary group. The ids up to lastID are above those of the host's
	// users, and below those that Debian gives to user namespaces.
	firstID = smbconf.FirstID
	lastID  = smbconf.LastID
)

// identity is what makes a server the same on every host.
type identity struct {
	// SID is the prefix of the SIDs of local accounts, which file ACLs contain.
	SID string `json:"sid"`
	// IDs are the uids and gids by userKey, groupKey and secretKey. Files outlive accounts, so an id is never removed or reused.
	IDs map[string]uint32 `json:"ids,omitempty"`
	// Secrets are in the order of their first use.
	Secrets []storedSecret `json:"secrets,omitempty"`
	// Workgroups are the short names of the domains that the server has joined, by realm.
	Workgroups map[string]string `json:"workgroups,omitempty"`
	// DomainSIDs are the SIDs of the domain accounts that shares name, by DOMAIN\name in lower case.
	DomainSIDs map[string]string `json:"domainSIDs,omitempty"`
	// Adopted are the accounts whose ids a share has set. They apply even while that share is offline.
	Adopted []smbconf.Account `json:"adopted,omitempty"`
}

// storedSecret holds the users of a Secret as they were last read.
type storedSecret struct {
	Name string `json:"name"`
	// Hashes are the NT hashes of the passwords by user name.
	Hashes map[string]string `json:"hashes"`
}

func userKey(name string) string  { return "user/" + name }
func groupKey(name string) string { return "group/" + name }

// secretKey names the group of all users of a Secret.
func secretKey(name string) string { return "secret/" + name }

// createIdentity gives a new server its identity, with a random SID if sid is empty. The caller holds the server's lock.
func createIdentity(srv *backend.Server, sid string) error {
	path := filepath.Join(srv.StateDir, identityFile)
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return writeDurable(path, &identity{SID: cmp.Or(sid, newSID())})
}

// withIdentity calls use with the server's identity. It holds a lock on the state directory,
// because Maintain runs without the server's lock.
func withIdentity(ctx context.Context, srv *backend.Server, use func(*identity) error) error {
	unlock, err := durable.LockDir(ctx, srv.StateDir)
	if err != nil {
		return fmt.Errorf("opening the SMB server's state: %w", err)
	}
	defer unlock()

	id, path := &identity{}, filepath.Join(srv.StateDir, identityFile)
	switch err := readState(path, id); {
	case err != nil:
		return fmt.Errorf("%w; restore the file from a backup, because file owners and ACLs refer to the ids in it", err)
	case !id.wellFormed():
		return fmt.Errorf("%s has an invalid SID or account; restore the file from a backup", path)
	}
	return use(id)
}

var (
	sidText  = regexp.MustCompile(`^S-1(-[0-9]+)+$`)
	wordText = regexp.MustCompile(`^[-.\w]+$`)
)

// wellFormed reports whether the identity is safe to write into Samba's configuration. A tenant may have changed the file.
func (id *identity) wellFormed() bool {
	for _, sid := range id.DomainSIDs {
		if !sidText.MatchString(sid) {
			return false
		}
	}
	for _, secret := range id.Secrets {
		for user, hash := range secret.Hashes {
			if !wordText.MatchString(user) || !wordText.MatchString(hash) || id.IDs[userKey(user)] == 0 {
				return false
			}
		}
	}
	invalid := func(a smbconf.Account) bool { return a.Check() != nil }
	return sidText.MatchString(id.SID) && !slices.ContainsFunc(id.Adopted, invalid)
}

func newSID() string {
	var random [12]byte
	_, _ = rand.Read(random[:]) // it never fails
	order := binary.LittleEndian
	return fmt.Sprintf("S-1-5-21-%d-%d-%d", order.Uint32(random[0:]), order.Uint32(random[4:]), order.Uint32(random[8:]))
}

// update applies a change and saves it. After an error, id is as it was.
func (id *identity) update(srv *backend.Server, change func(*identity) error) error {
	next := &identity{SID: id.SID, IDs: map[string]uint32{}, Secrets: slices.Clone(id.Secrets), Adopted: slices.Clone(id.Adopted)}
	next.Workgroups, next.DomainSIDs = id.Workgroups, id.DomainSIDs // a change replaces these maps
	maps.Copy(next.IDs, id.IDs)
	if err := change(next); err != nil {
		return err
	}
	if err := writeDurable(filepath.Join(srv.StateDir, identityFile), next); err != nil {
		return err
	}
	*id = *next
	return nil
}

// allocate gives an id to each key that has none.
func (id *identity) allocate(keys ...string) error {
	last := uint32(firstID)
	for _, used := range id.IDs {
		last = max(last, used)
	}
	for _, key := range keys {
		if _, found := id.IDs[key]; found {
			continue
		}
		if last++; last > lastID {
			return fmt.Errorf("the SMB server has used all ids from %d to %d, and has none for %s", firstID, lastID, key)
		}
		id.IDs[key] = last
	}
	return nil
}

// setUsers replaces the users of a Secret.
func (id *identity) setUsers(secret string, passwords map[string]string) error {
	stored := storedSecret{Name: secret, Hashes: map[string]string{}}
	keys := []string{secretKey(secret)}
	for _, user := range slices.Sorted(maps.Keys(passwords)) {
		stored.Hashes[user] = ntHash(passwords[user])
		keys = append(keys, userKey(user))
	}
	if i := slices.IndexFunc(id.Secrets, func(s storedSecret) bool { return s.Name == secret }); i >= 0 {
		id.Secrets[i] = stored
	} else {
		id.Secrets = append(id.Secrets, stored)
	}
	return id.allocate(keys...)
}

func readState[T any](path string, v *T) error {
	raw, err := os.ReadFile(path)
	if err == nil {
		err = fileformat.Unmarshal(raw, stateFormat, v)
	}
	if err != nil {
		return fmt.Errorf("reading %s: %w", path, err)
	}
	return nil
}

// writeDurable replaces a file on the group's disk. It writes nothing if the content is the same, so that it succeeds on a full disk.
func writeDurable[T any](path string, v *T) error {
	raw, err := fileformat.Marshal(stateFormat, v)
	if err != nil {
		return fmt.Errorf("encoding %s: %w", path, err)
	}
	if hasContent(path, raw) {
		return nil
	}
	return durable.Replace(path, raw, 0o600)
}

func hasContent(path string, content []byte) bool {
	old, err := os.ReadFile(path)
	return err == nil && bytes.Equal(old, content)
}
