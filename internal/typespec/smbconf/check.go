package smbconf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// forbiddenInFolder are the characters that Windows refuses in a file name, and the separator of DFS targets.
const forbiddenInFolder = `/\:|<>?*",`

// Options returns the SMB settings of a share, which are all optional.
func Options(spec *v1alpha1.FileShare) v1alpha1.SMBOptions {
	if spec.SMB == nil {
		return v1alpha1.SMBOptions{}
	}
	return *spec.SMB
}

// Check returns the first field of an SMB share that is unusable, as a path below spec.fileShare, and the reason.
func Check(spec *v1alpha1.FileShare) (field string, err error) {
	options := Options(spec)
	for _, c := range []struct {
		field string
		err   error
	}{
		{"shareName", CheckName(spec.ShareName)},
		{"path", CheckValue(spec.Path)},
		{"smb.comment", CheckValue(options.Comment)},
		{"smb.groups", checkGroups(&options)},
		{"smb", checkAccounts(&options)},
		{"smb.forceUser", checkForceUser(&options)},
		{"smb.serverSID", checkServerSID(options.ServerSID)},
		{"smb.domain.idMapping", checkIDMapping(&options)},
		{"clients", checkClients(spec.Clients, &options)},
		{"smb.administrators", checkAdministrators(&options)},
		{"dfsLinks", checkLinks(spec.DFSLinks)},
	} {
		if c.err != nil {
			return c.field, c.err
		}
	}
	if options.UsersSecretRef == nil && options.Domain == nil && options.GuestAccess == "" {
		return "smb", errors.New("no client could use the share: set usersSecretRef, domain or guestAccess")
	}
	if options.GuestAccess != "" && options.RequireEncryption {
		return "smb.guestAccess", errors.New("guests cannot encrypt their traffic: remove guestAccess or requireEncryption")
	}
	return "", nil
}

func checkGroups(options *v1alpha1.SMBOptions) error {
	if len(options.Groups) > 0 && options.UsersSecretRef == nil {
		return errors.New("groups consist of local users: set usersSecretRef")
	}
	for _, group := range options.Groups {
		for _, name := range append([]string{group.Name}, group.Members...) {
			if err := checkAccount(name); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkClients(clients []v1alpha1.ShareClient, options *v1alpha1.SMBOptions) error {
	networkIsReadOnly := map[bool]bool{}
	for _, entry := range clients {
		client, err := parseKnown(entry.Client, options)
		if err != nil {
			return err
		}
		if client.Kind == Network {
			networkIsReadOnly[entry.Access == v1alpha1.ShareReadOnly] = true
		}
	}
	if len(networkIsReadOnly) > 1 {
		return errors.New("all networks of an SMB share must have the same access: add a second share with the same path for the read-only networks")
	}
	return nil
}

func checkAdministrators(options *v1alpha1.SMBOptions) error {
	for _, text := range options.Administrators {
		client, err := parseKnown(text, options)
		if err != nil {
			return err
		}
		if client.Kind == Network {
			return fmt.Errorf("%q is a network: name a user or a group", text)
		}
	}
	return nil
}

// parseKnown is ParseClient for accounts that the share has a source for.
func parseKnown(text string, options *v1alpha1.SMBOptions) (Client, error) {
	client, err := ParseClient(text)
	defines := func(g v1alpha1.SMBGroup) bool { return strings.EqualFold(g.Name, client.Name) }
	switch {
	case err != nil:
	case client.Kind == User && options.UsersSecretRef == nil:
		err = fmt.Errorf("%q is read as a local user (SMB shares take no host names): set smb.usersSecretRef, or write an address", text)
	case client.Kind == Group && !slices.ContainsFunc(options.Groups, defines):
		err = fmt.Errorf("%q is not defined: add it to smb.groups", text)
	case client.Kind == DomainAccount && options.Domain == nil:
		err = fmt.Errorf("%q is an account of a domain: set smb.domain", text)
	}
	return client, err
}

func checkLinks(links []v1alpha1.DFSLink) error {
	seen := map[string]bool{}
	for _, link := range links {
		if err := checkFileName(link.Name, forbiddenInFolder); err != nil {
			return err
		}
		if strings.HasSuffix(link.Name, ".") {
			return fmt.Errorf("%q ends in a dot, which Windows does not allow: remove it", link.Name)
		}
		if seen[strings.ToUpper(link.Name)] {
			return fmt.Errorf("%q occurs twice, because names are not case-sensitive: remove one", link.Name)
		}
		seen[strings.ToUpper(link.Name)] = true
		for _, target := range link.Targets {
			if err := checkTarget(target); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkTarget(target string) error {
	rest, found := strings.CutPrefix(target, `\\`)
	parts := strings.Split(rest, `\`)
	if !found || len(parts) < 2 {
		return fmt.Errorf(`the target %q must have the form \\server\share or \\server\share\directory`, target)
	}
	for _, part := range parts {
		if err := checkFileName(part, forbiddenInFolder); err != nil {
			return fmt.Errorf("in the target %q: %w", target, err)
		}
	}
	return nil
}
