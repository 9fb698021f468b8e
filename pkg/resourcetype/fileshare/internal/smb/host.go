package smb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const nssWrapper = "libnss_wrapper.so"

func (samba) Check(_ context.Context, spec *v1alpha1.FileShare) []resourcetype.Problem {
	return append(missingParts(), missingForDomain(spec)...)
}

func missingParts() []resourcetype.Problem {
	var missing []resourcetype.Problem
	for _, part := range []struct{ name, path, debianPackage string }{
		{"smbd", findProgram("smbd"), "samba"},
		{"smbcontrol", findProgram("smbcontrol"), "samba-common-bin"},
		{"net", findProgram("net"), "samba-common-bin"},
		{"acl_xattr.so", findLibrary("samba/vfs/acl_xattr.so"), "samba-vfs-modules"},
		{nssWrapper, findLibrary(nssWrapper), "libnss-wrapper"},
	} {
		if part.path == "" {
			missing = append(missing, resourcetype.Problem{
				Reason: resourcetype.ReasonToolMissing, Object: part.name,
				Message: fmt.Sprintf("SMB shares need %s, which this host lacks: install the package %s", part.name, part.debianPackage),
			})
		}
	}
	return missing
}

// findProgram returns the path of one of Samba's programs, or "".
func findProgram(name string) string {
	for _, candidate := range []string{name, "/usr/sbin/" + name, "/usr/bin/" + name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	return ""
}

// findLibrary returns the path of a file below the system's library directories, or "".
func findLibrary(name string) string {
	for _, dir := range []string{"/usr/lib64", "/usr/lib/*-linux-*", "/usr/lib"} {
		if found, _ := filepath.Glob(filepath.Join(dir, name)); len(found) > 0 {
			return found[len(found)-1] // x86_64 sorts after i386
		}
	}
	return ""
}

// environment is that of smbd and its helpers.
func environment(srv *backend.Server) []string {
	return []string{
		"LD_PRELOAD=" + findLibrary(nssWrapper),
		"NSS_WRAPPER_PASSWD=" + filepath.Join(srv.RunDir, passwdFile),
		"NSS_WRAPPER_GROUP=" + filepath.Join(srv.RunDir, groupFile),
		// smbd resolves its host name for each connection, which must not wait for a DNS server.
		"NSS_WRAPPER_HOSTNAME=" + strings.ToLower(netbiosName(srv)),
		"NSS_WRAPPER_HOSTS=" + filepath.Join(srv.RunDir, ownNameFile),
		// Samba honours this variable under nss_wrapper. Without it, smbd would ask the host's winbindd about accounts.
		"SELFTEST_WINBINDD_SOCKET_DIR=" + filepath.Join(srv.RunDir, "winbindd"),
	}
}

// control sends a message to smbd, which passes it on to the process of each client.
func control(ctx context.Context, srv *backend.Server, message ...string) error {
	args := append([]string{"--configfile=" + filepath.Join(srv.RunDir, controlFile), "--", "smbd"}, message...)
	_, err := proc.Output(ctx, proc.Command{Path: findProgram("smbcontrol"), Args: args})
	return err
}

// noneRunning returns nil once smbd's main process has exited. Samba removes the pid file as its last step.
func noneRunning(srv *backend.Server) error {
	if _, err := os.Stat(filepath.Join(srv.RunDir, "smbd.pid")); err == nil {
		return errors.New("smbd is still running")
	}
	return nil
}
