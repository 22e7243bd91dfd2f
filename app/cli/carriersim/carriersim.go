// Package carriersim is the command that simulates carriers for demos and tests.
package carriersim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"waybill/internal/command"
	"waybill/simulator"
)

const description = "A carrier simulator. It serves the reference protocol, and real carriers' formats " +
	"under /easypost/v2, /usps, /ups, /fedex, /shipengine/v1 and /easyship/2023-01."

// Run executes the command line and returns the exit status. A cancelled ctx asks it to stop.
func Run(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) int {
	p := &command.Process{Ctx: ctx, Getenv: getenv, Stdout: stdout, Stderr: stderr, Now: time.Now}
	return command.Run(p, "carriersim", description, &settings{}, args)
}

// stopTimeout bounds the wait for in-flight responses at shutdown.
const stopTimeout = 5 * time.Second

// Run carries on until it is asked to stop, then finishes what was begun.
func (s settings) Run(p *command.Process) (err error) {
	encoding := zap.NewProductionEncoderConfig()
	encoding.EncodeTime = zapcore.RFC3339NanoTimeEncoder
	log := zap.New(zapcore.NewCore(
		zapcore.NewJSONEncoder(encoding), zapcore.Lock(zapcore.AddSync(p.Stderr)), zap.InfoLevel,
	)).Named("carriersim")
	// The address comes first: started twice by mistake, the second must not touch the ledger.
	listener, err := new(net.ListenConfig).Listen(p.Ctx, "tcp", s.Addr)
	if err != nil {
		return fmt.Errorf("listening on %s: %w", s.Addr, err)
	}
	carrier, err := simulator.Open(s.config(p.Now, log))
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	defer func() { err = errors.Join(err, carrier.Close()) }()

	server := &http.Server{
		Handler:           carrier,
		ReadHeaderTimeout: 10 * time.Second,
		ErrorLog:          zap.NewStdLog(log),
	}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	// A parent process may wait for this line and read the assigned port from it.
	fmt.Fprintf(p.Stdout, "carriersim: listening on http://%s\n", listener.Addr())

	select {
	case err := <-failed:
		return fmt.Errorf("serving: %w", err)
	case <-p.Ctx.Done():
	}
	carrier.Drain()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(p.Ctx), stopTimeout)
	defer cancel()
	if server.Shutdown(ctx) == nil {
		return nil
	}
	// Left over are connections on which nothing was ever asked, which Shutdown gives five seconds to.
	return server.Close()
}
