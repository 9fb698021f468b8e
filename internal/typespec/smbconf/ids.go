package smbconf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

const (
	// FirstID is the lowest id that a server allocates itself.
	FirstID = 70000
	// LastID is the highest.
	LastID = 99999

	nobodyUID = 65534
)

// Account is a local user or group with the ids that it has in existing data. GID and RID may be 0.
type Account struct {
	Name    string `json:"name"`
	IsGroup bool   `json:"isGroup,omitempty"`
	// ID is the uid of a user or the gid of a group.
	ID int32 `json:"id"`
	// GID is a user's primary group.
	GID int32 `json:"gid,omitempty"`
	RID int32 `json:"rid,omitempty"`
}

func (a Account) String() string {
	if a.IsGroup {
		return "the group " + a.Name
	}
	return "the user " + a.Name
}

// Accounts returns the users and groups for which a share sets ids, with their names in lower case.
func Accounts(options *v1alpha1.SMBOptions) []Account {
	var all []Account
	for _, u := range options.Users {
		all = append(all, Account{Name: strings.ToLower(u.Name), ID: u.UID, GID: u.GID, RID: u.RID})
	}
	for _, g := range options.Groups {
		if g.GID != 0 || g.RID != 0 {
			all = append(all, Account{Name: strings.ToLower(g.Name), IsGroup: true, ID: g.GID, RID: g.RID})
		}
	}
	return all
}

// DerivedRID is the RID that Samba's smbpasswd backend computes for a uid.
func DerivedRID(uid int32) int32 { return 2*uid + 1000 }

func (a Account) hasRID(rid int32) bool {
	derived := !a.IsGroup && rid == DerivedRID(a.ID)
	return derived || rid != 0 && rid == a.RID
}

// Conflict says why one server cannot have both accounts.
func (a Account) Conflict(b Account) error {
	switch sameKind := a.IsGroup == b.IsGroup; {
	case a == b:
	case sameKind && a.Name == b.Name:
		return fmt.Errorf("%s has two sets of ids: make them the same", a)
	case sameKind && a.ID == b.ID:
		return fmt.Errorf("%s and %s have the id %d: give each its own", a, b, a.ID)
	case a.hasRID(b.RID) || b.hasRID(a.RID):
		return fmt.Errorf("%s and %s have the same rid (a user also has the rid 2*uid+1000): correct or remove one", a, b)
	}
	return nil
}

// CheckAgainst returns the first conflict between two lists of accounts.
func CheckAgainst(accounts, others []Account) error {
	for _, a := range accounts {
		for _, b := range others {
			if err := a.Conflict(b); err != nil {
				return err
			}
		}
	}
	return nil
}

// Check says why no server can have the account.
func (a Account) Check() error {
	allocated := func(id int32) bool { return id >= FirstID && id <= LastID }
	switch {
	case a.ID <= 0:
		return fmt.Errorf("%s has no uid or gid: set it", a)
	case allocated(a.ID) || allocated(a.GID):
		return fmt.Errorf("%s has an id from %d to %d, which the server allocates itself: choose another", a, FirstID, LastID)
	case a.RID >= DerivedRID(FirstID) && a.RID <= DerivedRID(LastID)+1:
		return fmt.Errorf("%s has the rid of an id that the server allocates itself: remove it", a)
	case a.ID == nobodyUID:
		return fmt.Errorf("%s has the id of nobody: set forceUser to nobody instead", a)
	}
	return checkAccount(a.Name)
}

func checkAccounts(options *v1alpha1.SMBOptions) error {
	accounts := Accounts(options)
	for _, a := range accounts {
		if err := a.Check(); err != nil {
			return err
		}
		if a.RID != 0 && options.ServerSID == "" {
			return fmt.Errorf("%s has a rid: set serverSID too", a)
		}
	}
	return CheckAgainst(accounts, accounts)
}

func checkForceUser(options *v1alpha1.SMBOptions) error {
	name := strings.ToLower(options.ForceUser)
	listed := slices.ContainsFunc(options.Users, func(u v1alpha1.SMBUser) bool { return strings.ToLower(u.Name) == name })
	switch {
	case name == "":
	case !listed && name != "nobody":
		return fmt.Errorf("%q has no uid: add the user to smb.users", options.ForceUser)
	case len(options.Administrators) > 0:
		return errors.New("administrators would act as this user too: give them a second share with the same path")
	}
	return nil
}

func checkServerSID(sid string) error {
	const form = "S-1-5-21-%d-%d-%d"
	var a, b, c uint32
	_, _ = fmt.Sscanf(sid, form, &a, &b, &c) // the comparison finds every error
	if sid != "" && sid != fmt.Sprintf(form, a, b, c) {
		return fmt.Errorf("%q is not the SID of a server: copy the output of `net getlocalsid`", sid)
	}
	return nil
}

func checkIDMapping(options *v1alpha1.SMBOptions) error {
	if options.Domain == nil || options.Domain.IDMapping == nil {
		return nil
	}
	m := options.Domain.IDMapping
	if m.FirstID >= m.LastID {
		return errors.New("lastID must be above firstID")
	}
	if m.FirstID <= LastID && m.LastID >= FirstID {
		return fmt.Errorf("the range overlaps the ids of local accounts, %d to %d: keep firstID, and lower lastID to %d", FirstID, LastID, FirstID-1)
	}
	for _, a := range Accounts(options) {
		if a.ID >= m.FirstID && a.ID <= m.LastID {
			return fmt.Errorf("the range contains the id of %s: narrow the range", a)
		}
	}
	return nil
}
