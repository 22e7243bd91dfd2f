package pgcluster

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// clockSource makes a library for LD_PRELOAD. What there is of the kind reads a file whenever the time is asked for, and
// asks for memory to do so; Postgres asks in signal handlers too, and now and then was gone.
//
//go:embed clock/clock.c
var clockSource string

// SetClock makes the server's clock wrong by offset from now on, in every session at once: 0
// makes it right again. Nobody else's clock changes. The cluster must have been started with
// a Clock; a restart keeps the offset.
func (c *Cluster) SetClock(offset time.Duration) error {
	if !c.config.Clock {
		return errors.New("only a cluster with a Clock of its own can have it set")
	}
	file, err := os.OpenFile(c.clockFile(), os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("setting the cluster's clock: %w", err)
	}
	// Written in place, because the sessions share its memory.
	_, err = file.Write(binary.NativeEndian.AppendUint64(nil, uint64(offset))) //nolint:gosec // The same bits.
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("setting the cluster's clock: %w", err)
	}
	return nil
}

func (c *Cluster) clockFile() string { return filepath.Join(c.dir, "clock") }

// clockEnv is the environment of a server with a clock of its own: a library that stands between it
// and the system's. Durations are measured as before, and the environment of programs that libc's
// clock does not serve, like Go's, means nothing.
func (c *Cluster) clockEnv(ctx context.Context) ([]string, error) {
	if !c.config.Clock {
		return nil, nil
	}
	library := c.clockFile() + ".so"
	if _, err := os.Stat(library); err != nil {
		if err := errors.Join(c.SetClock(0), buildClock(ctx, library)); err != nil {
			return nil, err
		}
	}
	return []string{"LD_PRELOAD=" + library, "CLOCK_OFFSET=" + c.clockFile()}, nil
}

func buildClock(ctx context.Context, library string) error {
	compiler := cmp.Or(os.Getenv("CC"), "cc")
	cmd := exec.CommandContext(ctx, compiler, "-shared", "-fPIC", "-O2", "-o", library, "-x", "c", "-", "-ldl")
	cmd.Stdin = strings.NewReader(clockSource)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("building the cluster's clock, which takes a C compiler: %w\n%s", err, out)
	}
	return nil
}
