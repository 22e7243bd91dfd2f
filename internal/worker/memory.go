package worker

import (
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// memoryShare is the part of the container's or machine's memory at which the garbage collector
// starts to work harder. The rest is left for socket buffers and the runtime.
const memoryShare = 0.8

// limitMemory sets a soft memory limit unless GOMEMLIMIT does. The returned function removes it.
func limitMemory(getenv func(string) string) (stop func()) {
	available, err := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
	if err != nil || getenv("GOMEMLIMIT") != "" {
		return func() {}
	}
	before := debug.SetMemoryLimit(int64(memoryShare * float64(available)))
	return func() { debug.SetMemoryLimit(before) }
}
