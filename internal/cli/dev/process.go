package dev

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"waybill/internal/platform/command"
)

const (
	// startTimeout is how long a service may take until it says that it listens.
	startTimeout = 30 * time.Second

	// stopTimeout is more than a worker needs to finish its calls under the default lease.
	stopTimeout = 45 * time.Second

	pollInterval = 20 * time.Millisecond
)

// process is one running program of ours. What it prints goes to its log.
type process struct {
	name string
	log  string
	cmd  *exec.Cmd

	// output reads what the log has gained since the program started. Earlier runs wrote to the same file.
	output io.Reader

	// ended is closed when it has ended; cmd.ProcessState then says how.
	ended chan struct{}
}

// startProcess starts a program in a process group of its own, so that Ctrl-C in a terminal does not
// reach it: we stop what we have started, in order.
func startProcess(name, program string, args, env []string, log string) (*process, error) {
	file, err := os.OpenFile(log, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the log of %s: %w", name, err)
	}
	end, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("opening the log of %s: %w", name, err), file.Close())
	}
	p := &process{name: name, log: log, output: io.NewSectionReader(file, end, math.MaxInt64), ended: make(chan struct{})}
	p.cmd = exec.Command(program, args...) //nolint:noctx // ends when it is stopped, not when somebody's context does
	p.cmd.Env = env
	p.cmd.Stdout, p.cmd.Stderr = file, file
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := p.cmd.Start(); err != nil {
		return nil, errors.Join(fmt.Errorf("starting %s: %w", name, err), file.Close())
	}
	go func() {
		_ = p.cmd.Wait() // how it ended is read from its state
		_ = file.Close() // what could not be written to a log is not worth failing for
		close(p.ended)
	}()
	return p, nil
}

// await returns the first line for which match returns a value.
func (p *process) await(ctx context.Context, match func(line []byte) (string, bool)) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	var text []byte
	for {
		more, _ := io.ReadAll(p.output) // The log is closed once the program has ended.
		text = append(text, more...)
		for line := range bytes.Lines(text) {
			line, complete := bytes.CutSuffix(line, []byte("\n"))
			if value, ok := match(line); ok && complete {
				return value, nil
			}
		}
		select {
		case <-time.After(pollInterval):
		case <-p.ended:
			return "", fmt.Errorf("%s ended while it was starting (%s): %s", p.name, p.cmd.ProcessState, p.lastWords())
		case <-ctx.Done():
			return "", fmt.Errorf("waiting for %s to start: %w; its log is %s", p.name, ctx.Err(), p.log)
		}
	}
}

// lastWords are the last line of the log, where a program says why it gave up.
func (p *process) lastWords() string {
	text, err := os.ReadFile(p.log)
	if err != nil {
		return ""
	}
	lines := bytes.Split(bytes.TrimSpace(text), []byte("\n"))
	return string(lines[len(lines)-1])
}

// stop asks it to end, and insists if it does not.
func (p *process) stop() error {
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // an error means that it has ended
	select {
	case <-p.ended:
		return nil
	case <-time.After(stopTimeout):
		p.kill()
		return fmt.Errorf("%s did not stop within %s and was killed; its log is %s", p.name, stopTimeout, p.log)
	}
}

// kill ends it as a power cut would: it cannot finish, store or say anything.
func (p *process) kill() {
	_ = p.cmd.Process.Kill() // an error means that it has ended
	<-p.ended
}

// pid is its process id.
func (p *process) pid() int { return p.cmd.Process.Pid }

// commandLine returns how to start one of Waybill's programs: as a subcommand of the waybill binary,
// or as a file beside the dev binary.
func commandLine(ctx context.Context, name string, args []string) (path string, allArgs []string, err error) {
	self, err := os.Executable()
	if err != nil {
		return "", nil, fmt.Errorf("finding the programs: %w", err)
	}
	if command.Parent(ctx) != "" {
		return self, append([]string{name}, args...), nil
	}
	path = filepath.Join(filepath.Dir(self), name)
	if _, err := os.Stat(path); err != nil {
		return "", nil, fmt.Errorf("the program %s is not built: run `make build`", path)
	}
	return path, args, nil
}
