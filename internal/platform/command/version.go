package command

import (
	"cmp"
	_ "embed"
	"strings"
)

// Version is the number of this release, such as 0.5.0, unless the build has given the programs another name.
var Version = cmp.Or(buildVersion, strings.TrimSpace(versionFile))

//go:embed VERSION
var versionFile string

// buildVersion is set by the linker, from the variable VERSION of the Makefile or the Dockerfile.
var buildVersion string
