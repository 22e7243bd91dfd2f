package command

import (
	"cmp"
	_ "embed"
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
