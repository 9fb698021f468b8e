package roles

import "testing"

func TestHostForce(t *testing.T) {
	_, _, b := absentReplica()
	m := b.machine
	m.leftover = nil // as after a start of the agent
	current := Force{Node: "b", Version: m.version()}
	for _, step := range []struct {
		name   string
		onHost Force
		want   bool
	}{
		{"a leftover annotation", Force{}, false},
		{"another version", Force{Node: "b", Version: "other"}, false},
		{"the current version", current, true},
		{"the leftover after the withdrawal", Force{}, false},
	} {
		m.Configure(Config{Peers: []string{"a", "b"}, Run: true, Force: current, HostForce: step.onHost})
		if got := m.forced(); got != step.want {
			t.Errorf("%s: forced is %v", step.name, got)
		}
	}
}
