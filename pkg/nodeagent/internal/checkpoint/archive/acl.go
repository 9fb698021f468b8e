package archive

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// aclKinds names each of Entry.ACLs as an extended attribute, and as the PAX record that tar --acls reads.
var aclKinds = [2]struct{ attribute, record string }{
	{"system.posix_acl_access", "SCHILY.acl.access"},
	{"system.posix_acl_default", "SCHILY.acl.default"},
}

// The kernel's format, from linux/posix_acl_xattr.h: a version, and then a tag, rights and an id for each entry.
const (
	aclVersion, aclHeaderSize, aclEntrySize = 2, 4, 8

	tagOwner, tagUser, tagOwningGroup, tagGroup, tagMask, tagOther = 0x01, 0x02, 0x04, 0x08, 0x10, 0x20
)

var (
	tagNames    = map[uint16]string{tagOwner: "user", tagUser: "user", tagOwningGroup: "group", tagGroup: "group", tagMask: "mask", tagOther: "other"}
	rightsNames = []string{"---", "--x", "-w-", "-wx", "r--", "r-x", "rw-", "rwx"}
)

// ACL is a POSIX access control list; nil if a file has none.
type ACL []ACLEntry

// ACLEntry gives rights to a user, a group or a class. Name is used like the names of an Owner.
type ACLEntry struct {
	Tag, Rights uint16
	ID          uint32
	Name        string
}

func (e ACLEntry) named() bool { return e.Tag == tagUser || e.Tag == tagGroup }

// String returns entries such as mask::rw-, user:33:rw- and user:www-data:rw-:33, separated by commas.
func (acl ACL) String() string {
	entries := make([]string, len(acl))
	for i, e := range acl {
		fields := []string{tagNames[e.Tag], "", rightsNames[e.Rights&7]}
		if e.named() {
			fields[1] = fmt.Sprint(e.ID)
		}
		if e.Name != "" && !strings.ContainsAny(e.Name, ",:") {
			fields = []string{fields[0], e.Name, fields[2], fields[1]}
		}
		entries[i] = strings.Join(fields, ":")
	}
	return strings.Join(entries, ",")
}

// parseACL reads what String wrote.
func parseACL(text string) (acl ACL, err error) {
	if text == "" {
		return nil, nil
	}
	for entry := range strings.SplitSeq(text, ",") {
		e, valid := parseACLEntry(strings.Split(entry, ":"))
		if !valid {
			return nil, fmt.Errorf("invalid ACL entry %.80q", entry)
		}
		acl = append(acl, e)
	}
	return acl, nil
}

func parseACLEntry(fields []string) (e ACLEntry, valid bool) {
	if len(fields) == 4 {
		e.Name, fields = fields[1], []string{fields[0], fields[3], fields[2]}
	}
	if len(fields) != 3 || !slices.Contains(rightsNames, fields[2]) {
		return e, false
	}
	e.Rights = uint16(slices.Index(rightsNames, fields[2]))
	hasID := fields[1] != ""
	for tag, name := range tagNames {
		if name == fields[0] && (ACLEntry{Tag: tag}).named() == hasID {
			e.Tag = tag
		}
	}
	id, err := strconv.ParseUint(cmp.Or(fields[1], "0"), 10, 32)
	e.ID = uint32(id)
	return e, err == nil && e.Tag != 0
}

// attribute returns the kernel's format. It sorts the entries, because their ids may have changed.
func (acl ACL) attribute() []byte {
	raw := binary.LittleEndian.AppendUint32(nil, aclVersion)
	byTagAndID := func(a, b ACLEntry) int { return cmp.Or(cmp.Compare(a.Tag, b.Tag), cmp.Compare(a.ID, b.ID)) }
	for _, e := range slices.SortedStableFunc(slices.Values(acl), byTagAndID) {
		raw = binary.LittleEndian.AppendUint16(raw, e.Tag)
		raw = binary.LittleEndian.AppendUint16(raw, e.Rights)
		raw = binary.LittleEndian.AppendUint32(raw, e.ID)
	}
	return raw
}

func noACL(err error) bool { return errors.Is(err, unix.ENODATA) || errors.Is(err, unix.EOPNOTSUPP) }

func readACL(f *os.File, attribute string) (acl ACL, err error) {
	size, err := unix.Fgetxattr(int(f.Fd()), attribute, nil)
	if noACL(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	raw := make([]byte, size)
	if n, err := unix.Fgetxattr(int(f.Fd()), attribute, raw); err != nil || n != size {
		return nil, errors.Join(ErrChanging, err)
	}
	for raw = raw[min(size, aclHeaderSize):]; len(raw) >= aclEntrySize; raw = raw[aclEntrySize:] {
		e := ACLEntry{Tag: binary.LittleEndian.Uint16(raw), Rights: binary.LittleEndian.Uint16(raw[2:])}
		if e.named() {
			e.ID = binary.LittleEndian.Uint32(raw[4:])
		}
		acl = append(acl, e)
	}
	return acl, nil
}

// readACLs returns the ACLs of the file or directory that st describes.
func readACLs(parent dir, name string, st *unix.Stat_t) (acls [2]ACL, err error) {
	f, err := parent.open(name, unix.O_RDONLY)
	if err != nil {
		return acls, err
	}
	defer f.Close()
	for i, kind := range aclKinds {
		if acls[i], err = readACL(f, kind.attribute); err != nil {
			return acls, parent.failed("reading the ACL of", name, err)
		}
	}
	var now unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &now); err != nil || !sameFile(st, &now) {
		return acls, parent.failed("reading", name, cmp.Or(err, ErrChanging))
	}
	return acls, nil
}

// writeACLs also removes the ACLs that the file should not have, such as one that it has inherited from its directory.
func writeACLs(f *os.File, acls [2]ACL) error {
	for i, kind := range aclKinds {
		if len(acls[i]) == 0 {
			if err := unix.Fremovexattr(int(f.Fd()), kind.attribute); err != nil && !noACL(err) {
				return fmt.Errorf("removing the ACL of %q: %w", f.Name(), err)
			}
		} else if err := unix.Fsetxattr(int(f.Fd()), kind.attribute, acls[i].attribute(), 0); err != nil {
			return fmt.Errorf("setting the ACL of %q, which needs a file system with POSIX ACLs: %w", f.Name(), err)
		}
	}
	return nil
}

func equalACLs(a, b [2]ACL) bool {
	return slices.EqualFunc(a[:], b[:], func(a, b ACL) bool { return slices.Equal(a.attribute(), b.attribute()) })
}
