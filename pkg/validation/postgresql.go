package validation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/snapshot"
)

const postgreSQLField = "spec.postgreSQL."

// postgreSQLSpecs refuses unusable fields, and parameters that would break synchronous replication.
func postgreSQLSpecs(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		spec := r.Spec.PostgreSQL
		if spec == nil {
			return Finding{}, false
		}
		if field, err := pgconf.Check(spec); err != nil {
			return aboutResource(r, postgreSQLField+field, v1alpha1.ReasonInvalid, err.Error()), true
		}
		if field, err := pgconf.CheckAccess(spec); err != nil {
			return aboutResource(r, postgreSQLField+field, v1alpha1.ReasonInvalid, err.Error()), true
		}
		owners := snapshot.PossibleOwners(s.resources[snapshot.GroupKeyOf(r)])
		if len(owners) > 0 && int(spec.MinSynchronousStandbys) >= len(owners) {
			return aboutResource(r, postgreSQLField+"minSynchronousStandbys", v1alpha1.ReasonInvalid, fmt.Sprintf(
				"no commit could complete: set it to at most %d, or add possible owners", len(owners)-1)), true
		}
		for _, disk := range s.resources[snapshot.GroupKeyOf(r)] {
			if mount := snapshot.MountPath(disk); below(spec.DataDirectory, mount) || below(mount, spec.DataDirectory) {
				return aboutResource(r, postgreSQLField+"dataDirectory", v1alpha1.ResourceReasonPathInUse, fmt.Sprintf(
					"it overlaps with the disk %s, which is mounted only on the owner: choose a directory on each host's local disk", disk.Name)), true
			}
		}
		return crashRestartWarning(r)
	})
}

// crashRestartWarning does not refuse the parameter, because earlier releases accepted it.
func crashRestartWarning(r *v1alpha1.Resource) (Finding, bool) {
	at := slices.IndexFunc(r.Spec.PostgreSQL.Parameters, func(p v1alpha1.NameValue) bool {
		return strings.EqualFold(p.Name, "restart_after_crash") && !strings.EqualFold(p.Value, "off")
	})
	f := aboutResource(r, fmt.Sprintf("%sparameters[%d]", postgreSQLField, at), v1alpha1.ReasonInvalid,
		"restart_after_crash is always off, because Quorate compares the copies before it restarts a crashed server: remove it, and use spec.restart")
	f.Warning = true
	return f, at >= 0
}

// postgreSQLTwice refuses a server whose directory or port another one uses on one of its hosts. Each runs on all of its possible
// owners, so they always collide. The strongest claim wins.
func postgreSQLTwice(s *scope) []Finding {
	servers := slices.DeleteFunc(slices.Clone(s.Resources), func(r *v1alpha1.Resource) bool { return r.Spec.PostgreSQL == nil })
	rank := make(map[*v1alpha1.Resource]claim, len(servers))
	for _, r := range servers {
		rank[r] = s.claimOf(r, func(r *v1alpha1.Resource) string { return fmt.Sprint(postgreSQLPort(r), r.Spec.PossibleOwners) })
	}
	sortByRank(servers, rank)
	var found []Finding
	var keepers []*v1alpha1.Resource
next:
	for _, r := range servers {
		for _, keeper := range keepers {
			if f, collides := s.postgreSQLCollision(r, keeper); collides {
				found = append(found, f)
				continue next
			}
		}
		keepers = append(keepers, r)
	}
	return found
}

func (s *scope) postgreSQLCollision(r, keeper *v1alpha1.Resource) (Finding, bool) {
	common := snapshot.PossibleOwners(slices.Concat(s.resources[snapshot.GroupKeyOf(r)], s.resources[snapshot.GroupKeyOf(keeper)]))
	own, other := r.Spec.PostgreSQL.DataDirectory, keeper.Spec.PostgreSQL.DataDirectory
	switch {
	case common != nil && len(common) == 0:
	case below(own, other) || below(other, own):
		return aboutResource(r, postgreSQLField+"dataDirectory", v1alpha1.ResourceReasonPathInUse,
			fmt.Sprintf("%s overlaps with the data directory of Resource %s/%s: choose another path", own, keeper.Namespace, keeper.Name)), true
	case postgreSQLPort(r) == postgreSQLPort(keeper):
		return aboutResource(r, postgreSQLField+"port", v1alpha1.ResourceReasonAddressInUse,
			fmt.Sprintf("Resource %s/%s uses port %d on the same hosts: choose another port", keeper.Namespace, keeper.Name, postgreSQLPort(r))), true
	}
	return Finding{}, false
}

func postgreSQLPort(r *v1alpha1.Resource) int32 {
	if r.Spec.PostgreSQL == nil {
		return 0
	}
	return cmp.Or(r.Spec.PostgreSQL.Port, pgconf.DefaultPort)
}
