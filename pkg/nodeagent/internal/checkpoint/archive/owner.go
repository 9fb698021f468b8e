package archive

import (
	"io/fs"
	"os/user"
	"strconv"
)

// Owner is the owner of a file. User and Group are empty if the ids have no local names, or if the names are not to be used.
type Owner struct {
	UID, GID    int
	User, Group string
}

// NameOwners adds the names of the owners, so that another host can restore them under its own ids.
func (a *Archive) NameOwners() {
	a.mapOwners(func(o Owner) Owner {
		if u, err := user.LookupId(strconv.Itoa(o.UID)); err == nil {
			o.User = u.Username
		}
		if g, err := user.LookupGroupId(strconv.Itoa(o.GID)); err == nil {
			o.Group = g.Name
		}
		return o
	})
}

// ResolveOwners replaces the ids with those that the names have on this host. Unknown names keep their ids. Such an id may
// belong to another account here, so a file loses its set-user-ID or set-group-ID bit for it.
func (a *Archive) ResolveOwners() {
	for i := range a.Entries {
		if e := &a.Entries[i]; e.Mode.IsRegular() && e.Mode&(fs.ModeSetuid|fs.ModeSetgid) != 0 {
			if _, err := user.Lookup(e.User); e.User != "" && err != nil {
				e.Mode &^= fs.ModeSetuid
			}
			if _, err := user.LookupGroup(e.Group); e.Group != "" && err != nil {
				e.Mode &^= fs.ModeSetgid
			}
		}
	}
	a.mapOwners(func(o Owner) Owner {
		if u, err := user.Lookup(o.User); err == nil {
			o.UID = number(u.Uid, o.UID)
		}
		if g, err := user.LookupGroup(o.Group); err == nil {
			o.GID = number(g.Gid, o.GID)
		}
		return o
	})
}

// mapOwners changes the owners, and the users and groups in ACLs.
func (a *Archive) mapOwners(change func(Owner) Owner) {
	changed := map[Owner]Owner{}
	cached := func(o Owner) Owner {
		if _, found := changed[o]; !found {
			changed[o] = change(o)
		}
		return changed[o]
	}
	for i := range a.Entries {
		e := &a.Entries[i]
		e.Owner = cached(e.Owner)
		for _, acl := range e.ACLs {
			acl.mapOwners(cached)
		}
	}
}

func (acl ACL) mapOwners(change func(Owner) Owner) {
	for i := range acl {
		switch e := &acl[i]; e.Tag {
		case tagUser:
			o := change(Owner{UID: int(e.ID), User: e.Name})
			e.ID, e.Name = uint32(o.UID), o.User
		case tagGroup:
			o := change(Owner{GID: int(e.ID), Group: e.Name})
			e.ID, e.Name = uint32(o.GID), o.Group
		}
	}
}

func number(text string, otherwise int) int {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	return otherwise
}
