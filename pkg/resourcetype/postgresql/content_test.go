package postgresql

import (
	"strings"
	"testing"
)

func TestOwnServerIsRecognised(t *testing.T) {
	commandLine := func(s *server) string { return `postgres "` + strings.Join(s.serverArguments(), `" "`) + `"` }
	s := testInstance(t).server
	staged := s.stagedServer()
	own, upgrade := commandLine(s), commandLine(&staged)
	original := s.inst.Resource

	for name, c := range map[string]struct {
		options, name, uid string
		want               bool
	}{
		"unchanged":                {own, original.Name, original.UID, true},
		"renamed":                  {own, "other", original.UID, true},
		"renamed after an upgrade": {upgrade, "other", original.UID, true},
		"created again":            {own, original.Name, "other", true},
		"another resource":         {own, "other", "other", false},
		"started by hand":          {`postgres "-c" "cluster_name=` + original.String() + `"`, original.Name, original.UID, false},
	} {
		s.inst.Resource.Name = c.name
		s.inst.Resource.UID = c.uid
		if got := s.hasStarted(c.options); got != c.want {
			t.Errorf("%s: got %t for %s", name, got, c.options)
		}
	}
}
