// Command bench measures the service as it would run: real programs, a Postgres that flushes every
// commit, a carrier that takes its time, and the callers, all on this machine. It is a module of its own,
// because what the service is compared with is none of its dependencies.
package main

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"waybill/internal/platform/command"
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
