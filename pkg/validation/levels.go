package validation

import (
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// gatedField is a field of a Resource that agents below a functional level would silently ignore.
type gatedField struct {
	path  string
	level int32
	// isSet reports whether the spec asks for something that those agents do not do.
	isSet func(*v1alpha1.ResourceSpec) bool
}

// gatedFields needs a row for each field that is added to ResourceSpec. Such a field must not have a default in the CRD that
// isSet reports, or every new resource would be refused until the level rises.
var gatedFields = []gatedField{
	{"spec.genericApplication.limits.openFiles", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.GenericApplication != nil && limitsOpenFiles(s.GenericApplication.Limits)
	}},
	{"spec.genericService.useNetworkName", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.GenericService != nil && s.GenericService.UseNetworkName
	}},
	{"spec.container.limits.openFiles", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.Container != nil && limitsOpenFiles(s.Container.Limits)
	}},
	{"spec.container.imagePullSecrets", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.Container != nil && len(s.Container.ImagePullSecrets) > 0
	}},
	{"spec.container.dropCapabilities", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.Container != nil && len(s.Container.DropCapabilities) > 0
	}},
	{"spec.container.clusterSupport", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.Container != nil && s.Container.ClusterSupport
	}},
	{"spec.container.sharedDisks", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.Container != nil && len(s.Container.SharedDisks) > 0
	}},
	{"spec.ipAddress.tickleACKs", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.IPAddress != nil && s.IPAddress.TickleACKs
	}},
	{"spec.fileShare", version.Level2, func(s *v1alpha1.ResourceSpec) bool { return s.FileShare != nil }},
	{"spec.fileShare.nfs.allowUnenforcedACLs", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return s.FileShare != nil && s.FileShare.NFS != nil && s.FileShare.NFS.AllowUnenforcedACLs
	}},
	{"spec.fileShare.smb.users", version.Level3, func(s *v1alpha1.ResourceSpec) bool { return len(smbOf(s).Users) > 0 }},
	{"spec.fileShare.smb.forceUser", version.Level3, func(s *v1alpha1.ResourceSpec) bool { return smbOf(s).ForceUser != "" }},
	{"spec.fileShare.smb.serverSID", version.Level3, func(s *v1alpha1.ResourceSpec) bool { return smbOf(s).ServerSID != "" }},
	{"spec.fileShare.smb.unixPermissions", version.Level3, func(s *v1alpha1.ResourceSpec) bool { return smbOf(s).UnixPermissions }},
	{"spec.fileShare.smb.appleDouble", version.Level3, func(s *v1alpha1.ResourceSpec) bool { return smbOf(s).AppleDouble }},
	{"spec.fileShare.smb.groups[].gid", version.Level3, setsGroupIDs}, // rid needs gid
	{"spec.fileShare.smb.domain.idMapping", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return smbOf(s).Domain != nil && smbOf(s).Domain.IDMapping != nil
	}},
	{"spec.checkpoints", version.Level2, func(s *v1alpha1.ResourceSpec) bool { return len(s.Checkpoints) > 0 }},
	{"spec.storagePauseTimeout", version.Level2, func(s *v1alpha1.ResourceSpec) bool { return s.StoragePauseTimeout != nil }},
	{"spec.ocf.secretParameters", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.OCF != nil && len(s.OCF.SecretParameters) > 0
	}},
	{"spec.custom", version.Level2, func(s *v1alpha1.ResourceSpec) bool { return s.Custom != nil }},
	{"spec.custom.secretParameters", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.Custom != nil && len(s.Custom.SecretParameters) > 0
	}},
	{"spec.clusterAware", version.Level2, func(s *v1alpha1.ResourceSpec) bool { return s.ClusterAware != nil }},
	{"spec.postgreSQL", version.Level2, func(s *v1alpha1.ResourceSpec) bool { return s.PostgreSQL != nil }},
	{"spec.postgreSQL.restore", version.Level3, func(s *v1alpha1.ResourceSpec) bool { return s.PostgreSQL != nil && s.PostgreSQL.Restore != nil }},
	{"spec.postgreSQL.version", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return s.PostgreSQL != nil && s.PostgreSQL.Version >= 18
	}},
	{"spec.postgreSQL.binDirectory", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return s.PostgreSQL != nil && s.PostgreSQL.BinDirectory != ""
	}},
	{"spec.postgreSQL.accessRules", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return s.PostgreSQL != nil && len(s.PostgreSQL.AccessRules) > 0
	}},
	{"spec.postgreSQL.tls", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return s.PostgreSQL != nil && s.PostgreSQL.TLS != nil
	}},
	{"spec.postgreSQL.minSynchronousStandbys", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return s.PostgreSQL != nil && s.PostgreSQL.MinSynchronousStandbys > 0
	}},
	{"spec.replicatedDisk", version.Level2, func(s *v1alpha1.ResourceSpec) bool { return s.ReplicatedDisk != nil }},
	{"spec.replicatedDisk.minSyncMiBPerSecond", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return s.ReplicatedDisk != nil && s.ReplicatedDisk.MinSyncMiBPerSecond != 0
	}},
	{"spec.replicatedDisk.verifyAt", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return s.ReplicatedDisk != nil && s.ReplicatedDisk.VerifyAt != nil
	}},
	{"spec.replicatedDisk.verifyInterval", version.Level3, func(s *v1alpha1.ResourceSpec) bool {
		return s.ReplicatedDisk != nil && s.ReplicatedDisk.VerifyInterval != nil
	}},
	{"spec.ocf.promotable", version.Level2, func(s *v1alpha1.ResourceSpec) bool { return s.OCF != nil && s.OCF.Promotable != nil }},
	// Older agents never kill the holders of a mount, so Report is safe at every level.
	{"spec.physicalDisk.mountHolders", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.PhysicalDisk != nil && s.PhysicalDisk.MountHolders == v1alpha1.MountHoldersKill
	}},
	{"spec.loopbackDisk.mountHolders", version.Level2, func(s *v1alpha1.ResourceSpec) bool {
		return s.LoopbackDisk != nil && s.LoopbackDisk.MountHolders == v1alpha1.MountHoldersKill
	}},
}

func limitsOpenFiles(l *v1alpha1.Limits) bool { return l != nil && l.OpenFiles != nil }

// aboveLevel refuses gated fields until the cluster's functional level allows them. A field that an earlier manager has already
// accepted gets only a warning, because refusing it would keep a running group from failing over.
func aboveLevel(s *scope) []Finding {
	level := s.FunctionalLevel()
	var found []Finding
	for _, field := range gatedFields {
		if field.level <= level {
			continue
		}
		found = append(found, s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
			if !field.isSet(&r.Spec) {
				return Finding{}, false
			}
			f := aboutResource(r, field.path, v1alpha1.ResourceReasonFunctionalLevelTooLow, fmt.Sprintf(
				"older agents ignore this field, so it needs functional level %d, and the cluster is at %d: remove the field, or upgrade "+
					"all agents and wait for the level to rise (see the Cluster's condition Upgraded)", field.level, level))
			last := snapshot.LastAccepted(r)
			f.Warning = last != nil && field.isSet(&last.Spec)
			return f, true
		})...)
	}
	return found
}
