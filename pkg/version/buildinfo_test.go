package version

import (
	"runtime/debug"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestRecordedVersion(t *testing.T) {
	releases := frozen.Releases(t)
	latest := releases[len(releases)-1].Version
	for want, info := range map[string]debug.BuildInfo{
		"v1.2.3":        {Main: debug.Module{Path: modulePath, Version: "v1.2.3"}},
		"v1.2.4":        {Main: debug.Module{Path: "example.com/tool", Version: "v9.0.0"}, Deps: []*debug.Module{{Path: modulePath, Version: "v1.2.4"}}},
		latest + "+dev": {Main: debug.Module{Path: modulePath, Version: "(devel)"}},
	} {
		if got := recordedVersion(&info); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
