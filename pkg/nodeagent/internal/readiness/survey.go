package readiness

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	passwd "github.com/moby/sys/user"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/keyid"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// maxItems and maxItemLength are within the limits of the API.
	maxItems      = 1024
	maxItemLength = 300
	// maxListed is the size up to which a directory's files are published one by one.
	maxListed = 40
	maxFiles  = 2000
	maxUsers  = 200
	// Larger files are compared by their size.
	maxFileBytes = 256 << 20
)

// leftover matches the files that editors and package managers leave behind.
var leftover = regexp.MustCompile(`(~|\.(sw[op]|bak|orig|rpmnew|rpmsave|(dpkg|ucf)-\w+)|/\.git)$`)

// content is a file's hash, with what tells whether the file has changed.
type content struct {
	inode   uint64
	size    int64
	changed syscall.Timespec
	hash    string
}

// survey computes the fingerprints of one round.
type survey struct {
	key []byte
	// ignored are users' patterns. provided are the paths that follow a group, and so differ on a standby.
	ignored  []string
	provided map[string]bool
	// mounted are the provided paths at which a resource may mount a disk.
	mounted map[string]bool
	// follows has the group of each checkpoint.
	follows map[string]model.GroupKey
	users   []string

	previous, contents map[string]content
	items              prints
	listings           []prints
	// trees are the listings of directories, by item.
	trees    map[string]prints
	problems []v1alpha1.AgentProblem
}

func newSurvey(key []byte, resources []*v1alpha1.Resource, previous map[string]content) *survey {
	s := &survey{
		key: key, previous: previous, contents: map[string]content{}, items: prints{},
		provided: map[string]bool{}, mounted: map[string]bool{}, follows: map[string]model.GroupKey{}, trees: map[string]prints{},
	}
	for _, r := range resources {
		d := typespec.Describe(&r.Spec)
		for _, pattern := range checksOf(r).Ignore {
			if d.Type.RunsAsRoot && !strings.HasPrefix(pattern, "port ") {
				s.ignored = append(s.ignored, filepath.Clean(pattern))
			}
		}
		for _, claim := range d.Claims {
			switch claim.Use {
			case typespec.MountPoint:
				s.provideDisk(claim.Path)
			case typespec.Checkpoint:
				s.provideCheckpoint(claim.Path, snapshot.GroupKeyOf(r))
			case typespec.DataDirectory:
				s.provideDatabase(claim.Path)
			default:
			}
		}
		for _, p := range d.Parameters { // such as the directory of the OCF agent Filesystem
			if filepath.IsAbs(p.Value) && !strings.HasPrefix(p.Value, "/etc/") {
				s.provideDisk(p.Value)
			}
		}
	}
	return s
}

// spellings returns a path as it is written, and as the kernel names it. It does not touch the path itself.
func spellings(path string) []string {
	path = filepath.Clean(path)
	if parent, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		return []string{path, filepath.Join(parent, filepath.Base(path))}
	}
	return []string{path}
}

func (s *survey) provideCheckpoint(path string, group model.GroupKey) {
	for _, name := range spellings(path) {
		s.provided[name] = true
		s.follows[name] = group
	}
}

func (s *survey) provideDisk(path string) {
	for _, name := range spellings(path) {
		s.provided[name] = true
		s.mounted[name] = true
	}
}

// provideDatabase adds a replicated data directory, with the places behind the links that replication follows.
func (s *survey) provideDatabase(dir string) {
	links := []string{dir, filepath.Join(dir, "pg_wal")}
	tablespaces, _ := os.ReadDir(filepath.Join(dir, "pg_tblspc")) // this host may have no copy
	for _, entry := range tablespaces {
		links = append(links, filepath.Join(dir, "pg_tblspc", entry.Name()))
	}
	for _, link := range links {
		if target, err := filepath.EvalSymlinks(link); err == nil {
			s.provided[target] = true
		}
	}
}

func (s *survey) skips(item string) bool {
	return anyAbove(item, func(path string) bool { return s.provided[path] }) || ignoredBy(s.ignored, item)
}

// ignoredBy reports whether an entry of failoverChecks.ignore covers an item.
func ignoredBy(patterns []string, item string) bool {
	return len(patterns) > 0 && anyAbove(item, func(path string) bool {
		return slices.ContainsFunc(patterns, func(pattern string) bool {
			matched, _ := filepath.Match(pattern, path)
			return matched || pattern == path
		})
	})
}

// anyAbove reports whether an item, or a directory above it, meets a condition.
func anyAbove(item string, meets func(string) bool) bool {
	for ; item != "/" && item != "."; item = filepath.Dir(item) {
		if meets(item) {
			return true
		}
	}
	return false
}

// systemUsers returns an item for each of the first local users, which are those that packages have created.
func (s *survey) systemUsers() []string {
	if s.users != nil {
		return s.users
	}
	accounts, _ := passwd.ParsePasswdFile("/etc/passwd") // the wizard then says that it cannot compare the user
	for _, account := range accounts[:min(len(accounts), maxUsers)] {
		s.users = append(s.users, "user "+account.Name)
	}
	return s.users
}

func (s *survey) digest(text string) string {
	mac := hmac.New(sha256.New, s.key)
	mac.Write([]byte("quorate fingerprint\x00" + text))
	return hex.EncodeToString(mac.Sum(nil)[:5])
}

func (s *survey) add(item string) { s.record(item, func() (string, error) { return s.describe(item) }) }

func (s *survey) addUnit(item string, files []string) {
	s.record(item, func() (text string, err error) {
		for _, file := range files {
			hash, err := s.hash(file)
			if err != nil {
				return "", err
			}
			text += hash
		}
		return text, nil
	})
}

func (s *survey) record(item string, describe func() (string, error)) {
	if s.items[item] != "" || s.skips(item) {
		return
	}
	text, err := describe()
	if len(s.items) >= maxItems || !publishable(item) {
		err = fmt.Errorf("only %d printable names of up to %d bytes are compared", maxItems, maxItemLength)
	}
	if err != nil {
		message := "not compared with the other hosts: " + err.Error()
		s.problems = append(s.problems, v1alpha1.AgentProblem{Reason: problem.NotCompared, Object: item, Message: message})
		return
	}
	s.items[item] = s.digest(text)
}

// require reports the named files that do not exist. They would otherwise count as equal on all hosts.
func (s *survey) require(paths []string) {
	for _, path := range paths {
		if s.skips(path) {
			continue
		}
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			s.problems = append(s.problems, v1alpha1.AgentProblem{
				Reason: problem.NotCompared, Object: path,
				Message: "it is listed in failoverChecks.files, which takes no patterns, but does not exist on the owner",
			})
		}
	}
}

func publishable(item string) bool { return len(item) <= maxItemLength && printable.Line(item) == item }

// describe returns a text that is equal on hosts with the same item. It is empty for one that does not exist.
func (s *survey) describe(item string) (string, error) {
	switch kind, name, _ := strings.Cut(item, " "); kind {
	case "user":
		if u, err := user.Lookup(name); err == nil {
			return u.Uid + ":" + u.Gid, nil
		}
	case "group":
		if g, err := user.LookupGroup(name); err == nil {
			return g.Gid, nil
		}
	case "port":
	default:
		return s.describeTree(item)
	}
	return "", nil
}

func (s *survey) describeTree(root string) (string, error) {
	files, err := s.listTree(root)
	switch {
	case files == nil:
		return s.hash(root)
	case err != nil || len(files) == 0:
		return "", err
	}

	s.list(root, files)
	return fmt.Sprint(files), nil
}

// list publishes the files of an item one by one, so that a standby can name those that differ.
func (s *survey) list(item string, files prints) {
	if len(files) <= maxListed {
		s.listings = append(s.listings, files)
		s.trees[item] = files
	}
}

// listTree returns the digests of the files in a directory. It returns nil for anything but a directory.
func (s *survey) listTree(root string) (prints, error) {
	target := s.resolve(root)
	if info, _ := os.Stat(target); info == nil || !info.IsDir() {
		return nil, nil
	}
	files := prints{}
	visited := 0
	err := filepath.WalkDir(target, func(path string, entry fs.DirEntry, err error) error {
		name := root + strings.TrimPrefix(path, target)
		skipped := s.skips(name) || s.provided[path] || leftover.MatchString(name)
		switch visited++; {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case visited > maxFiles:
			return fmt.Errorf("it has more than %d entries", maxFiles)
		case skipped && entry.IsDir():
			return fs.SkipDir
		case skipped || entry.IsDir():
			return nil
		}
		hash, err := s.hash(path)
		if hash != "" {
			files[name] = s.digest(hash)
		}
		return err
	})
	return files, err
}

// resolve follows links. It returns "" for a missing target, and for one on a group's disk: a standby lacks that
// file, and an open file would keep the owner from unmounting the disk.
func (s *survey) resolve(path string) string {
	if link, err := os.Readlink(path); s.skips(path) || err == nil && filepath.IsAbs(link) && s.skips(link) {
		return ""
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil || s.skips(target) {
		return ""
	}
	return target
}

// hash returns the hash of a regular file, and "" for anything else. It reads only files that have changed.
func (s *survey) hash(path string) (string, error) {
	path = s.resolve(path)
	info, _ := os.Stat(path)
	if info == nil || !info.Mode().IsRegular() {
		return "", nil
	}
	stat, known := info.Sys().(*syscall.Stat_t)
	if !known || info.Size() > maxFileBytes {
		return strconv.FormatInt(info.Size(), 10), nil
	}
	before := cmp.Or(s.contents[path], s.previous[path])
	now := content{inode: stat.Ino, size: stat.Size, changed: stat.Ctim, hash: before.hash}
	if now != before {
		file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return "", err
		}
		defer file.Close()
		sum := sha256.New()
		if _, err := io.Copy(sum, io.LimitReader(file, info.Size())); err != nil {
			return "", err
		}
		now.hash = hex.EncodeToString(sum.Sum(nil))
	}
	s.contents[path] = now
	return now.hash, nil
}

func (s *survey) keyID() string { return fmt.Sprintf("%08x", keyid.Of(s.key)) }

// report has all items, and the files of as many directories as fit.
func (s *survey) report() *v1alpha1.AgentFingerprints {
	all := maps.Clone(s.items)
	for _, files := range s.listings {
		if len(all)+len(files) <= maxItems/2 {
			maps.Copy(all, files)
		}
	}
	report := &v1alpha1.AgentFingerprints{Key: s.keyID()}
	for _, item := range slices.Sorted(maps.Keys(all)) {
		if publishable(item) {
			report.Items = append(report.Items, all[item]+" "+item)
		}
	}
	return report
}
