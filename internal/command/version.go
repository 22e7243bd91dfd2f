package command

import (
	"cmp"
	_ "embed"
	"fmt"
	"runtime/debug"
	"strings"
)

// Release is the number of this release, such as 0.6.0.
var Release = strings.TrimSpace(versionFile)

// Version is [Release], unless the build has given the programs another name.
var Version = cmp.Or(buildVersion, Release)

//go:embed VERSION
var versionFile string

// buildVersion is set by the linker, from the variable VERSION of the Makefile or the Dockerfile.
var buildVersion string

// sourceChecksum is set by the linker, from scripts/source-checksum.
var sourceChecksum string

// Build returns [Version] with a suffix that tells its builds apart, such as 0.6.0+1a2b3c4d. The suffix is the source's
// checksum, or the commit after a plain "go build". It is left out if neither is known.
func Build() string {
	if sourceChecksum != "" {
		return Version + "+" + sourceChecksum
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, setting := range info.Settings {
			if setting.Key == "vcs.revision" {
				return fmt.Sprintf("%s+git.%.8s", Version, setting.Value)
			}
		}
	}
	return Version
}
