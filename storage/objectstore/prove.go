package objectstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/storage/lineage"
)

const (
	// advanceEvery is how often the owner replaces the marker's token.
	advanceEvery = 5 * time.Second

	// checkTimeout bounds one check, and leaseFor is how long a dead process keeps others from checking.
	checkTimeout = 10 * time.Second
	leaseFor     = 12 * time.Second

	// proofLasts is how long a check permits uploads.
	proofLasts = 25 * time.Second

	// watchFor exceeds the longest pause of a running owner: advanceEvery, leaseFor and the workers' loop.
	watchFor = 30 * time.Second
)

// errBusy means that another process is checking the store, or has just done so.
var errBusy = errors.New("another process is checking the document store")

// check is one process's exclusive turn with a store's marker.
type check struct {
	*Stores
	record

	lease  uuid.UUID
	bucket Bucket
}

// prove reads the marker and, if this database owns the store, advances it. It returns errBusy if the
// store is leased or was checked within minAge.
func (s *Stores) prove(ctx context.Context, r record, minAge time.Duration) (State, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	// The lineage is read first. An acknowledgement that ends the question is then visible in the record.
	question, err := lineage.Question(ctx, s.DB)
	if err != nil || question != "" {
		return InQuestion, err
	}
	c, err := s.begin(ctx, r, minAge)
	if err != nil {
		return Unchecked, err
	}
	state, err := c.run(ctx)
	if errors.Is(ctx.Err(), context.Canceled) {
		// A process that is stopping has learned nothing about the store.
		return Unchecked, errors.Join(ctx.Err(), c.end(ctx, ""))
	}
	if err != nil {
		// An outage hides a running original, so a watch must start again.
		state, c.watched = Unreachable, ""
		err = fmt.Errorf("checking the document store %s: %w", r.location, err)
	}
	return state, errors.Join(err, c.end(ctx, state))
}

func (s *Stores) begin(ctx context.Context, r record, minAge time.Duration) (*check, error) {
	b, err := s.bucket(r)
	if err != nil {
		return nil, err
	}
	c := &check{Stores: s, lease: uuid.New(), bucket: b}
	selected := recordColumns(&c.record)
	err = selected.Scan(s.DB.QueryRow(ctx, `
		UPDATE document_stores SET lease = $3, lease_until = now() + make_interval(secs => $4)
		WHERE store_id = $1 AND location = $2 AND lease_until < now() AND (in_use OR location = $6)
			AND ($5 = 0::float8 OR checked_at <= now() - make_interval(secs => $5))
		RETURNING `+selected.SQL(), r.id, r.location, c.lease, leaseFor.Seconds(), minAge.Seconds(), s.location))
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, errBusy
	}
	return c, err
}

func (c *check) run(ctx context.Context) (State, error) {
	m, err := readMarker(ctx, c.bucket)
	if err != nil {
		return "", err
	}
	switch step, state := judge(c.record, m); step {
	case refuse:
		if state == Superseded {
			return state, c.raise(ctx)
		}
		return state, nil
	case claim:
		if state, err := c.claimable(ctx); err != nil || state != Owner {
			return state, err
		}
		// An earlier claim may still arrive, so its id is kept.
		c.confirmed.Owner = cmp.Or(c.confirmed.Owner, rand.Text())
		c.acknowledgedAt, c.server = c.current.acknowledgedAt, c.current.server
	case watch:
		if seen := c.current.server + " " + m.Token; c.watched != seen {
			c.watched, c.watchUntil = seen, c.current.now.Add(watchFor)
		}
		if c.current.now.Before(c.watchUntil) {
			return Watching, nil
		}
	case advance:
	}
	if m == c.pending() {
		c.confirmed, c.pendingToken = m, ""
	}
	return Owner, c.advance(ctx)
}

// advance commits a token, writes it to the marker and confirms it. After a crash at any point the marker
// is the confirmed or the pending one. An unconfirmed token is reused, because its write may still arrive.
func (c *check) advance(ctx context.Context) error {
	c.pendingToken = cmp.Or(c.pendingToken, rand.Text())
	if err := c.save(ctx); err != nil {
		return err
	}
	if err := writeMarker(ctx, c.bucket, c.pending()); err != nil {
		return err
	}
	c.confirmed, c.pendingToken, c.server, c.watched, c.inUse = c.pending(), "", c.current.server, "", true
	return c.save(ctx)
}

func (c *check) save(ctx context.Context) error {
	tag, err := c.DB.Exec(ctx, `
		UPDATE document_stores SET owner_id = $3, generation = $4, token = $5, pending_token = $6, acknowledged_at = $7, server = $8,
			in_use = $9, forgotten_at = CASE WHEN NOT $9 THEN forgotten_at END
		WHERE store_id = $1 AND lease = $2`,
		c.id, c.lease, c.confirmed.Owner, c.confirmed.Generation, c.confirmed.Token, c.pendingToken, c.acknowledgedAt, c.server, c.inUse)
	if err == nil && tag.RowsAffected() == 0 {
		return errBusy
	}
	return err
}

// raise holds purchases. It first checks the lease: a process that was paused may have compared an old
// record with a marker that its own database has advanced since.
func (c *check) raise(ctx context.Context) error {
	if err := c.save(ctx); err != nil {
		return err
	}
	return lineage.Raise(ctx, c.DB, lineage.StoreAhead+" "+c.record.location)
}

// end stores the result, if there is one, and releases the lease, even after ctx has ended.
func (c *check) end(ctx context.Context, state State) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaseFor-checkTimeout)
	defer cancel()
	_, err := c.DB.Exec(ctx, `
		UPDATE document_stores SET lease = NULL, lease_until = 'epoch', watched = $4, watch_until = $5,
			state = coalesce(nullif($3, ''), state), checked_at = CASE $3 WHEN '' THEN checked_at ELSE now() END
		WHERE store_id = $1 AND lease = $2`, c.id, c.lease, state, c.watched, c.watchUntil)
	return err
}
