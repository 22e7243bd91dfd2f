package worker

import "runtime/debug"

// Memory that the worker may fill before the garbage collector comes more often than when the heap has doubled: its
// own, and that of each call under way, which has a stack and buffers. Calls need two thirds of that, so there is
// always room to collect in.
const (
	ownMemory  = 56 << 20
	callMemory = 64 << 10
)

// limitMemory keeps a worker small that has much to do, unless GOMEMLIMIT says how small it should be. The function that it
// returns ends that.
func limitMemory(calls int, getenv func(string) string) (stop func()) {
	if getenv("GOMEMLIMIT") != "" {
		return func() {}
	}
	before := debug.SetMemoryLimit(ownMemory + int64(calls)*callMemory)
	return func() { debug.SetMemoryLimit(before) }
}
