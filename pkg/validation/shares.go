package validation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/nfsconf"
	"github.com/quorate/quorate/internal/typespec/sharedisk"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// shares checks each file share, and then the shares of one server against each other.
func shares(s *scope) []Finding {
	if !slices.ContainsFunc(s.Resources, func(r *v1alpha1.Resource) bool { return r.Spec.FileShare != nil }) {
		return nil
	}
	found := s.note(s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		if r.Spec.FileShare == nil {
			return Finding{}, false
		}
		if !s.reaches(r, func(p *v1alpha1.Resource) bool { return p.Spec.IPAddress != nil }) {
			return aboutResource(r, "spec.dependsOn", s.lacking(r), "a share must depend on an IPAddress or a NetworkName of its group"), true
		}
		field, message := s.unusableShare(r)
		return aboutResource(r, field, v1alpha1.ReasonInvalid, message), message != ""
	}))
	return slices.Concat(found, s.note(s.shareNamesTwice()), s.note(s.shareDomains()), s.note(s.netBIOSNames()), s.note(s.shareIdentities()),
		s.sharesWithoutCommonDisk())
}

// unusableShare returns what is wrong with a share by itself.
func (s *scope) unusableShare(r *v1alpha1.Resource) (field, message string) {
	const pathField, nameField = "spec.fileShare.path", "spec.fileShare.shareName"
	share := r.Spec.FileShare
	switch {
	case strings.ContainsFunc(share.Path, unicode.IsControl):
		return pathField, "the path must not contain control characters"
	case strings.ContainsFunc(share.ShareName, unicode.IsControl) || share.ShareName == "." || share.ShareName == "..":
		return nameField, "the name must not contain control characters, or be . or .."
	}
	group := s.resources[snapshot.GroupKeyOf(r)]
	holder := sharedisk.Holder(share.Path, sharedisk.Disks(r, group))
	if why := sharedisk.Unshareable(share, holder); holder != "" && why != "" {
		return pathField, why
	}
	if share.Path == holder && s.FunctionalLevel() < version.Level3 {
		return pathField, "older agents cannot share the top directory of a disk: use a directory below it, or upgrade to functional level 3"
	}
	for _, disk := range group {
		switch mount := snapshot.MountPath(disk); {
		case mount == "" || holder == "" || mount == holder: // missingProviders reports a share without a disk
		case sharedisk.Within(mount, share.Path):
			return pathField, fmt.Sprintf("disk %s is mounted inside the share, at %s: mount it elsewhere", disk.Name, mount)
		case sharedisk.Within(share.Path, mount) && len(mount) > len(holder):
			return pathField, fmt.Sprintf("the path is on disk %s: add it to spec.dependsOn", disk.Name)
		}
	}
	return unusableForProtocol(share)
}

// serverOf names the server of a share; it is empty for other resources.
func serverOf(r *v1alpha1.Resource) string {
	if r.Spec.FileShare == nil {
		return ""
	}
	return r.Namespace + "/" + r.Spec.GroupName + "/" + string(r.Spec.FileShare.Protocol)
}

func claimedShareName(r *v1alpha1.Resource) string {
	if r.Spec.FileShare == nil {
		return ""
	}
	return serverOf(r) + "/" + shareKey(r.Spec.FileShare)
}

func (s *scope) shareNamesTwice() []Finding {
	var found []Finding
	users := map[string]*v1alpha1.Resource{}
	for _, r := range s.byClaim(s.Resources, claimedShareName) {
		name := claimedShareName(r)
		if user := users[name]; user != nil {
			found = append(found, aboutResource(r, "spec.fileShare.shareName", v1alpha1.ResourceReasonNameInUse, fmt.Sprintf(
				"Resource %s of the same group shares %q over %s: choose another name", user.Name, user.Spec.FileShare.ShareName, r.Spec.FileShare.Protocol)))
		}
		users[name] = cmp.Or(users[name], r)
	}
	return found
}

// sharesWithoutCommonDisk wants a disk for the server's state that is online whenever any of its shares is.
func (s *scope) sharesWithoutCommonDisk() []Finding {
	var found []Finding
	common := map[string][]string{}
	for _, r := range s.byClaim(s.Resources, serverOf) {
		group, server := s.resources[snapshot.GroupKeyOf(r)], serverOf(r)
		disks := sharedisk.Disks(r, group)
		if len(disks) == 0 || s.refused[nameOf(r)] {
			continue
		}
		if fewer := sharedisk.Common(common[server], disks); len(fewer) > 0 {
			common[server] = fewer
			continue
		}
		found = append(found, aboutResource(r, "spec.dependsOn", s.lacking(r), fmt.Sprintf(
			"the %s shares of a group must all depend on the disk that holds their server's state: add the disk mounted at %s",
			r.Spec.FileShare.Protocol, common[server][0])))
	}
	return found
}

// unusableForProtocol applies the rules of the share's server.
func unusableForProtocol(share *v1alpha1.FileShare) (field, message string) {
	check := nfsconf.Check
	if share.Protocol == v1alpha1.ShareSMB {
		check = smbconf.Check
	}
	if field, err := check(share); err != nil {
		return "spec.fileShare." + field, err.Error()
	}
	return "", ""
}

// shareKey is a share's name as its server compares it.
func shareKey(share *v1alpha1.FileShare) string {
	if share.Protocol == v1alpha1.ShareSMB {
		return smbconf.Key(share.ShareName)
	}
	return share.ShareName
}
