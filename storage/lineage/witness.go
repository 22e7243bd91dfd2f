package lineage

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/durable"
)

const (
	// maxReceipts bounds the receipts that pile up while heartbeats fail. A later commit implies the earlier ones.
	maxReceipts = 4096

	// maxServers bounds the servers that a testimony lists.
	maxServers = 16
)

// testimony is a row of lineage_witnesses, where its fields are explained.
type testimony struct {
	Beats                       int64
	SeenAt                      time.Time
	Servers, Proved             []time.Time
	LeftAt, ArrivedAt, MissedAt time.Time
	Stopped                     bool
}

// isOn reports whether the last heartbeat was committed on the server that started at the given time.
func (t testimony) isOn(server time.Time) bool {
	return len(t.Servers) > 0 && t.Servers[len(t.Servers)-1].Equal(server)
}

// lastBefore returns the time of the last heartbeat that was not committed on the given server.
func (t testimony) lastBefore(server time.Time) time.Time {
	if t.isOn(server) {
		return t.LeftAt
	}
	return t.SeenAt
}

// readWitnesses returns the testimonies that can matter.
func readWitnesses(ctx context.Context, tx pgx.Tx, last record, now server) ([]testimony, error) {
	rows, _ := tx.Query(ctx, `
		SELECT beats, seen_at, servers, proved, left_at, arrived_at, missed_at, stopped FROM lineage_witnesses
		WHERE missed_at > $1 OR $2 AND servers && $3`,
		last.acknowledgedAt, !now.sameRunAs(last.server), []time.Time{last.place.StartedAt, now.place.StartedAt})
	return pgx.CollectRows(rows, pgx.RowToStructByPos[testimony])
}

// Witness is a process's memory of its own commits. A heartbeat that survives proves all commits before it, so
// the witness keeps only the receipts since its last heartbeat. The zero value is ready to use.
type Witness struct {
	// started is true from the first heartbeat on, and positions while the server reveals WAL positions.
	started, positions atomic.Bool

	pauses pauseWatch

	receiptsMu sync.Mutex
	receipts   []durable.Receipt

	// mu serialises heartbeats, and guards the fields after it.
	mu        sync.Mutex
	id        uuid.UUID
	testimony testimony
	server    server

	// pausesAtBeat is the number of pauses before the last heartbeat.
	pausesAtBeat int

	// reprobe is true if the server may have begun to forbid a function.
	reprobe bool

	// pending holds the receipts that the next heartbeat must account for.
	pending []durable.Receipt
}

// WantsPositions reports whether receipts should include the WAL position. It is false for a nil Witness.
func (w *Witness) WantsPositions() bool { return w != nil && w.positions.Load() }

// Remember notes a commit that the server has acknowledged. It does nothing for a nil Witness.
func (w *Witness) Remember(r durable.Receipt) {
	if w == nil || !w.started.Load() || r.XID == 0 {
		return
	}
	w.receiptsMu.Lock()
	defer w.receiptsMu.Unlock()
	w.receipts = latest(append(w.receipts, r), maxReceipts)
}

func latest[T any](items []T, n int) []T { return items[max(0, len(items)-n):] }

// heartbeat is a transaction in which a witness testifies.
type heartbeat struct {
	// read returns the row of database_lineage.
	read func(context.Context, pgx.Tx) (record, error)

	// then, if set, runs after the testimony has been written.
	then func(ctx context.Context, tx pgx.Tx, last record, now server, beats int64) error

	stopping bool
}

// beat commits the process's testimony.
func (w *Witness) beat(ctx context.Context, inTx InTx, h heartbeat) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.started.Swap(true) {
		w.id = uuid.New()
	}
	var next testimony
	var now server
	var pauses int
	err := inTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		pauses = w.pauses.count()
		last, err := h.read(ctx, tx)
		if err != nil {
			return err
		}
		known := w.server
		if w.reprobe {
			known = server{}
		}
		if now, err = describe(ctx, tx, known); err != nil {
			return err
		}
		w.positions.Store(now.positions)
		if next, err = w.testify(ctx, tx, now, last.acknowledgedAt); err != nil {
			return err
		}
		// An earlier try may have committed a loss that this one no longer sees.
		_, err = tx.Exec(ctx, `
			INSERT INTO lineage_witnesses AS w (witness_id, beats, seen_at, servers, proved, left_at, arrived_at, missed_at, stopped)
			VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)
			ON CONFLICT (witness_id) DO UPDATE
			SET beats = $2, seen_at = $3, servers = $4, proved = $5, left_at = $6, arrived_at = $7,
				missed_at = greatest(w.missed_at, $8), stopped = $9`,
			w.id, next.Beats, next.SeenAt, next.Servers, next.Proved, next.LeftAt, next.ArrivedAt, next.MissedAt, h.stopping)
		if err != nil || h.then == nil {
			return err
		}
		return h.then(ctx, tx, last, now, next.Beats)
	})
	if w.reprobe = unavailableFunction(err); err == nil {
		w.testimony, w.server, w.pausesAtBeat, w.pending = next, now, pauses, nil
	}
	return err
}

// testify compares the process's memory with the database, and returns the testimony of the next heartbeat.
func (w *Witness) testify(ctx context.Context, tx pgx.Tx, now server, acknowledgedAt time.Time) (testimony, error) {
	w.receiptsMu.Lock()
	w.pending, w.receipts = latest(append(w.pending, w.receipts...), maxReceipts), nil
	w.receiptsMu.Unlock()

	t, current := w.testimony, now.place.StartedAt
	var missed, proved bool
	// An operator who has acknowledged the database since the last heartbeat has dealt with any loss.
	if t.Beats > 0 && t.SeenAt.After(acknowledgedAt) {
		var err error
		if missed, proved, err = w.examine(ctx, tx, now); err != nil {
			return t, err
		}
	}
	if missed {
		// The loss is dated at the last heartbeat, so that an acknowledgement which is committing right now covers it too.
		// The earlier server's clock may have been ahead, and a date in the future could not be acknowledged.
		t.MissedAt = slices.MinFunc([]time.Time{t.SeenAt, now.seenAt}, time.Time.Compare)
	}
	if !t.isOn(current) {
		if !proved && now.promotedSince(w.server) {
			t.Proved = nil
		}
		t.Servers = latest(append(slices.Clip(t.Servers), current), maxServers)
		t.Proved = latest(append(slices.Clip(t.Proved), current), maxServers)
		t.LeftAt, t.ArrivedAt = t.SeenAt, now.seenAt
		if w.pauses.count() != w.pausesAtBeat {
			t.LeftAt = time.Time{} // The server may have taken any number of commits while this process saw nothing.
		}
	}
	t.Beats, t.SeenAt = t.Beats+1, now.seenAt
	return t, nil
}

// examine looks for the last heartbeat, and for the later commits that another server acknowledged. proved is
// true if none of them can be missing.
//
// A server reuses the ids of lost transactions, so a status of "committed" is proof only if the server has also
// replayed the WAL in which the transaction took its id.
func (w *Witness) examine(ctx context.Context, tx pgx.Tx, now server) (missed, proved bool, err error) {
	var beats int64
	err = tx.QueryRow(ctx, `SELECT coalesce((SELECT beats FROM lineage_witnesses WHERE witness_id = $1), 0)`, w.id).Scan(&beats)
	// The ids and positions of one cluster mean nothing in another.
	if missed = beats < w.testimony.Beats; err != nil || missed || now.otherDatabaseThan(w.server) {
		return missed, false, err
	}
	proved = now.replayed != 0
	var xids []uint64
	for _, r := range w.pending {
		if r.Server != now.place.StartedAt.UnixMicro() {
			xids = append(xids, r.XID)
			proved = proved && r.Position != 0
			missed = missed || now.replayed != 0 && r.Position > now.replayed
		}
	}
	if missed || len(xids) == 0 {
		return missed, proved, nil
	}
	// pg_xact_status fails for an id that has not been assigned yet.
	available, err := optional(ctx, tx, `
		SELECT coalesce(bool_or(CASE WHEN x >= pg_snapshot_xmax(pg_current_snapshot()) THEN true ELSE pg_xact_status(x) <> 'committed' END), false)
		FROM unnest($1::bigint[]::text[]::xid8[]) AS x`, []any{xids}, &missed)
	return missed, proved && available, err
}
