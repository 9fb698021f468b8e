package validation

import (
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
