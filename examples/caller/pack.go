package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"

	"waybill/client"
)

// warehouse holds the business transactions. None of them calls Waybill.
type warehouse struct {
	db   *pgxpool.Pool
	jobs *river.Client[pgx.Tx]
}

type parcel struct {
	orderID int64
	no      int
}

// pack marks a parcel as packed and requests its first label, in one transaction. It is safe to repeat.
func (w warehouse) pack(ctx context.Context, p parcel) error {
	return pgx.BeginFunc(ctx, w.db, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `
			UPDATE parcels SET packed_at = now()
			WHERE order_id = $1 AND parcel_no = $2 AND packed_at IS NULL`, p.orderID, p.no)
		if err != nil {
			return err
		}
		return w.requestLabel(ctx, tx, p, 1)
	})
}

// reprint requests another version of a parcel's label. It takes the version as an argument instead of adding one to
// the latest, so that a repeated call does not buy a further label.
func (w warehouse) reprint(ctx context.Context, p parcel, version int) error {
	if version < 2 {
		return errors.New("a reprint has version 2 or higher; use pack for version 1")
	}
	return pgx.BeginFunc(ctx, w.db, func(tx pgx.Tx) error {
		var finished bool
		err := tx.QueryRow(ctx, `
			SELECT EXISTS (
				SELECT FROM label_requests
				WHERE order_id = $1 AND parcel_no = $2 AND label_version = $3 AND state IN ('purchased', 'rejected'))`,
			p.orderID, p.no, version-1).Scan(&finished)
		if err != nil {
			return err
		}
		if !finished {
			return fmt.Errorf("version %d must be purchased or rejected before you request version %d", version-1, version)
		}
		return w.requestLabel(ctx, tx, p, version)
	})
}

// requestLabel stores the complete order and its job in tx, unless this version has already been requested.
func (w warehouse) requestLabel(ctx context.Context, tx pgx.Tx, p parcel, version int) error {
	order := client.LabelRequest{
		Shop: "example", OrderID: p.orderID, ParcelNo: p.no, LabelVersion: version,
		VoidPrevious: version > 1,
		Priority:     client.PriorityNormal, // Buy defaults to high, which is meant for a person who is waiting.
	}
	err := tx.QueryRow(ctx, `
		SELECT service, ship_to, weight_g, now()
		FROM parcels JOIN orders USING (order_id)
		WHERE order_id = $1 AND parcel_no = $2`,
		p.orderID, p.no).Scan(&order.Service, &order.ShipTo, &order.WeightG, &order.FirstSentAt)
	if errors.Is(err, pgx.ErrNoRows) {
		return fmt.Errorf("order %d has no parcel %d", p.orderID, p.no)
	} else if err != nil {
		return err
	}

	var job orderLabelArgs
	err = tx.QueryRow(ctx, `
		INSERT INTO label_requests (order_id, parcel_no, label_version, body) VALUES ($1, $2, $3, $4)
		ON CONFLICT DO NOTHING
		RETURNING request_id`, p.orderID, p.no, version, order).Scan(&job.RequestID)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil // An earlier transaction has stored this version and its job.
	} else if err != nil {
		return err
	}
	_, err = w.jobs.InsertTx(ctx, tx, job, nil)
	return err
}
