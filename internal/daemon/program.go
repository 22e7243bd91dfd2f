package daemon

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

const (
	// lineTimeout covers the start of a program on a very busy machine.
	lineTimeout = 2 * time.Minute

	// drainTimeout is more than a worker needs to finish its calls under the default lease.
	drainTimeout = 45 * time.Second
)

// Program is a process that reports its state in a log, as Waybill's own programs do.
type Program struct {
	*Process

	Name, LogPath string

	// AwaitService sets the addresses. A worker has only AdminURL.
	URL, AdminURL, GRPCAddr string

	// logStart skips what earlier runs wrote to the same file.
	logStart int64
}

// Launch starts cmd, and appends its output to a file. The program writes to the file directly, so a kill loses no line.
func Launch(name, logPath string, cmd *exec.Cmd) (*Program, error) {
	log, err := os.OpenFile(logPath, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the log of %s: %w", name, err)
	}
	defer func() { _ = log.Close() }() // The process has its own descriptor.
	p := &Program{Name: name, LogPath: logPath}
	if p.logStart, err = log.Seek(0, io.SeekEnd); err != nil {
		return nil, fmt.Errorf("opening the log of %s: %w", name, err)
	}
	cmd.Stdout, cmd.Stderr = log, log
	if p.Process, err = spawn(cmd); err != nil {
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}
	return p, nil
}

// Log returns what the program has printed so far.
func (p *Program) Log() (string, error) {
	log, err := os.Open(p.LogPath)
	if err != nil {
		return "", err
	}
	defer func() { _ = log.Close() }() // It was only read.
	text, err := io.ReadAll(io.NewSectionReader(log, p.logStart, math.MaxInt64))
	return string(text), err
}

// LastLine returns the last line of the log, where a program says why it exited.
func (p *Program) LastLine() string {
	text, err := p.Log()
	if err != nil {
		return err.Error()
	}
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// AwaitLine returns the first complete line of the log that contains one of the markers.
func (p *Program) AwaitLine(ctx context.Context, markers ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, lineTimeout)
	defer cancel()
	for {
		running := p.Running() // Checked first, because the program may print the line just before it exits.
		text, err := p.Log()
		if err != nil {
			return "", err
		}
		for line := range strings.Lines(text) {
			for _, marker := range markers {
				if strings.Contains(line, marker) && strings.HasSuffix(line, "\n") {
					return strings.TrimSpace(line), nil
				}
			}
		}
		if !running {
			return "", fmt.Errorf("%s ended unexpectedly (%s): %s", p.Name, p.Wait(), p.LastLine())
		}
		select {
		case <-time.After(readyPoll):
		case <-ctx.Done():
			return "", fmt.Errorf("waiting for %s to log %s: %w; its log is %s", p.Name, strings.Join(markers, " or "), ctx.Err(), p.LogPath)
		}
	}
}

// AwaitService waits until the program has logged its addresses, and stores them. The API and the worker log them
// as JSON. A simulated carrier prints "listening on" and its URL.
func (p *Program) AwaitService(ctx context.Context) error {
	const plain = "listening on http"
	line, err := p.AwaitLine(ctx, `"msg":"listening"`, `"msg":"working"`, plain)
	if err != nil {
		return err
	}
	if _, rest, ok := strings.Cut(line, plain); ok {
		p.URL = "http" + rest
		return nil
	}
	var addrs struct {
		API   string `json:"api_addr"`
		Admin string `json:"admin_addr"`
		GRPC  string `json:"grpc_addr"`
	}
	if err := json.Unmarshal([]byte(line), &addrs); err != nil {
		return fmt.Errorf("reading the addresses of %s from %q: %w", p.Name, line, err)
	}
	if addrs.API != "" {
		p.URL = "http://" + addrs.API
	}
	p.AdminURL, p.GRPCAddr = "http://"+addrs.Admin, addrs.GRPC
	return nil
}

// Terminate asks the program to stop, even if it is paused, and then calls AwaitExit.
func (p *Program) Terminate() error {
	_, _ = p.Signal(syscall.SIGCONT), p.Signal(syscall.SIGTERM) // It may have exited already.
	return p.AwaitExit()
}

// AwaitExit waits for the program to exit with any status. It returns an error if the program had to be killed.
func (p *Program) AwaitExit() error {
	select {
	case <-p.done:
		return nil
	case <-time.After(drainTimeout):
		p.Kill()
		return fmt.Errorf("%s did not stop within %s and was killed; its log is %s", p.Name, drainTimeout, p.LogPath)
	}
}
