//go:build !faultinject

package fault

import "context"

// Point does nothing.
func Point(context.Context, string, string) error { return nil }

// Injected reports whether a point caused the error, which never happens in this build.
func Injected(error) bool { return false }
