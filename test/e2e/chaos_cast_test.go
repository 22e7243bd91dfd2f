package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"waybill/internal/daemon"
	"waybill/test/load"
)

// player is one place in the cast: a program that is started again whenever it ends, as a
// supervisor does in production.
type player struct {
	name, program string
	args, env     []string
	dir           string // of logs

	// apart is true for a program in a session of its own, as a service manager starts it: Linux shares
	// the processors out among sessions first, and only then within each.
	apart bool

	// first is true for a program apart that gets its processor before the others: see load.GoFirst.
	first bool

	mu       sync.Mutex
	binaries string // the build to start next
	current  *life
	lives    []*life
	closing  bool
	ended    chan struct{} // closed when the last life is over
}

// life is one run of a player's program, from its start to its end.
type life struct {
	*daemon.Program

	announced atomic.Bool // its addresses are known
	stopped   atomic.Bool // the test has killed it, or asked it to stop
}

// restartDelay is what a supervisor waits before it starts a program again.
const restartDelay = 50 * time.Millisecond

func newPlayer(dir, name, program string, env []string, args ...string) *player {
	return &player{
		name: name, program: program, args: args, env: env, dir: dir, binaries: binaries,
		ended: make(chan struct{}),
	}
}

// supervise keeps the program running until close.
func (m *player) supervise() {
	defer close(m.ended)
	for {
		l, err := m.begin()
		if err != nil {
			return // It is closing, or nothing can be started any more: no life will be ready.
		}
		if m.program != "carriersim" { // It has no admin listener.
			l.announced.Store(l.AwaitService(context.Background()) == nil)
		}
		l.Wait()
		timer := time.NewTimer(restartDelay)
		<-timer.C
	}
}

// errClosing ends the supervision.
var errClosing = fmt.Errorf("the cast is closing")

func (m *player) begin() (*life, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closing {
		return nil, errClosing
	}
	path := filepath.Join(m.dir, fmt.Sprintf("%s-%d.log", m.name, len(m.lives)+1))
	build := launcher(m.binaries, append([]string{"TMPDIR=" + m.dir}, m.env...))
	build.OwnSession = m.apart
	p, err := build.Launch(context.Background(), path, m.program, m.args...)
	if err != nil {
		return nil, err
	}
	if m.first {
		_ = load.GoFirst(p.PID()) // Where the system has no such thing, everybody waits alike.
	}
	l := &life{Program: p}
	m.current = l
	m.lives = append(m.lives, l)
	return l, nil
}

// now is the present life; nil before the first.
func (m *player) now() *life {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.current
}

// all is every life so far.
func (m *player) all() []*life {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]*life(nil), m.lives...)
}

// use makes every later life one of another build.
func (m *player) use(binaries string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.binaries = binaries
}

// close stops the program gracefully, for good.
func (m *player) close() {
	m.mu.Lock()
	m.closing = true
	l := m.current
	m.mu.Unlock()
	if l != nil {
		l.stop()
	}
	<-m.ended
}

// address is where the present life can be reached by callers, or "".
func (m *player) address() string {
	l := m.now()
	if l == nil || !l.Running() || !l.announced.Load() {
		return ""
	}
	return l.URL
}

// crash kills the program, and reports whether that is what it died of.
func (l *life) crash() bool {
	l.stopped.Store(true)
	if l.Signal(syscall.SIGKILL) != nil {
		return false
	}
	status, known := l.Wait().Sys().(syscall.WaitStatus)
	return known && status.Signal() == syscall.SIGKILL
}

// stop asks the program to stop, and kills it if it does not.
func (l *life) stop() {
	l.stopped.Store(true)
	_ = l.Terminate() // An injected fault may prevent a graceful stop.
}

// byItself tells whether the program had begun to serve and then ended though nobody ended it.
func (l *life) byItself() bool { return !l.Running() && !l.stopped.Load() && l.announced.Load() }

// ready tells whether the program says that it can serve.
func (l *life) ready(ctx context.Context) bool {
	return l.announced.Load() && l.Running() && isReady(ctx, l.Program)
}

// vitals are what a program takes up.
type vitals struct {
	goroutines, descriptors int
	resident                int64
}

// measure reads a program's vitals and one more of its gauges.
func (l *life) measure(ctx context.Context) (vitals, map[string]float64, error) {
	if !l.announced.Load() {
		return vitals{}, nil, fmt.Errorf("%s does not listen yet", l.Name)
	}
	_, text, err := get(ctx, l.AdminURL+"/metrics")
	if err != nil {
		return vitals{}, nil, err
	}
	values := map[string]float64{}
	for text := range strings.Lines(string(text)) {
		if match := sample.FindStringSubmatch(text); match != nil {
			values[match[1]], _ = strconv.ParseFloat(match[2], 64) // Prometheus wrote it.
		}
	}
	return vitals{
		goroutines:  int(values["go_goroutines"]),
		descriptors: int(values["process_open_fds"]),
		resident:    int64(values["process_resident_memory_bytes"]),
	}, values, nil
}

var sample = regexp.MustCompile(`^([a-z_]+(?:\{[^}]*\})?) (\S+)\s*$`)

// get uses a connection of its own, because a kept one would count as a descriptor of the program.
func get(ctx context.Context, url string) (status int, body []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, nil, err
	}
	resp, err := oneShotClient().Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	return resp.StatusCode, body, err
}
