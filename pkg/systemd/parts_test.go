package systemd

import (
	"context"
	"slices"
	"testing"
)

func TestPartsStartAndStopWithTheirUmbrella(t *testing.T) {
	properties := map[string]map[string]any{
		"mail.service": {
			"Type":       "oneshot",
			"Wants":      []string{"mail@in.service", "resolver.service", "mail.timer"},
			"Requires":   []string{"filters.service", "mail@in.service"},
			"ConsistsOf": []string{"mail@in.service", "filters.service", "mail@manual.service", "mail.timer"},
		},
		"filters.service": {
			"Type":       "oneshot",
			"Wants":      []string{"spam.service", "mail.service"},
			"ConsistsOf": []string{"spam.service", "mail.service"},
		},
		"mail@in.service": {"Type": "forking", "Wants": []string{"log.service"}, "ConsistsOf": []string{"log.service"}},
	}
	describe := func(_ context.Context, name string) (*Unit, error) {
		u := unitOf(properties[name])
		u.Name = name
		return u, nil
	}

	umbrella, _ := describe(t.Context(), "mail.service")
	parts, err := umbrella.AllParts(t.Context(), describe)

	var got []string
	for _, part := range parts {
		got = append(got, part.Name)
	}
	if want := []string{"filters.service", "mail@in.service", "spam.service"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q (%v), want %q", got, err, want)
	}
}
