package version

import "runtime/debug"

const modulePath = "github.com/quorate/quorate"

// sourceVersion names a build without version control information, such as one from a source archive.
const sourceVersion = "v0.2.0+dev"

func init() {
	if Version != "" {
		return
	}
	Version = sourceVersion
	if info, found := debug.ReadBuildInfo(); found {
		Version = recordedVersion(info)
	}
}

// recordedVersion returns the version that the go command took from go install PATH@VERSION or from git.
func recordedVersion(info *debug.BuildInfo) string {
	for _, module := range append([]*debug.Module{&info.Main}, info.Deps...) {
		known := module.Version != "" && module.Version != "(devel)"
		if module.Path == modulePath && known {
			return module.Version
		}
	}
	return sourceVersion
}
