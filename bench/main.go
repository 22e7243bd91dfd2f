// Command bench measures the service as it would run: real programs, a Postgres that flushes every
// commit, a carrier that takes its time, and the callers, all on this machine. It is a module of its own,
// because what the service is compared with is none of its dependencies.
//
// The carrier takes 750 to 1,250 ms, uses TLS and returns 25 KB documents that cannot be compressed. The light profile
// has 50 to 80 ms, no TLS and 609 bytes. Waybill and Postgres have their default settings, except for the limits on one caller's rate.
// Orders have no price limit, which would add a quote.
//
// Added latency starts when an order is due, so a stalled client counts. The carrier records when it received and responded
// to each request, and that time is subtracted. Each rate is measured after a warm-up at the same rate. A burst has 256
// clients that order as fast as they can, and its throughput runs from the first order to the last label or download.
// A part fails unless every accepted order gets exactly one label.
package main

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"waybill/internal/command"
)

func main() {
	// The load is small enough for one processor, and threads that look for work on the others take them
	// from what is measured.
	runtime.GOMAXPROCS(1)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	p := &command.Process{Ctx: ctx, Getenv: os.Getenv, Stdout: os.Stdout, Stderr: os.Stderr, Now: time.Now}
	status := command.Run(p, "bench", "Measure what the service does on this machine.", &settings{}, os.Args[1:])
	stop()
	os.Exit(status)
}
