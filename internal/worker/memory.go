package worker

import (
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// memoryShare is the part of the container's or machine's memory at which the garbage collector
// starts to work harder. The rest is left for socket buffers and the runtime.
const memoryShare = 0.8

// gcPercent is below Go's default of 100 because most live memory is the stacks and TLS buffers of
// waiting calls, which need no room to double.
const gcPercent = 40

// limitMemory sets the heap growth and a soft memory limit, unless GOGC and GOMEMLIMIT do. The returned
// function restores them.
func limitMemory(getenv func(string) string) (stop func()) {
	percent, limit := debug.SetGCPercent(gcPercent), debug.SetMemoryLimit(-1)
	if getenv("GOGC") != "" {
		debug.SetGCPercent(percent)
	}
	available, err := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
	if err == nil && getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(memoryShare * float64(available)))
	}
	return func() {
		debug.SetGCPercent(percent)
		debug.SetMemoryLimit(limit)
	}
}
