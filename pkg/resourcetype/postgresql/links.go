package postgresql

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/kept"
)

// reasonLinkedData: a part of the database is behind a symbolic link that pg_basebackup would skip.
const reasonLinkedData = "LinkedData"

const (
	linkAdvice = "take the group offline, and replace each link with its target; use a tablespace for another disk"
	// databaseFile leaves out temporary tables, and the maps and caches that the server builds again.
	databaseFile = `(/(\d+(_init)?(\.\d+)?|PG_VERSION|pg_filenode\.map|pg_control))?`
)

// essentialPath matches the files and directories without which a copy is incomplete. pg_basebackup creates pg_wal and
// the directories of temporary state even if they are links.
var essentialPath = regexp.MustCompile(`^(` + strings.Join([]string{
	`PG_VERSION`,
	`global` + databaseFile,
	`(base|pg_tblspc/\d+/PG_\d+_\d+)(/\d+` + databaseFile + `)?`,
	`pg_tblspc(/\d+)?`,
	`(pg_xact|pg_commit_ts|pg_twophase|pg_multixact(/members|/offsets)?)(/[0-9A-F]+)?`,
	`pg_logical(/mappings|/snapshots|/replorigin_checkpoint)?`,
}, "|") + `)$`)

// dataLinks returns the full paths of the links that would make a base backup of this server incomplete.
func (s *server) dataLinks() ([]string, error) { return s.dataLinksBelow("", s.spec.DataDirectory) }

// dataLinksBelow searches dir, which the server knows by the relative path parent.
func (s *server) dataLinksBelow(parent, dir string) (links []string, err error) {
	if slices.ContainsFunc(s.covered, func(v volume) bool { return v.Path == kept.Resolve(dir) }) {
		dir = filepath.Join(dir, stagedName(restoredCopy))
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) { // it was dropped meanwhile
		return nil, nil
	}

	for _, entry := range entries {
		if entry.Type().IsRegular() {
			continue
		}
		name := filepath.Join(parent, entry.Name())
		switch {
		case !s.isEssential(name):
		case entry.IsDir() || parent == tablespaceDir:
			below, failure := s.dataLinksBelow(name, filepath.Join(dir, entry.Name()))
			links = append(links, below...)
			err = errors.Join(err, failure)
		default:
			links = append(links, filepath.Join(s.spec.DataDirectory, name))
		}
	}
	return links, err
}

func (s *server) isEssential(name string) bool {
	inTablespace, _ := filepath.Match(tablespaceDir+"/*/*", name)
	if inTablespace && !strings.HasPrefix(filepath.Base(name), fmt.Sprintf("PG_%d_", s.spec.Version)) {
		return false
	}

	firstSegment, _, _ := strings.Cut(name, ".")
	unlogged := exists(filepath.Join(s.spec.DataDirectory, firstSegment+"_init"))
	return essentialPath.MatchString(name) && !unlogged
}

// checkLinks returns an error unless the server is known to have no dataLinks.
func (s *server) checkLinks() error {
	links, err := s.dataLinks()
	if len(links) > 0 {
		return fmt.Errorf("pg_basebackup skips the data behind the symbolic links %s: %s", listSome(links), linkAdvice)
	}
	if err != nil {
		return fmt.Errorf("looking for symbolic links: %w", err)
	}
	return nil
}

// skippedFile matches a warning of pg_basebackup. It captures the directory of a tablespace, and the rest of the path.
var skippedFile = regexp.MustCompile(`skipping special file "(?:\./|(.*/PG_\d+_\d+/))(.*)"`)

// checkNothingSkipped reads the output of pg_basebackup, whose exit code does not show that it has left out data.
func checkNothingSkipped(output string) error {
	var skipped []string
	for _, match := range skippedFile.FindAllStringSubmatch(output, -1) {
		name := match[2]
		if match[1] != "" { // a tablespace is laid out like base
			name = "base/" + name
		}
		if essentialPath.MatchString(name) {
			skipped = append(skipped, match[1]+match[2])
		}
	}
	if len(skipped) == 0 {
		return nil
	}

	slices.Sort(skipped)
	names := listSome(slices.Compact(skipped))
	return fmt.Errorf("pg_basebackup has skipped the data behind the symbolic links %s: %s", names, linkAdvice)
}

// openServerFile follows links as the server does. The user postgres controls them, so root opens only a regular file
// of that user.
func openServerFile(path string, who account) (*os.File, error) {
	handle, err := os.OpenFile(path, unix.O_PATH, 0)
	if err != nil {
		return nil, err
	}
	defer handle.Close()

	info, err := handle.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || ownerOf(info) != who.uid {
		return nil, errors.New("it is not a regular file of the user postgres")
	}
	return os.Open(fmt.Sprintf("/proc/self/fd/%d", handle.Fd()))
}
