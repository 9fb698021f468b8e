package smbconf

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const (
	// UserVariable is the prefix of the keys of Instance.Variables that hold passwords. The user's name follows it.
	UserVariable = "smbUsers/"
	// UsersErrorVariable is the key of Instance.Variables that says why the users' Secret could not be read.
	UsersErrorVariable = "smbUsers:error"

	// GuestUser is the account of guests.
	GuestUser = "guest"
	// UsersGroup is the primary group of all local accounts.
	UsersGroup = "smbusers"

	maxUsers = 5000
)

var (
	accountName      = regexp.MustCompile(`^[A-Za-z0-9_][-A-Za-z0-9_.]{0,31}$`)
	reservedAccounts = []string{"root", "nobody", "nogroup", GuestUser, UsersGroup}
)

// checkAccount says why a local user or group cannot have this name.
func checkAccount(name string) error {
	switch lower := strings.ToLower(name); {
	case !accountName.MatchString(name):
		return fmt.Errorf("%q is not a valid account name: use 1 to 32 letters, digits, _, . and -, and do not start with . or -", name)
	case slices.Contains(reservedAccounts, lower), strings.HasPrefix(lower, "s-1-"): // Samba reads S-1-... as a SID
		return fmt.Errorf("%q is a reserved account name: choose another", name)
	}
	return nil
}

// ParseUsers returns the passwords in a Secret by user name, in lower case. No error contains a password.
func ParseUsers(data map[string][]byte) (map[string]string, error) {
	if len(data) > maxUsers {
		return nil, fmt.Errorf("it has %d users, more than %d: use a domain", len(data), maxUsers)
	}
	users := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if err := checkAccount(key); err != nil {
			return nil, err
		}
		name, password := strings.ToLower(key), string(data[key])
		if _, found := users[name]; found {
			return nil, fmt.Errorf("the user %s occurs twice, because names are not case-sensitive: remove one", name)
		}
		if password == "" {
			return nil, fmt.Errorf("the password of %s is empty: set one, or use guestAccess", key)
		}
		if err := checkLine(password); err != nil {
			return nil, fmt.Errorf("the password of %s %w", key, err)
		}
		users[name] = password
	}
	return users, nil
}
