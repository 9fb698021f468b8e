package version

import (
	_ "embed" // for versionFile
	"regexp"
	"runtime/debug"
	"strings"
)

const modulePath = "github.com/quorate/quorate"

//go:embed VERSION
var versionFile string

// sourceVersion is the release that this source is, or the next release with the suffix -dev.
var sourceVersion = strings.TrimSpace(versionFile)

// pseudoVersion matches the go command's name for a commit without a tag, and captures the commit.
var pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12}(?:\+dirty)?)$`)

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
		if module.Path != modulePath || !known {
			continue
		}
		// The numbers of a pseudo-version depend on the tags of the clone: without any, they are 0.0.0.
		if match := pseudoVersion.FindStringSubmatch(module.Version); match != nil {
			return sourceVersion + "+" + strings.ReplaceAll(match[1], "+", ".")
		}
		return module.Version
	}
	return sourceVersion
}
