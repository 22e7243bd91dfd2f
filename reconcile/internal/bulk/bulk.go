// Package bulk lets the nightly run lift the size limit of an input. The operator has chosen its sources, which is
// not true of an upload.
package bulk

import "context"

type key struct{}

// Allow returns a context in which an input may have any size. The limits on what it unpacks to still apply.
// progress receives the number of bytes of each download or read.
func Allow(ctx context.Context, progress func(bytes int)) context.Context {
	return context.WithValue(ctx, key{}, progress)
}

// Allowed reports whether ctx comes from [Allow].
func Allowed(ctx context.Context) bool { return ctx.Value(key{}) != nil }

// Report passes a number of bytes to the function that [Allow] received, if any.
func Report(ctx context.Context, bytes int) {
	if progress, ok := ctx.Value(key{}).(func(int)); ok {
		progress(bytes)
	}
}
