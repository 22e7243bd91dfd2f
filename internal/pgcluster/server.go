package pgcluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"

	"waybill/internal/daemon"
)

// StopMode is how a server is asked to stop.
type StopMode syscall.Signal

// The ways to stop, from the kindest.
const (
	// Fast ends all sessions, rolls back what they were at, and writes everything out.
	Fast = StopMode(syscall.SIGINT)

	// Immediate ends everything at once, as a crash would: the next start recovers from the log.
	Immediate = StopMode(syscall.SIGQUIT)

	// Kill ends only the main process. Each session exits at its next wait, and Restart waits for that.
	Kill = StopMode(syscall.SIGKILL)
)

// maxPorts is how many ports are tried: between finding a free one and Postgres taking it,
// somebody else may.
const maxPorts = 5

// errRetry marks a start that failed for a reason that passes: a port just taken, the last
// server's processes not gone yet.
var errRetry = errors.New("start can be tried again")

// startOnFreePort starts the server for the first time.
func (c *Cluster) startOnFreePort(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var err error
	for range maxPorts {
		if c.port, err = daemon.FreePort(ctx); err != nil {
			return err
		}
		if err = c.start(ctx); !errors.Is(err, errRetry) {
			return err
		}
	}
	return err
}

// startAgain starts a stopped server on its old port, and waits for what its predecessor left to
// go away: after a kill its children need a moment to notice. The caller holds mu.
func (c *Cluster) startAgain(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, daemon.StartTimeout)
	defer cancel()
	for {
		err := c.start(ctx)
		if !errors.Is(err, errRetry) || ctx.Err() != nil {
			return err
		}
	}
}

// start runs the server and returns when it takes connections. The caller holds mu.
func (c *Cluster) start(ctx context.Context) error {
	log, err := os.OpenFile(c.logFile(), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("opening the cluster's log: %w", err)
	}
	defer func() { _ = log.Close() }()
	begin, err := log.Seek(0, 2)
	if err != nil {
		return fmt.Errorf("opening the cluster's log: %w", err)
	}
	// Not bound to ctx: it ends when it is stopped, not when its starter's request is over.
	argv := append(slices.Clone(c.wrapper), c.Program("postgres"), "-D", c.dataDir(), "-p", strconv.Itoa(c.port))
	cmd := c.user.Command(context.WithoutCancel(ctx), c.dir, argv[0], argv[1:]...)
	if !c.config.Durable {
		// Tests' sessions are new, and what they touch of memory they touch for the first time: in large pages that
		// takes a tenth less of everything on a virtual machine. Other libraries than glibc know nothing of it.
		cmd.Env = append(cmd.Env, "GLIBC_TUNABLES=glibc.malloc.hugetlb=1")
	}
	cmd.Stdout, cmd.Stderr = log, log
	if c.server, err = daemon.Start(ctx, cmd, c.ping); err != nil {
		return c.explain(fmt.Errorf("starting postgres: %w", err), begin)
	}
	return nil
}

// saysReady looks into the file in which the server says how far it is, in the eighth line, as pg_ctl does: to be turned
// away costs the server a process. What a predecessor that was killed has left there may say so too.
func (c *Cluster) saysReady() bool {
	text, err := os.ReadFile(filepath.Join(c.dataDir(), "postmaster.pid"))
	if err != nil {
		return false
	}
	lines := strings.Split(string(text), "\n")
	return len(lines) > 7 && slices.Contains([]string{"ready", "standby"}, strings.TrimSpace(lines[7]))
}

// ping connects once, and makes sure that it is this cluster that answers: another program may
// have taken the port at the last moment.
func (c *Cluster) ping(ctx context.Context) error {
	if !c.saysReady() {
		return errors.New("it is starting")
	}
	conn, err := pgx.Connect(ctx, c.URL("postgres"))
	if err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	var dir string
	err = conn.QueryRow(ctx, `SELECT current_setting('data_directory')`).Scan(&dir)
	if err != nil {
		return fmt.Errorf("asking which cluster answers: %w", err)
	}
	if dir != c.dataDir() {
		return fmt.Errorf("another cluster answers, the one in %s", dir)
	}
	return nil
}

// explain adds what the server logged since begin, and whether another try may help.
func (c *Cluster) explain(err error, begin int64) error {
	text, readErr := os.ReadFile(c.logFile())
	if readErr != nil {
		return err
	}
	said := strings.TrimSpace(string(text[min(begin, int64(len(text))):]))
	passing := strings.Contains(said, "Is another postmaster already running on port") ||
		strings.Contains(said, "is still in use") ||
		strings.Contains(said, "Address already in use")
	if passing {
		return fmt.Errorf("%w: %w: %s", errRetry, err, said)
	}
	return fmt.Errorf("%w: %s", err, said)
}
