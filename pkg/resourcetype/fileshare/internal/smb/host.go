package smb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// An older Samba may not know "server smb encrypt", and would then serve a share without the encryption that it requires.
var software = &backend.Software{Name: "Samba", Flag: "--version", Oldest: backend.Version{Major: 4, Minor: 15}}

func (samba) Check(ctx context.Context, spec *v1alpha1.FileShare) []resourcetype.Problem {
	return slices.Concat(missingParts(), missingForDomain(spec), missingForNetBIOS(spec), software.Check(ctx, findProgram("smbd")))
}

// versionSettings returns the global settings that not all versions know.
func versionSettings(v backend.Version) []setting {
	if v == (backend.Version{}) || v.Before(4, 22) {
		return nil
	}
	// With a lease on a directory, a client would miss the changes that the agent, NFS clients and the host's programs make in it.
	return []setting{{"smb3 directory leases", "no"}}
}

func missingParts() []resourcetype.Problem {
	var missing []resourcetype.Problem
	for _, part := range []struct{ name, path, debianPackage string }{
		{"smbd", findProgram("smbd"), "samba"},
		{"smbcontrol", findProgram("smbcontrol"), "samba-common-bin"},
		{"net", findProgram("net"), "samba-common-bin"},
		{"acl_xattr.so", findLibrary("samba/vfs/acl_xattr.so"), "samba-vfs-modules"},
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
