package postgresql

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	reasonVolumeMissing = "VolumeMissing"
	tablespaceDir       = "pg_tblspc"
	// movedMark, in the work directory, is an operator's statement that the data has been moved on purpose.
	movedMark = "moved"
)

// volume is a directory that holds a part of the copy, and may be on a file system of its own.
type volume struct {
	// Link is the symbolic link in the data directory that leads to Path: pg_wal or pg_tblspc/OID. It is empty for the
	// parent of the data directory.
	Link string `json:"link,omitempty"`
	Path string `json:"path"`
	// Identity tells the directory from others that appear at Path. Mount is the mount point at or above Path.
	Identity string `json:"identity,omitempty"`
	Mount    string `json:"mount,omitempty"`
}

// identityOf returns "" for a missing directory. It leaves out the device number, which can change at a reboot.
func identityOf(dir string) string {
	var stat unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, dir, 0, unix.STATX_INO|unix.STATX_BTIME, &stat) != nil {
		return ""
	}
	return fmt.Sprintf("%d-%d.%d", stat.Ino, stat.Btime.Sec, stat.Btime.Nsec)
}

func isMountPoint(path string) bool {
	mounted, _ := mountinfo.Mounted(path)
	return mounted
}

// namesIn returns nothing for a directory that cannot be read.
func namesIn(dir string) (names []string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}

// linkedVolumes returns the WAL directory and the tablespaces that are outside a data directory.
func linkedVolumes(dir string) []volume {
	links := []string{walDir}
	for _, oid := range namesIn(filepath.Join(dir, tablespaceDir)) {
		links = append(links, filepath.Join(tablespaceDir, oid))
	}
	var volumes []volume
	for _, link := range links {
		target, err := os.Readlink(filepath.Join(dir, link))
		if err != nil {
			continue
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(dir, filepath.Dir(link), target)
		}
		if target = kept.Resolve(target); !strings.HasPrefix(target, dir+"/") {
			volumes = append(volumes, volume{Link: link, Path: target, Identity: identityOf(target)})
		}
	}
	return volumes
}

func (s *server) volumes() []volume {
	parent := filepath.Dir(s.spec.DataDirectory)
	return append([]volume{{Path: parent, Identity: identityOf(parent)}}, linkedVolumes(s.spec.DataDirectory)...)
}

// findVolume returns the volume with this link, or the zero value.
func findVolume(volumes []volume, link string) volume {
	if at := slices.IndexFunc(volumes, func(v volume) bool { return v.Link == link }); at >= 0 {
		return volumes[at]
	}
	return volume{}
}

// openVolume opens the target of a link. The user postgres controls the links, so root follows them only to that
// user's own directories.
func openVolume(path string) (*os.Root, error) {
	who, err := serverAccount()
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	if info, err := root.Stat("."); err != nil || ownerOf(info) != who.uid {
		return nil, errors.Join(fmt.Errorf("%s does not belong to the user postgres", path), root.Close())
	}
	return root, nil
}

func checkVolume(path string) error {
	root, err := openVolume(path)
	if err != nil {
		return err
	}
	return root.Close()
}

// rootFor opens the directory or volume that has a file of a data directory, and returns the file's name in it.
func rootFor(dir, name string) (*os.Root, string, error) {
	link, rest, _ := strings.Cut(name, "/")
	mayBeLinked := link == walDir || link == tablespaceDir
	if link == tablespaceDir {
		oid, below, _ := strings.Cut(rest, "/")
		link, rest = filepath.Join(link, oid), below
	}
	if path := filepath.Join(dir, link); mayBeLinked && isLink(path) {
		root, err := openVolume(path)
		return root, filepath.Clean(rest), err
	}
	root, err := os.OpenRoot(dir)
	return root, name, err
}

func isLink(path string) bool {
	_, err := os.Readlink(path)
	return err == nil
}

// missingVolume returns an error if a part of the copy may be on a file system that is not in its place. A directory
// that is still the same one, but empty, is damaged rather than missing.
func (i *instance) missingVolume() error {
	if os.Remove(i.workPath(movedMark)) == nil {
		i.forgetVolumes()
	}
	recorded := i.ledger.read(i.server).Volumes
	for _, v := range i.expectedVolumes(recorded) {
		known := findVolume(recorded, v.Link)
		switch {
		case known.Path != v.Path:
		case !isMountPoint(known.Mount):
			return fmt.Errorf("%s, which held %s, is not mounted", known.Mount, v.Path)
		case identityOf(v.Path) != known.Identity && !i.hasData(v):
			return fmt.Errorf("%s is not the directory that held the data", v.Path)
		}
		if v.Link == "" {
			continue
		}
		if err := checkVolume(v.Path); err != nil {
			return fmt.Errorf("the directory of %s is unusable: %w", v.Link, err)
		}
	}
	return nil
}

// expectedVolumes takes the volumes of an empty data directory from the record.
func (s *server) expectedVolumes(recorded []volume) []volume {
	if len(namesIn(s.spec.DataDirectory)) == 0 {
		return recorded
	}
	return s.volumes()
}

func (s *server) hasData(v volume) bool {
	if v.Link == "" {
		return len(namesIn(s.spec.DataDirectory)) > 0
	}
	own, _ := s.contentsOf(v)
	return len(own) > 0
}

func (i *instance) forgetVolumes() {
	i.ledger.update(i.server, func(r *hostRecord) { r.Volumes = nil })
}

// awaitVolume touches nothing until the volume is back, or an operator has given it up.
func (i *instance) awaitVolume(ctx context.Context, missing error) (resourcetype.InstanceState, error) {
	state := resourcetype.InstanceState{Role: v1alpha1.RoleStopped, Again: standbyPoll}
	sum := sha256.Sum256(fmt.Append(nil, i.ledger.read(i.server).Volumes, i.volumes()))
	id := fmt.Sprintf("%x", sum[:8])
	if i.goal.Discard == id && !i.goal.Frozen {
		return state, i.discard(ctx)
	}
	i.notes.reload()
	state.Reason, state.DataID = reasonVolumeMissing, id
	state.Message = fmt.Sprintf(manual.Commands("%v: mount the volume. If it is lost, kubectl quorate reinitialize takes a new copy; ")+
		"if you have moved the data, create %s", missing, i.workPath(movedMark))
	return state, nil
}

// displaced reports whether the running server works in another directory than the one that is now at its path.
func (s *server) displaced() bool {
	used, err := os.Stat(fmt.Sprintf("/proc/%d/cwd", s.socketOwner()))
	if err != nil {
		return false
	}
	present, _ := os.Stat(s.spec.DataDirectory)
	return !os.SameFile(used, present) && s.running()
}

// watchVolumes records the volumes of a running server. It returns an error if one has been moved or mounted over.
// The server's next start would then find other data than it has written.
func (i *instance) watchVolumes() error {
	const replaced = "%s was moved, unmounted or mounted over while the server ran"
	if i.displaced() {
		return fmt.Errorf(replaced, i.spec.DataDirectory)
	}
	present := i.volumes()
	if slices.Equal(present, i.usedVolumes) {
		return nil
	}
	for _, v := range present {
		if used := findVolume(i.usedVolumes, v.Link); used.Path == v.Path && used.Identity != v.Identity {
			return fmt.Errorf(replaced, v.Path)
		}
	}
	i.usedVolumes = present
	i.recordVolumes(&i.ledger, present)
	return nil
}

func (s *server) recordVolumes(l *ledger, volumes []volume) {
	volumes = slices.Clone(volumes)
	for n, v := range volumes {
		volumes[n].Identity, volumes[n].Mount = identityOf(v.Path), kept.MountOf(v.Path)
	}
	l.update(s, func(r *hostRecord) { r.Volumes = volumes })
}

// checkVolumes stops a standby whose volumes have changed, because it confirms writes that its next start would
// lack. It returns an error if an unpromoted instance must wait. A primary keeps serving.
func (i *instance) checkVolumes(ctx context.Context) error {
	if !i.running() {
		return i.missingVolume()
	}
	changed := i.watchVolumes()
	switch {
	case changed == nil:
		return nil
	case i.state.Promoted:
		i.note(reasonVolumeMissing, changed.Error()+": undo that, or move the group")
		return nil
	case i.goal.Frozen:
		return changed
	}
	i.inst.Log.Error(changed, "Stopping a standby whose data is no longer in its place")
	if err := i.stop(ctx); err != nil {
		return errors.Join(changed, err)
	}
	i.notes.reload()
	return i.missingVolume()
}
