//go:build faultinject

package crash

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/test/testdb"
)

// way is a way to break a point.
type way struct {
	name     string
	quick    bool // played by make test-crash too
	action   fault.Action
	mode     mode
	patience time.Duration
	cut      *cut
}

// Patience with the database: a service that has some tries again by itself; one that has none
// leaves it to whoever asked.
const (
	patient   = 2 * time.Second
	impatient = time.Nanosecond
)

var (
	death = way{name: "death", quick: true, action: fault.Kill, patience: patient}

	// ways are all that is done to every point.
	ways = []way{
		death,
		{name: "failed", action: fault.Error, patience: patient},
		{name: "failed, no patience", action: fault.Error, patience: impatient},
		{name: "happened but failed", quick: true, action: fault.ErrorAfter, patience: patient},
		{name: "happened but failed, no patience", action: fault.ErrorAfter, patience: impatient},
		{name: "sleep beyond the lease", quick: true, action: fault.Pause, mode: napping, patience: patient},
		{name: "sleep to the end", action: fault.Pause, mode: oversleeping, patience: patient},
		{name: "delay", quick: true, action: fault.Pause, mode: dawdling, patience: patient},
	}

	crossed = way{name: "sleep across the other's lease", action: fault.Pause, mode: crossing, patience: patient}

	// cuts are done to every COMMIT besides.
	cuts = []way{
		{name: "connection lost before COMMIT", cut: &cut{}, patience: patient},
		{name: "answer to COMMIT lost", quick: true, cut: &cut{carriedOut: true}, patience: patient},
		{name: "answer to COMMIT lost, no patience", cut: &cut{carriedOut: true}, patience: impatient},
	}
)

// hit is a moment of a story: the nth time that a point is reached.
type hit struct {
	point string
	n     int
}

// cell is one story that is broken once, or twice.
type cell struct {
	class  carrier.Class
	script string
	hit    hit
	way    way

	// second is where the process that recovers is broken in the same way; nil: nowhere.
	second *hit
}

func (c cell) String() string {
	text := fmt.Sprintf("%s/%s/%s", c.class, c.script, c.way.name)
	if c.hit.point != "" {
		text += fmt.Sprintf(" at %s (%d)", c.hit.point, c.hit.n)
	}
	if c.second != nil {
		text += fmt.Sprintf(", then at %s (%d)", c.second.point, c.second.n)
	}
	return text
}

// alike are the events that know nothing of a carrier's class, nor of what it does with a call.
var alike = []string{"accept", "look_up_key", "read_answers", "revise", "revive", "ring", "ring_documents", "ring_events", "ring_voids", "sweep", "void", "webhook"}

func (h hit) alike() bool { return slices.Contains(alike, h.event()) }

// beforeBegin reports whether the point precedes a transaction. A death there leaves the same tables as one
// before its COMMIT.
func (h hit) beforeBegin() bool { return strings.HasSuffix(h.point, ".before_begin") }

func (h hit) event() string {
	event, _, _ := strings.Cut(h.point, ".")
	return event
}

// chosen tells whether the cell is played: by make crash all are. In a hurry, what knows nothing of classes dies and
// loses the answers to its COMMITs, in one class.
func (c cell) chosen() bool {
	quick := c.way.quick
	if c.hit.alike() {
		quick = quick && c.class == carrier.Blind && (c.way.name == death.name || c.way.cut != nil)
	}
	return c.promised() && (*full || quick)
}

// promised tells whether the laws are promised for the cell. A carrier without a key is not safe from
// a process that sleeps between its last look at the lease and the send until everybody else has
// given up on it (docs/operators/go-live.md, "Ways to pay twice"). Nor is an order that
// leaves a keyed carrier because lookups found nothing: the other carrier does not know the key.
func (c cell) promised() bool {
	sleepsLong := c.way.mode == oversleeping || c.way.mode == crossing
	return !sleepsLong || c.hit.point != "call.before_send" || c.class == carrier.Keyed && scenarios[c.script].caps != keyAndLookup
}

// outcome is what a cell showed.
type outcome struct {
	cell    cell
	broken  bool // the fault happened; both, of two
	first   []string
	second  []string
	failure string
	took    time.Duration
}

// report stands in for the test of one cell: thousands of them would drown the test's own output.
type report struct{ text string }

func (r *report) Errorf(format string, args ...any) { r.text += fmt.Sprintf(format, args...) }

// FailNow ends the goroutine that plays the cell.
func (r *report) FailNow() { runtime.Goexit() }

// stage is where cells are played one after another: a database.
type stage struct {
	t        *testing.T
	db, lent *pgxpool.Pool
	dir      string
	played   int

	// events may outlive their cell, because a dead process retries a transaction until its patience ends.
	events sync.WaitGroup
}

func newStage(t *testing.T) *stage {
	t.Helper()
	url := testdb.URL(t)
	st := &stage{t: t, db: testdb.Pool(t, url), lent: lend(t, url), dir: t.TempDir()}
	t.Cleanup(st.events.Wait)
	return st
}

// sharedTables are emptied after each cell, because their rows belong to no caller.
var sharedTables = []string{
	"river_job", "intent_searches", "risked_calls", "recoveries", "carrier_accounts", "webhook_endpoints", "webhook_deliveries",
	"dispatch_accounts", "dispatch_tickets", "dispatch_permits", "spend_reservations", "carrier_request_slots",
	"manifest_forms", "manifest_labels", "manifest_batches", "manifests",
	"unconfirmed_restart", "recovery_checks", "recovery_intents", "database_lineage",
}

// cellsKept limits how many earlier cells have their orders in a stage's database. Some queries read whole tables, so
// without a limit each cell would be slower than the one before.
const cellsKept = 100

// cleanUp prepares the stage for its next cell.
func (st *stage) cleanUp() error {
	if err := st.awaitSessions(); err != nil {
		return err
	}
	sql := "DELETE FROM " + strings.Join(sharedTables, "; DELETE FROM ")
	if st.played++; st.played%cellsKept == 0 {
		sql = "TRUNCATE label_intents, idempotency_keys, labels, " + strings.Join(sharedTables, ", ") + " CASCADE"
	}
	_, err := st.db.Exec(ctx, sql)
	return err
}

// awaitSessions waits for the transactions of the ended processes. The server goes on with a statement after its client has
// left, and that could deadlock with the clean-up or write after it.
func (st *stage) awaitSessions() error {
	for deadline := time.Now().Add(hung); ; <-time.After(time.Millisecond) {
		var running *string
		err := st.db.QueryRow(ctx, `
			SELECT min(query) FROM pg_stat_activity
			WHERE datname = current_database() AND backend_type = 'client backend' AND xact_start IS NOT NULL AND pid <> pg_backend_pid()`,
		).Scan(&running)
		if err != nil || running == nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("a transaction outlives its process: %s", *running)
		}
	}
}

// orders makes order ids.
var orders atomic.Int64

// playUntilBroken plays a cell up to three times if it passes without reaching its fault. Real time counts on a story's clock,
// so a story that stalls for two seconds polls once less, and misses a fault at its last poll.
func (st *stage) playUntilBroken(c cell) outcome {
	o := st.play(c)
	for tries := 1; tries < 3 && !o.broken && o.failure == ""; tries++ {
		o = st.play(c)
	}
	return o
}

// play plays a cell.
func (st *stage) play(c cell) outcome {
	began := time.Now()
	n := orders.Add(1)
	r := &report{}
	turned := &atomic.Int64{}
	log := &logged{}
	w := &world{
		t: r, db: st.db, lent: st.lent, dir: st.dir, events: &st.events, caller: fmt.Sprintf("caller-%d", n), class: string(c.class),
		now:    func() time.Time { return time.Now().Add(time.Duration(turned.Load())) },
		turned: turned, log: log, logger: newLogger(log), patience: c.way.patience, mode: c.way.mode,
	}
	if w.patience == 0 {
		w.patience = patient
	}
	w.witness = newWitness(c.class, w.now, slices.Clone(scripts[c.script]))
	if c.hit.point != "" {
		w.first = []breakage{{Fault: fault.Fault{Point: c.hit.point, Hit: c.hit.n, Action: c.way.action}, cut: c.way.cut}}
	}
	if c.second != nil {
		w.next = []breakage{{Fault: fault.Fault{Point: c.second.point, Hit: c.second.n, Action: c.way.action}}}
	}
	s := newStory(w, n)
	s.vary(scenarios[c.script])
	s.listener = listen(w)
	s.restored = c.script == "Restored"
	if c.script == "Deferred" {
		s.deferred = 1
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.play()
		s.requireLaws()
		s.requireDispatched(c.hit.point == "")
	}()
	<-done
	o := outcome{cell: c, failure: r.text, broken: w.broke(c)}
	for i, p := range w.processes {
		switch i {
		case 0:
			o.first = p.points()
		case 1:
			o.second = p.points()
		}
		if err := p.end(); err != nil {
			o.failure += fmt.Sprintf("\nending process %s: %v", p.name, err)
		}
	}
	if o.failure != "" {
		o.failure += "\n" + log.String()
	}
	s.listener.server.Close()
	if err := st.cleanUp(); err != nil {
		o.failure += "\n" + err.Error()
	}
	o.took = time.Since(began)
	return o
}

// broke tells whether the cell's faults have happened.
func (w *world) broke(c cell) bool {
	counts := func(i int, h hit) bool {
		n := 0
		for _, p := range w.processes[i].points() {
			if p == h.point {
				n++
			}
		}
		return n >= h.n
	}
	switch {
	case c.hit.point == "":
		return true
	case len(w.processes) == 0 || !counts(0, c.hit):
		return false
	case c.second != nil:
		return len(w.processes) > 1 && counts(1, *c.second)
	default:
		return c.way.cut == nil || w.processes[0].cut.Load() == nil
	}
}
