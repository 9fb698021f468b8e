package postgresql

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/manual"
)

// programsPrefix, followed by a major version, is a link in the work directory to that version's programs.
const programsPrefix = "programs-"

// versionIn returns the major version of a data directory, or 0.
func versionIn(dir string) int32 {
	raw, _ := readFileIn(dir, "PG_VERSION")
	text, complete := strings.CutSuffix(string(raw), "\n")
	version, err := strconv.ParseUint(text, 10, 8)
	if err != nil || !complete {
		return 0
	}
	return int32(version)
}

// useDataVersion keeps a managed database on its own version until an operator upgrades it, whatever the spec says.
func (s *server) useDataVersion() {
	version := versionIn(s.spec.DataDirectory)
	if version == s.spec.Version {
		return
	}
	if id, err := systemID(s.spec.DataDirectory); err == nil && exists(s.workPath(claimPrefix+id)) {
		s.useVersion(version)
	}
}

// useVersion selects the programs of a version. 0 changes nothing.
func (s *server) useVersion(version int32) {
	if version == 0 || version == s.spec.Version {
		return
	}
	s.wanted = s.wantedSpec()
	spec := *s.wanted
	if version != spec.Version {
		spec.Version = version
		spec.BinDirectory, _ = os.Readlink(s.programsLink(version))
		if s.state.Programs.Version == version {
			spec.BinDirectory = s.state.Programs.Directory
		}
	}
	s.spec = &spec
}

// wantedSpec returns the spec as the operator has written it.
func (s *server) wantedSpec() *v1alpha1.PostgreSQL {
	if s.wanted != nil {
		return s.wanted
	}
	return s.spec
}

func (s *server) programsLink(version int32) string {
	return s.workPath(fmt.Sprint(programsPrefix, version))
}

// rememberPrograms lets useVersion find the programs after a reboot, when the spec names those of another version.
func (s *server) rememberPrograms() error {
	link, dir := s.programsLink(s.state.Programs.Version), s.state.Programs.Directory
	if known, _ := os.Readlink(link); known == dir || dir == "" {
		return nil
	}
	return errors.Join(removeIfPresent(link), os.Symlink(dir, link), durable.SyncDir(s.workPath("")))
}

// reportVersion says why the server does not run the spec's version.
func (i *instance) reportVersion() {
	wanted, present := i.wantedSpec(), i.spec.Version
	if wanted.Version == present {
		return
	}
	next := manual.Commands("run kubectl quorate upgrade-database")
	if wanted.Version < present {
		next = manual.Commands("undo an upgrade with kubectl quorate upgrade-database --rollback")
	}
	if err := checkInstalled(wanted); err != nil {
		next = err.Error() + "; then " + next
	}
	i.note(reasonNotApplied, fmt.Sprintf("the database stays on version %d, although postgreSQL.version is %d: %s. "+
		"Or set version to %[1]d", present, wanted.Version, next))
}
