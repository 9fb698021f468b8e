package postgres

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

// Changes to the spec, and a smart shutdown, with real agents.
func TestSettings(t *testing.T) {
	s := newScene(t)
	patch := func(fields string) {
		_, err := s.db.Kubectl(s.Ctx, "patch", "resource", pg.Resource, "--type=merge", "-p", `{"spec": {"postgreSQL": {`+fields+`}}}`)
		s.Must(err)
	}
	s.undisturbed([]string{s.primary}, func() {
		patch(`"minSynchronousStandbys": 2, "parameters": [{"name": "shared_buffers", "value": "24MB"}]`)
		for _, host := range s.standbys {
			s.instance(host, "restarted", func(v1alpha1.InstanceStatus) bool {
				got, _ := s.db.SQL(s.Ctx, host, "SHOW shared_buffers")
				return got == "24MB"
			})
		}
		s.settle()
		s.cutReplication(s.standbys[0])
		s.statusSays("commits wait")
		s.healReplication(s.standbys[0])
		s.settle()
		patch(`"minSynchronousStandbys": 1, "accessRules": ["host all all all ldap"]`)
		s.statusSays("accessRules[0]")
	})

	s.sql(s.primary, "CREATE UNLOGGED TABLE scratch AS SELECT 7 n")
	s.withData(s.primary, "kill -TERM $(head -n 1 $data/postmaster.pid)")
	s.instance(s.primary, "restarted with its unlogged table", func(v1alpha1.InstanceStatus) bool {
		got, _ := s.db.SQL(s.Ctx, s.primary, "SELECT n FROM scratch WHERE current_setting('shared_buffers') = '24MB'")
		return got == "7"
	})
	s.settle()

	// The wrong rule is still in the spec.
	failed := s.primary
	s.PowerCut(failed)
	s.writes(failed)
	s.PowerOn(failed)
	s.verify()
}
