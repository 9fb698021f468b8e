package pgconf

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestLockOut(t *testing.T) {
	for rule, locksOut := range map[string]bool{
		"host all all all reject":              true,
		"host all all 0.0.0.0/0 reject # last": true,
		"host all all 10.1.0.0/16 reject":      true,
		"host all all 10.1.2.0/24 reject":      false,
		"host all all ::/0 reject":             false,
		"hostnossl all all all reject":         false,
		"host all guest all reject":            false,
		"host archive all all reject":          false,
		"host all all all scram-sha-256":       false,
		"host":                                 false,
	} {
		spec := v1alpha1.PostgreSQL{AccessRules: []string{rule, "host replication backup 10.9.0.1/32 md5"}, Clients: []string{"10.1.0.0/16"}}
		if err := CheckLockOut(&spec); (err != nil) != locksOut {
			t.Errorf("%s: %v", rule, err)
		}
	}
}

func TestClientAdmittedBeforeTheRejection(t *testing.T) {
	for network, locksOut := range map[string]bool{"10.1.0.0/16": false, "10.0.0.0/8": false, "10.1.2.0/24": true, "10.2.0.0/16": true} {
		rules := []string{"hostssl app all " + network + " cert", "host all all all reject"}
		spec := v1alpha1.PostgreSQL{AccessRules: rules, Clients: []string{"10.1.0.0/16"}}
		if err := CheckLockOut(&spec); (err != nil) != locksOut {
			t.Errorf("%s: %v", network, err)
		}
	}
}
