package service

import (
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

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

	// paceInterval is shorter than the time that a busy process takes to allocate growth.
	paceInterval = 50 * time.Millisecond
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
	percent := debug.SetGCPercent(minPercent)
	done := make(chan struct{})
	var pacer sync.WaitGroup
	pacer.Go(func() { pace(done) })
	return func() {
		close(done)
		pacer.Wait()
		debug.SetGCPercent(percent)
		debug.SetMemoryLimit(limit)
	}
}

// pace adjusts GOGC to the live heap until done is closed, because Go has no setting for a growth in bytes. It polls,
// because a cleanup or a finalizer runs only once its object has been swept, which a busy process delays until the
// next collection is due.
func pace(done <-chan struct{}) {
	ticker := time.NewTicker(paceInterval)
	defer ticker.Stop()
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	for current := minPercent; ; {
		metrics.Read(samples)
		var live float64
		for _, s := range samples {
			live += float64(s.Value.Uint64())
		}
		if percent := int(min(max(100*growth/live, minPercent), maxPercent)); percent != current {
			debug.SetGCPercent(percent) // This stops the world.
			current = percent
		}
		select {
		case <-done:
			return
		case <-ticker.C:
		}
	}
}
