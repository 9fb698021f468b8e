package smb

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf16"

	"golang.org/x/crypto/md4" //nolint:staticcheck // NTLM defines the password hash as MD4

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// secretOf returns the name of the Secret with a share's users, or "".
func secretOf(spec *v1alpha1.FileShare) string {
	if ref := smbconf.Options(spec).UsersSecretRef; ref != nil {
		return ref.Name
	}
	return ""
}

// readUsers returns the passwords of a share's users. It takes them from variables, which only a start has, or else from the Secret.
// Users that it returns with an error may be outdated.
func readUsers(ctx context.Context, srv *backend.Server, share *backend.Share, variables map[string]string) (map[string]string, error) {
	secret := secretOf(&share.Spec)
	if secret == "" {
		return nil, nil
	}
	var err error
	data := map[string][]byte{}
	for key, value := range variables {
		if user, found := strings.CutPrefix(key, smbconf.UserVariable); found {
			data[user] = []byte(value)
		}
	}
	switch {
	case variables[smbconf.UsersErrorVariable] != "":
		err = errors.New(variables[smbconf.UsersErrorVariable])
	case len(data) > 0:
	case srv.Secret != nil:
		data, err = srv.Secret(ctx, share.Resource.Namespace, secret)
	default:
		err = errors.New("it has no users")
	}
	users, parseErr := smbconf.ParseUsers(data)
	if err = cmp.Or(parseErr, err); err != nil {
		return users, fmt.Errorf("the SMB users in the Secret %s/%s are unusable: %w", share.Resource.Namespace, secret, err)
	}
	return users, nil
}

// prepareAccounts stores a share's users and groups. If the Secret is unusable or the disk is full, the share serves the accounts
// that the disk already holds, and Maintain reports the error.
func prepareAccounts(srv *backend.Server, id *identity, spec *v1alpha1.FileShare, users map[string]string, usersErr error) error {
	secret := secretOf(spec)
	if secret == "" {
		return nil
	}
	keys := []string{secretKey(secret)}
	for _, group := range spec.SMB.Groups {
		keys = append(keys, groupKey(strings.ToLower(group.Name)))
	}
	if usersErr != nil && id.IDs[secretKey(secret)] == 0 {
		if len(users) == 0 {
			return usersErr
		}
		usersErr = nil // the disk has nothing newer
	}
	err := id.update(srv, func(next *identity) error {
		if usersErr == nil {
			if err := next.setUsers(secret, users); err != nil {
				return err
			}
		}
		return next.allocate(keys...)
	})
	if slices.ContainsFunc(keys, func(key string) bool { return id.IDs[key] == 0 }) {
		return err
	}
	if err = errors.Join(usersErr, err); err != nil {
		srv.Log.Error(err, "Failed to update the SMB accounts; the share uses those on its disk")
	}
	return nil
}

func ntHash(password string) string {
	hash := md4.New()
	hash.Write(encodeUTF16(password))
	return fmt.Sprintf("%X", hash.Sum(nil))
}

func encodeUTF16(text string) []byte {
	var raw []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		raw = binary.LittleEndian.AppendUint16(raw, unit)
	}
	return raw
}

// activeUsers returns the password hashes of the users of the Secrets in use, and the users of each Secret. An account has one
// password: a user whose password differs from that in an older Secret does not count as a user of the newer one.
func activeUsers(id *identity, run *runState) (hashes map[string]string, bySecret map[string][]string) {
	hashes, bySecret = map[string]string{}, map[string][]string{}
	for _, secret := range id.Secrets {
		if !slices.Contains(run.Secrets, secret.Name) {
			continue
		}
		for _, user := range slices.Sorted(maps.Keys(secret.Hashes)) {
			if hashes[user] == "" {
				hashes[user] = secret.Hashes[user]
			}
			if hashes[user] == secret.Hashes[user] {
				bySecret[secret.Name] = append(bySecret[secret.Name], user)
			}
		}
	}
	return hashes, bySecret
}

// writeAccounts generates the files from which smbd reads users, groups and passwords.
func writeAccounts(srv *backend.Server, id *identity, run *runState) error {
	var passwd, group, passwords strings.Builder
	addUser := func(name string, uid, gid uint32) {
		fmt.Fprintf(&passwd, "%s:x:%d:%d::/nonexistent:/usr/sbin/nologin\n", name, uid, gid)
	}
	addGroup := func(name string, gid uint32, members []string) {
		fmt.Fprintf(&group, "%s:x:%d:%s\n", name, gid, strings.Join(members, ","))
	}
	addUser("root", 0, 0)
	addUser("nobody", 65534, 65534)
	addUser(smbconf.GuestUser, firstID, firstID)
	addGroup("root", 0, nil)
	addGroup("nogroup", 65534, nil)

	adopted := map[string]uint32{}
	var adoptedUsers []string
	for _, a := range id.Adopted {
		adopted[accountKey(a)] = uint32(a.ID)
		members := run.Groups[a.Name]
		if !a.IsGroup {
			addUser(a.Name, uint32(a.ID), uint32(cmp.Or(a.GID, firstID)))
			members = []string{a.Name}
			adoptedUsers = append(adoptedUsers, a.Name)
		}
		addGroup(companionName(a), id.IDs[accountKey(a)], members)
	}
	addGroup(smbconf.UsersGroup, firstID, adoptedUsers)

	hashes, bySecret := activeUsers(id, run)
	for _, user := range slices.Sorted(maps.Keys(hashes)) {
		uid, isAdopted := adopted[userKey(user)]
		if !isAdopted {
			uid = id.IDs[userKey(user)]
			addUser(user, uid, firstID)
		}
		// The fields of smbpasswd(5): no LAN Manager hash; a user whose password never expires; the time of the last change.
		fmt.Fprintf(&passwords, "%s:%d:%s:%s:[UX         ]:LCT-00000001:\n", user, uid, strings.Repeat("X", 32), hashes[user])
	}
	for _, secret := range run.Secrets {
		gid := id.IDs[secretKey(secret)]
		addGroup(fmt.Sprintf("secret$%d", gid), gid, bySecret[secret]) // no group of a spec can have this name
	}
	for _, name := range slices.Sorted(maps.Keys(run.Groups)) {
		addGroup(name, cmp.Or(adopted[groupKey(name)], id.IDs[groupKey(name)]), run.Groups[name])
	}
	for _, a := range id.Adopted {
		if a.GID != 0 {
			addGroup(primaryName(a.GID), uint32(a.GID), nil)
		}
	}
	return errors.Join(
		writeWithMode(filepath.Join(srv.RunDir, groupFile), group.String(), 0o644),
		writeWithMode(filepath.Join(srv.RunDir, passwdFile), passwd.String(), 0o644),
		writeVolatile(filepath.Join(srv.RunDir, passwordsFile), passwords.String()),
	)
}

// mapUsersGroup gives the accounts' primary group the SID that Samba puts into the ACLs of their files. Without the mapping, those
// entries have no counterpart in the POSIX ACL, and grant nothing.
func mapUsersGroup(ctx context.Context, srv *backend.Server, id *identity) error {
	sid := id.SID + "-513"
	// The SID is the entry's key. Looking for it spares a failover the start of a program.
	if database, err := os.ReadFile(filepath.Join(srv.StateDir, "group_mapping.tdb")); err == nil && bytes.Contains(database, []byte(sid+"\x00")) {
		return nil
	}
	_, err := localNet(ctx, srv, "groupmap", "add", "sid="+sid, "unixgroup="+smbconf.UsersGroup, "ntgroup="+smbconf.UsersGroup, "type=domain")
	return err
}

// accountProblems reports users of a share who cannot use it.
func accountProblems(id *identity, run *runState, spec *v1alpha1.FileShare) error {
	secret := secretOf(spec)
	i := slices.IndexFunc(id.Secrets, func(s storedSecret) bool { return s.Name == secret })
	if i < 0 || !slices.Contains(run.Secrets, secret) {
		return nil
	}
	hashes, _ := activeUsers(id, run)
	for _, user := range slices.Sorted(maps.Keys(id.Secrets[i].Hashes)) {
		if hashes[user] != id.Secrets[i].Hashes[user] {
			return fmt.Errorf("the user %s has another password in the Secret %s than in an older Secret of the group, "+
				"so the newer password is not accepted: give the user one password", user, secret)
		}
	}
	named := slices.Clone(spec.SMB.Administrators)
	for _, entry := range spec.Clients {
		named = append(named, entry.Client)
	}
	for _, group := range spec.SMB.Groups {
		named = append(named, group.Members...)
	}
	for _, text := range named {
		if client, err := smbconf.ParseClient(text); err == nil && client.Kind == smbconf.User && hashes[client.Name] == "" {
			return fmt.Errorf("the share names the user %s, who is not in the Secret %s: add the user or remove the name", text, secret)
		}
	}
	return nil
}
