package day

import (
	"context"
	"path/filepath"
	"regexp"
	"syscall"

	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/test/rig"
)

// crashed matches what the Go runtime prints when a program dies.
var crashed = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)

// start launches one of Waybill's servers, and returns once it listens.
func (w *warehouse) start(ctx context.Context, name, program string, args ...string) (*daemon.Program, error) {
	p, err := w.launch(ctx, name, program, args...)
	if err != nil {
		return nil, err
	}
	return p, p.AwaitService(ctx)
}

// launch runs a server until the test ends. Its log is in the day's directory.
func (w *warehouse) launch(ctx context.Context, name, program string, args ...string) (*daemon.Program, error) {
	p, err := rig.Launcher{Env: w.build.Env}.Launch(ctx, filepath.Join(w.dir, name+".log"), program, args...)
	if err != nil {
		return nil, err
	}
	w.t.Cleanup(func() {
		p.Stop(syscall.SIGTERM)
		require.Empty(w.t, crashed.FindString(rig.Log(w.t, p)), "%s crashed", name)
	})
	return p, nil
}
