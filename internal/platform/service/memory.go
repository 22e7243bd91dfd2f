package service

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const (
	// memoryShare is the part of the container's or machine's memory at which the garbage collector
	// starts to work harder. The rest is left for socket buffers and the runtime.
	memoryShare = 0.8

	// minPercent is below Go's default of 100 because most of a large heap is the stacks and TLS buffers of
	// waiting calls, which need no room to double.
	minPercent = 40

	// growth is how far a smaller heap may grow between two collections. Each collection scans the stacks of all calls in
	// flight, and each label allocates several copies of its document.
	growth = 64 << 20

	// maxPercent keeps an idle process small. It also limits the overshoot if the heap swells before the next adjustment.
	maxPercent = 200
)

// ManageMemory sets a soft memory limit and paces the garbage collector, unless GOMEMLIMIT and GOGC do. The returned
// function restores the previous settings.
func ManageMemory(getenv func(string) string) (stop func()) {
	limit := debug.SetMemoryLimit(-1)
	available, err := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
	if err == nil && getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(memoryShare * float64(available)))
	}
	if getenv("GOGC") != "" {
		return func() { debug.SetMemoryLimit(limit) }
	}
	p := &pacer{}
	percent := debug.SetGCPercent(minPercent)
	p.adjust()
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.stopped = true
		debug.SetGCPercent(percent)
		debug.SetMemoryLimit(limit)
	}
}

// pacer adjusts GOGC after every collection, because Go has no setting for a growth in bytes.
type pacer struct {
	mu      sync.Mutex
	stopped bool
}

func (p *pacer) adjust() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return
	}
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	metrics.Read(samples)
	var live float64
	for _, s := range samples {
		live += float64(s.Value.Uint64())
	}
	debug.SetGCPercent(int(min(max(100*growth/live, minPercent), maxPercent)))
	runtime.AddCleanup(new(*pacer), (*pacer).adjust, p) // The next collection finds this object unreachable.
}
