package main

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// startTimeout covers the start of a program on a busy machine.
	startTimeout = 30 * time.Second

	// stopTimeout is more than a worker needs to finish its calls.
	stopTimeout = 45 * time.Second

	// look is how often what another process does is looked at.
	look = 20 * time.Millisecond
)

// program is one running program. What it prints is in its log.
type program struct {
	name, log string
	cmd       *exec.Cmd
	done      chan struct{} // closed when it has ended

	// url is where its callers reach it; admin is where operators do.
	url, admin, grpcAddr string
}

// start starts a program in a session of its own, as a service manager does: Linux shares the processors
// out among sessions first. It ends with us, however we end.
func start(path, log string, env []string, args ...string) (*program, error) {
	file, err := os.Create(log)
	if err != nil {
		return nil, fmt.Errorf("making a log: %w", err)
	}
	defer func() { _ = file.Close() }() // The program has it.
	cmd := exec.Command(path, args...)  //nolint:noctx // It is stopped by signals, as in production.
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME")}, env...)
	cmd.Stdout, cmd.Stderr = file, file
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting %s: %w", path, err)
	}
	p := &program{name: filepath.Base(path), log: log, cmd: cmd, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		_ = cmd.Wait() // How it ended stands in its state.
	}()
	return p, nil
}

// awaitLine waits for the line of the log with which a program says that it serves.
func (p *program) awaitLine(ctx context.Context, marker string) (line []byte, err error) {
	err = p.await(ctx, "logs "+marker, func() bool {
		text, _ := os.ReadFile(p.log) // It was made before the program.
		for l := range bytes.Lines(text) {
			if bytes.Contains(l, []byte(marker)) && l[len(l)-1] == '\n' {
				line = l
				return true
			}
		}
		return false
	})
	return line, err
}

// awaitService waits until one of our services serves, and learns its addresses.
func (p *program) awaitService(ctx context.Context, msg string) error {
	line, err := p.awaitLine(ctx, fmt.Sprintf(`"msg":%q`, msg))
	if err != nil {
		return err
	}
	var said struct {
		APIAddr   string `json:"api_addr"`
		GRPCAddr  string `json:"grpc_addr"`
		AdminAddr string `json:"admin_addr"`
	}
	if err := json.Unmarshal(line, &said); err != nil {
		return fmt.Errorf("reading where %s listens from %q: %w", p.name, line, err)
	}
	p.url, p.admin, p.grpcAddr = "http://"+said.APIAddr, "http://"+said.AdminAddr, said.GRPCAddr
	return nil
}

// await waits until something holds, for as long as the program runs.
func (p *program) await(ctx context.Context, what string, holds func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	ticker := time.NewTicker(look)
	defer ticker.Stop()
	for !holds() {
		select {
		case <-ticker.C:
		case <-p.done:
			return fmt.Errorf("%s ended before it %s (%s); see %s", p.name, what, p.cmd.ProcessState, p.log)
		case <-ctx.Done():
			return fmt.Errorf("waiting until %s %s: %w; see %s", p.name, what, ctx.Err(), p.log)
		}
	}
	return nil
}

// stop asks it to end, and insists if it does not.
func (p *program) stop() error {
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // An error means that it has ended.
	select {
	case <-p.done:
	case <-time.After(stopTimeout):
		p.kill()
		return fmt.Errorf("%s did not stop within %s; see %s", p.name, stopTimeout, p.log)
	}
	if p.cmd.ProcessState.ExitCode() != 0 {
		return errors.New(p.name + " ended badly (" + p.cmd.ProcessState.String() + "); see " + p.log)
	}
	return nil
}

// kill ends it as a crash would.
func (p *program) kill() {
	_ = p.cmd.Process.Kill() // An error means that it has ended.
	<-p.done
}

func (p *program) pid() int { return p.cmd.Process.Pid }

// metric reads one value of what a service tells its operators.
func (p *program) metric(ctx context.Context, name string) (float64, error) {
	_, text, err := fetch(ctx, http.DefaultClient, http.MethodGet, p.admin+"/metrics", nil, nil)
	if err != nil {
		return 0, fmt.Errorf("reading the metrics of %s: %w", p.name, err)
	}
	for line := range strings.Lines(string(text)) {
		if value, found := strings.CutPrefix(line, name+" "); found {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("%s has no metric %s", p.name, name)
}

// fetch sends an HTTP request and reads the whole response.
func fetch(ctx context.Context, client *http.Client, method, url string, header http.Header, body []byte) (status int, response []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	maps.Copy(req.Header, header)
	resp, err := client.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	response, err = io.ReadAll(resp.Body)
	return resp.StatusCode, response, err
}
