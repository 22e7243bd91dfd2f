package manifest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/internal/uuids"
	"waybill/outbox/jobs"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/storage/audit"
)

// createLock is the advisory lock under which manifests are created. They are rare, and two that overlap
// would otherwise fail on each other's labels.
const createLock = 0x77617962_6d616e69

// retryClosing is how long a caller should wait for an earlier close of the same account.
const retryClosing = 5 * time.Second

// Create commits a manifest with its labels and jobs. If the key has been used for the same request, it
// returns that manifest as it is now, and replayed is true.
func (s *Service) Create(ctx context.Context, scope query.Scope, r Request) (m Manifest, replayed bool, err error) {
	c := creation{Service: s, id: uuid.NewV7(), scope: scope, key: r.Key, hash: s.fingerprint(scope, r)}
	if err := c.run(audit.WithDefaultActor(ctx, scope.CallerID), r); err != nil {
		return m, false, err
	}
	m, err = s.Get(ctx, scope, c.stored)
	return m, c.stored != c.id, err
}

// creation is one call of Create.
type creation struct {
	*Service

	scope     query.Scope
	id        uuid.UUID
	key       string
	hash      []byte
	selection selection
	accepted  []uuid.UUID

	// stored is the manifest that has the key, and storedHash is the fingerprint of its request.
	stored     uuid.UUID
	storedHash []byte
}

func (c *creation) run(ctx context.Context, r Request) error {
	// A driver may be waiting, so a new manifest does not queue behind its caller's lists.
	leave, err := c.conns.Acquire(ctx, c.scope.CallerID+" manifests")
	if err != nil {
		return fmt.Errorf("creating a manifest: %w", err)
	}
	defer leave()
	// A replay comes before validation, because its account may have been removed since.
	if err := c.txn.InPlainTx(ctx, c.readKey); err != nil {
		return fmt.Errorf("reading a manifest's key: %w", err)
	}
	if c.stored == uuid.Nil() {
		if err := c.validate(r); err != nil {
			return err
		}
		if c.selection, err = c.selectLabels(ctx, c.scope, r); err != nil {
			return err
		}
		c.accepted = accept(c.selection.labels, c.scope, r.IncludeStopped)
		if err := c.txn.InTx(context.WithoutCancel(ctx), "manifest_create", c.store); err != nil {
			return fmt.Errorf("creating a manifest: %w", err)
		}
	}
	// This is checked after the commit, because only then is the other manifest known to be durable.
	if !bytes.Equal(c.storedHash, c.hash) {
		return problem.Refuse(problem.IdempotencyKeyReused,
			fmt.Sprintf("This key was used for manifest %s, with a different request. Use a new key.", c.stored))
	}
	return nil
}

func (c *creation) readKey(ctx context.Context, tx pgx.Tx) error {
	c.stored = uuid.Nil()
	err := tx.QueryRow(ctx, `SELECT manifest_id, request_hash FROM manifests WHERE caller_id = $1 AND idem_key = $2`,
		c.scope.CallerID, c.key).Scan(&c.stored, &c.storedHash)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil
	}
	return err
}

func (c *creation) store(ctx context.Context, tx pgx.Tx) error {
	if _, err := tx.Exec(ctx, `SELECT pg_advisory_xact_lock($1)`, int64(createLock)); err != nil {
		return err
	}
	if err := c.readKey(ctx, tx); err != nil || c.stored != uuid.Nil() {
		return err
	}
	if err := c.refreshBatches(ctx, tx); err != nil {
		return err
	}
	p, refusal := c.selection.plan()
	if refusal != nil {
		return refusal
	}
	if err := c.refuseSecondClose(ctx, tx, p); err != nil {
		return err
	}
	c.stored, c.storedHash = c.id, c.hash
	return c.insert(ctx, tx, p)
}

// refreshBatches notes which labels another manifest has taken since they were read. Holds and voids need
// no second look here, because the worker checks them before it sends.
func (c *creation) refreshBatches(ctx context.Context, tx pgx.Tx) error {
	labels := c.selection.labels
	rows, _ := tx.Query(ctx, `
		SELECT l.n, ml.batch_id
		FROM unnest($1::uuid[]) WITH ORDINALITY AS l (label_id, n), `+placeOfLabel("l"), labelIDs(labels))
	var n int
	var batchID uuid.UUID
	_, err := pgx.ForEachRow(rows, []any{&n, &batchID}, func() error {
		labels[n-1].batchID = batchID
		return nil
	})
	return err
}

// refuseSecondClose refuses to close an account and date whose earlier close is pending. That one would
// take the new batch's labels.
func (c *creation) refuseSecondClose(ctx context.Context, tx pgx.Tx, p plan) error {
	for _, labels := range p.batches {
		g := labels[0].group
		if !g.rules.WholeAccount {
			continue
		}
		var pending bool
		if err := tx.QueryRow(ctx, `
			SELECT EXISTS (SELECT FROM manifest_batches WHERE carrier = $1 AND group_hash = $2 AND whole_account AND state = 'pending')`,
			g.carrier, g.hash[:]).Scan(&pending); err != nil {
			return err
		}
		if pending {
			return problem.Refuse(problem.ManifestBlocked, fmt.Sprintf(
				"Account %s is already being closed for %s. Retry when that manifest has finished.", c.carriers.Name(g.carrier), labels[0].shipDate)).
				After(retryClosing)
		}
	}
	return nil
}

func (c *creation) insert(ctx context.Context, tx pgx.Tx, p plan) error {
	batch := &pgx.Batch{}
	batch.Queue(`INSERT INTO manifests (manifest_id, caller_id, idem_key, request_hash, truncated, accepted_labels) VALUES ($1, $2, $3, $4, $5, $6)`,
		c.id, c.scope.CallerID, c.key, c.hash, p.truncated, c.accepted)
	queueEntries(batch, c.id, nil, p.leftOff)
	var sends []jobs.SendManifest
	total := 0
	for i, labels := range p.batches {
		g, id := labels[0].group, uuids.NewV5(c.id, strconv.Itoa(i))
		batch.Queue(`
			INSERT INTO manifest_batches (batch_id, manifest_id, batch_no, carrier, account, ship_date, group_hash, whole_account, reason)
			VALUES ($1, $2, $3, $4, $5, $6::text::date, $7, $8, $9)`,
			id, c.id, i+1, g.carrier, g.account, labels[0].shipDate, g.hash[:], g.rules.WholeAccount, reasonQueued)
		queueEntries(batch, c.id, &id, entriesOf(labels))
		sends, total = append(sends, jobs.SendManifest{BatchID: id, Carrier: g.carrier}), total+len(labels)
	}
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return err
	}
	if err := audit.Record(ctx, tx, audit.CreateManifest, c.id.String(), audit.Count(int64(total), "label")); err != nil {
		return err
	}
	return jobs.Insert(ctx, tx, c.river, sends)
}

// entriesOf returns the entries that put the labels on a batch.
func entriesOf(labels []*label) []entry {
	return columns.Values(labels, func(l **label) entry { return entry{labelID: (*l).id, caller: (*l).caller} })
}

// queueEntries puts labels on a batch or leaves them off, whether or not the manifest lists them already.
func queueEntries(batch *pgx.Batch, manifestID uuid.UUID, batchID *uuid.UUID, entries []entry) {
	if len(entries) == 0 {
		return
	}
	t := columns.Unnest(entries,
		columns.Of("label_id", "uuid", func(e *entry) uuid.UUID { return e.labelID }),
		columns.Of("caller_id", "text", func(e *entry) string { return e.caller }),
		columns.Of("left_off", "text", func(e *entry) string { return e.leftOff }))
	sql := `
		INSERT INTO manifest_labels (manifest_id, batch_id, label_id, caller_id, left_off)
		SELECT ` + t.Param(manifestID) + `, ` + t.Param(batchID) + `, t.label_id, t.caller_id, nullif(t.left_off, '')
		FROM ` + t.As("t") + `
		ON CONFLICT (manifest_id, caller_id, label_id) DO UPDATE SET batch_id = excluded.batch_id, left_off = excluded.left_off`
	batch.Queue(sql, t.Args()...)
}
