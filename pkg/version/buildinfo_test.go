package version

import (
	"runtime/debug"
	"testing"
)

func TestRecordedVersion(t *testing.T) {
	built := func(version string) debug.BuildInfo {
		return debug.BuildInfo{Main: debug.Module{Path: modulePath, Version: version}}
	}
	for want, info := range map[string]debug.BuildInfo{
		"v1.2.3": built("v1.2.3"),
		"v1.2.4": {Main: debug.Module{Path: "example.com/tool", Version: "v9.0.0"}, Deps: []*debug.Module{{Path: modulePath, Version: "v1.2.4"}}},

		sourceVersion:                         built("(devel)"),
		sourceVersion + "+0123456789ab":       built("v0.0.0-20260102030405-0123456789ab"),
		sourceVersion + "+0123456789ab.dirty": built("v0.2.1-0.20260102030405-0123456789ab+dirty"),
	} {
		if got := recordedVersion(&info); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
