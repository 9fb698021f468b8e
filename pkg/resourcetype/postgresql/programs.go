package postgresql

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/pgconf"
)

// programs is the last program directory that had the spec's version.
type programs struct {
	Version   int32  `json:"version"`
	Directory string `json:"directory"`
}

// programPath returns the path of one of PostgreSQL's programs. An absolute name is left as it is.
func (s *server) programPath(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	if p := s.state.Programs; p.Version == s.spec.Version && exists(p.Directory) {
		return filepath.Join(p.Directory, name)
	}
	return filepath.Join(pgconf.BinDir(s.spec), name)
}

// acceptPrograms takes over the spec's program directory if it has the right version.
func (s *server) acceptPrograms(ctx context.Context) error {
	wanted := programs{Version: s.spec.Version, Directory: pgconf.BinDir(s.spec)}
	if wanted == s.state.Programs {
		return nil
	}
	if err := checkInstalled(s.spec); err != nil {
		return err
	}
	if s.spec.BinDirectory != "" {
		ctx, cancel := context.WithTimeout(ctx, trialTimeout)
		defer cancel()
		output, err := s.runTool(ctx, filepath.Join(wanted.Directory, "postgres"), "--version")
		if err != nil {
			return fmt.Errorf("checking postgreSQL.binDirectory: %w", err)
		}
		if !strings.Contains(output, fmt.Sprintf("(PostgreSQL) %d", wanted.Version)) {
			output = strings.TrimSpace(output)
			return fmt.Errorf("%s has %.80q, not version %d: correct postgreSQL.binDirectory", wanted.Directory, output, wanted.Version)
		}
	}
	s.state.Programs = wanted
	return nil
}

// programsChanged reports whether the server runs from another directory than the accepted one. Older agents used only Debian's.
func (s *server) programsChanged() bool {
	started := cmp.Or(s.state.StartedFrom, pgconf.BinDir(&v1alpha1.PostgreSQL{Version: s.spec.Version}))
	return s.state.Programs.Directory != "" && s.state.Programs.Directory != started
}

// otherInstallations names the host's other program directories, for the end of a message. It knows the layouts of Debian, of the
// PostgreSQL project's RPMs and of RHEL.
func otherInstallations(root fs.FS, except string) string {
	var dirs []string
	for _, pattern := range []string{"usr/lib/postgresql/*/bin", "usr/pgsql-*/bin", "usr/bin"} {
		servers, _ := fs.Glob(root, pattern+"/postgres") // the patterns are valid
		for _, server := range servers {
			if dir := "/" + filepath.Dir(server); dir != except {
				dirs = append(dirs, dir)
			}
		}
	}
	if len(dirs) == 0 {
		return ""
	}
	return " (this host has PostgreSQL in " + strings.Join(dirs, ", ") + ")"
}
