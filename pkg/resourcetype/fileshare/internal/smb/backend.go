// Package smb runs Samba's smbd as the SMB server of one group.
//
// The group's disk holds what must move with the group: identity.json (the server's SID, account ids and password hashes) and the
// databases that clients and domain controllers change. Everything else is generated in the run directory at each start, so a
// power cut cannot corrupt it and a full disk cannot prevent a start. smbd runs in a mount namespace that has the group's accounts
// instead of the host's (see replaceSystemFiles), and a bind mount of each shared directory (see exportsDir).
package smb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	port = 445
	// pollInterval is how often a wait for the server checks again.
	pollInterval = 10 * time.Millisecond
	// gather is the longest that a share waits for the other shares of its group before the server starts.
	gather = 300 * time.Millisecond
	// stopTimeout is how long smbd may take to exit before its control group is killed.
	stopTimeout = 2 * time.Second
)

type samba struct{}

// New returns the backend for protocol SMB.
func New() backend.Backend { return samba{} }

func (samba) Traits() backend.Traits {
	return backend.Traits{
		Port: port, Key: smbconf.Key, CheckName: smbconf.CheckName, HostService: "smbd", Gather: gather,
		StateFiles: []string{identityFile, rangesFile, "share_info.tdb", "group_mapping.tdb"},
	}
}

// Inspect accepts all files: smbd accesses them as the user, so the kernel enforces their permissions.
func (samba) Inspect(context.Context, *backend.Server, *backend.Share, func(int)) error { return nil }

func (samba) Prepare(ctx context.Context, srv *backend.Server, share *backend.Share, inst *resourcetype.Instance) error {
	if field, err := smbconf.Check(&share.Spec); err != nil {
		return fmt.Errorf("spec.fileShare.%s: %w", field, err)
	}
	if missing := missingParts(); len(missing) > 0 {
		return errors.New(missing[0].Message)
	}
	if share.Created {
		// Without the sticky bit, users can replace each other's files, which is how office programs save.
		if err := inDirectory(share.Spec.Path, func(dir string) error { return unix.Chmod(dir, 0o777) }); err != nil {
			return fmt.Errorf("setting the mode of %s: %w", share.Spec.Path, err)
		}
	}
	users, usersErr := readUsers(ctx, srv, share, inst.Variables)
	if err := createIdentity(srv, smbconf.Options(&share.Spec).ServerSID); err != nil {
		return err
	}
	return withIdentity(ctx, srv, func(id *identity) error {
		if err := id.adopt(srv, smbconf.Options(&share.Spec)); err != nil {
			return err
		}
		if err := prepareAccounts(srv, id, &share.Spec, users, usersErr); err != nil {
			return err
		}
		if missing := append(missingForDomain(&share.Spec), missingForNetBIOS(&share.Spec)...); len(missing) > 0 {
			return errors.New(missing[0].Message)
		}
		if err := prepareDomain(ctx, srv, id, share, inst); err != nil {
			return err
		}
		return prepareLinks(srv, share)
	})
}

func (samba) Start(ctx context.Context, srv *backend.Server) error {
	version, err := software.Version(ctx, findProgram("smbd"))
	if err != nil {
		return err
	}
	run := &runState{Name: netbiosName(srv), Addresses: srv.Addresses, Member: wantedMember(srv), Samba: version}
	err = withIdentity(ctx, srv, func(id *identity) error {
		if err := createRunDir(srv, id); err != nil {
			return err
		}
		run.GroupSIDs = id.groupSIDs()
		if err := configure(srv, id, run); err != nil {
			return err
		}
		if err := mapUsersGroup(ctx, srv, id); err != nil {
			srv.Log.Error(err, "Failed to map the group of the SMB users; they cannot edit each other's new files")
		}
		return mapGroupSIDs(ctx, srv, id)
	})
	if err != nil {
		return err
	}
	if err := run.Member.start(ctx, srv); err != nil {
		return err
	}
	if err := startNetBIOS(srv, run); err != nil {
		return err
	}
	if err := spawnServer(srv, run); err != nil {
		return fmt.Errorf("starting smbd: %w", err)
	}
	return finishStart(ctx, srv, run)
}

func (samba) Resume(ctx context.Context, srv *backend.Server) error {
	if !slices.ContainsFunc(srv.PIDs, isSMBD) {
		return errors.New("smbd was not started")
	}
	run, err := loadRunState(srv)
	if err != nil {
		return err
	}
	return finishStart(ctx, srv, run)
}

// hidesWinbind reports whether smbd must not see winbindd until smbd answers. With an id mapping for a named domain, winbindd maps no
// id until it has asked a domain controller for that domain's SID, and smbd maps the guest's ids before it listens.
func (r *runState) hidesWinbind() bool { return r.Member != nil && r.Member.IDs.Backend != "" }

func isSMBD(pid int) bool {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	return strings.HasPrefix(string(name), "smbd")
}

func finishStart(ctx context.Context, srv *backend.Server, run *runState) error {
	if err := await(ctx, func() error { return probeAll(ctx, srv.Addresses) }); err != nil || !run.hidesWinbind() {
		return err
	}
	ns, err := openNamespace(srv)
	if err != nil {
		return err
	}
	defer ns.Close()
	return proc.InNamespace(ns.File, revealWinbind)
}

func spawnServer(srv *backend.Server, run *runState) error {
	ns, err := newNamespace(srv)
	if err != nil {
		return err
	}
	defer ns.Close()
	if err := ns.mountExports(srv); err != nil {
		return err
	}
	if run.hidesWinbind() {
		if err := proc.InNamespace(ns.File, hideWinbind); err != nil {
			return err
		}
	}
	argv := []string{findProgram("smbd"), "--foreground", "--no-process-group", "--configfile=" + configPath(srv)}
	return ns.spawn(srv, argv, run.Member.environment(srv.RunDir))
}

func (samba) Apply(ctx context.Context, srv *backend.Server, before []backend.Share) error {
	for _, addr := range srv.Addresses {
		if !slices.Contains(srv.Listening, addr) {
			return fmt.Errorf("smbd cannot listen on the new address %s: %w", addr, backend.ErrRestart)
		}
	}
	ns, err := openNamespace(srv)
	if err != nil {
		return err
	}
	defer ns.Close()
	if err := ns.mountExports(srv); err != nil {
		return err
	}
	changes := compare(before, srv.Shares)
	err = withIdentity(ctx, srv, func(id *identity) error {
		run, err := loadRunState(srv)
		if err != nil {
			return err
		}
		if err := errors.Join(restartFor(srv, run.Member), restartForNetBIOS(srv, run, before)); err != nil {
			return err
		}
		if err := remapGroupSIDs(ctx, srv, id, run); err != nil {
			return err
		}
		run.retire(changes.removed, srv.Shares, time.Now())
		return configure(srv, id, run)
	})
	if err != nil {
		return err
	}
	if err := reload(ctx, srv, changes); err != nil {
		return err
	}
	return ns.unmountOthers(ctx, srv.Shares)
}

func (samba) Stop(ctx context.Context, srv *backend.Server) error {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	if _, err := os.Stat(configPath(srv)); err != nil || len(srv.PIDs) == 0 {
		return nil // smbd has never started
	}
	if err := control(ctx, srv, "shutdown"); err != nil {
		return err
	}
	return await(ctx, func() error { return noneRunning(srv) })
}

func (samba) Probe(ctx context.Context, srv *backend.Server, share *backend.Share) error {
	addr, err := probeAddress(srv)
	if err != nil {
		return err
	}
	// A logon to a domain member needs winbindd, which blocks while it searches for a domain controller.
	if run, err := loadRunState(srv); share == nil || err == nil && run.Member != nil {
		return probeServer(ctx, addr)
	}
	if options := smbconf.Options(&share.Spec); options.GuestAccess != "" && options.UserLimit != nil {
		return probeShare(ctx, addr, "IPC$") // the probe would be admitted as a guest, and take the place of a client
	}
	return probeShare(ctx, addr, share.Spec.ShareName)
}

func (samba) Maintain(ctx context.Context, srv *backend.Server, share *backend.Share, _ *resourcetype.Instance) error {
	err := errors.Join(checkMounts(srv), maintainUsers(ctx, srv, share), maintainDomain(ctx, srv, &share.Spec))
	if errors.Is(err, backend.ErrOutdated) {
		return err // the update must not wait for NetBIOS
	}
	return errors.Join(err, checkNetBIOS(ctx, srv, share))
}

// maintainUsers applies changes of the users' Secret. smbd reads the account files at each logon, so it needs no reload.
func maintainUsers(ctx context.Context, srv *backend.Server, share *backend.Share) error {
	secret := secretOf(&share.Spec)
	if secret == "" {
		return nil
	}
	users, err := readUsers(ctx, srv, share, nil)
	if err != nil {
		return err
	}
	return withIdentity(ctx, srv, func(id *identity) error {
		run, err := loadRunState(srv)
		if err != nil {
			return err
		}
		if err := id.update(srv, func(next *identity) error { return next.setUsers(secret, users) }); err != nil {
			return err
		}
		return errors.Join(writeAccounts(srv, id, run), accountProblems(id, run, &share.Spec))
	})
}

// await repeats check until it succeeds or ctx ends.
func await(ctx context.Context, check func() error) error {
	for {
		err := check()
		if err == nil {
			return nil
		}
		if tick.Sleep(ctx, pollInterval) != nil {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}
