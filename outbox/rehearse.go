package outbox

import (
	"context"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/outbox/internal/waiters"
	"waybill/outbox/jobs"
	"waybill/outbox/query"
	"waybill/storage/lineage"
)

// Rehearse tests whether an Outbox could work on db. It runs the real statements of the named steps on a made-up
// order, in one transaction that it rolls back. It calls no carrier, locks no real order, and also works while
// purchases are held. The steps are:
//
//   - "accept" stores the order, as [accept.Service.Accept] does.
//   - "buy" claims the order and stores its label, as a [purchase.Worker] does. Without "accept" there is no order to change,
//     so Postgres checks the statements and their privileges, but runs no row trigger.
//   - "listen" opens the connection that [Config.Listen] enables.
func Rehearse(ctx context.Context, db *pgxpool.Pool, now func() time.Time, steps ...string) error {
	for _, step := range steps {
		if step != "accept" && step != "buy" && step != "listen" {
			return fmt.Errorf("outbox: unknown step %q: the steps are accept, buy and listen", step)
		}
	}
	accepts, buys := slices.Contains(steps, "accept"), slices.Contains(steps, "buy")
	if accepts || buys {
		if err := rehearsePurchase(ctx, db, now, accepts, buys); err != nil {
			return err
		}
	}
	if slices.Contains(steps, "listen") {
		return waiters.Rehearse(ctx, db)
	}
	return nil
}

func rehearsePurchase(ctx context.Context, db *pgxpool.Pool, now func() time.Time, accepts, buys bool) error {
	inserter, err := jobs.NewInserter(db, zap.NewNop())
	if err != nil {
		return fmt.Errorf("making the job inserter: %w", err)
	}
	// The caller, key, order and account all get a random name, so no other transaction needs the same rows.
	name := "rehearsal-" + uuid.New().String()
	runner, defaults := txn.Runner{DB: db}, Config{}.withDefaults()
	return runner.Rehearse(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var id uuid.UUID
		if accepts {
			if id, err = accept.Rehearse(ctx, tx, inserter, madeUpOrder(name, now())); err != nil {
				return fmt.Errorf("accept: %w", err)
			}
		}
		if !buys {
			return nil
		}
		return intent.Rehearse(ctx, tx, intent.Config{
			River: inserter, Leases: jobs.Leases{Default: defaults.Lease}, KeyTTL: defaults.KeyTTL,
			Guard: rehearseGuard, Logger: zap.NewNop(), Now: now,
		}, id, name, madeUpLabel(name))
	})
}

// rehearseGuard adds the statement of a claim's guard, but not its verdict: a rehearsal buys nothing, so it needs no
// verified server.
func rehearseGuard(batch *pgx.Batch) { batch.Queue(lineage.ServerStartSQL) }

// madeUpOrder has metadata and a time of first sending, because each is stored by a statement of its own.
func madeUpOrder(name string, now time.Time) accept.Submission {
	return accept.Submission{
		CallerID: name, Key: name, RequestID: name, Carrier: name,
		Parcel:   query.Parcel{ParcelNo: 1, LabelVersion: 1}.WithOrder("", name, true),
		Shipment: carrier.Shipment{Service: "ground", WeightG: 1, Format: carrier.PDF},
		Metadata: `{"rehearsal":"true"}`,
		// A time in the future would be recorded as a conflict, and the two clocks may differ.
		FirstSentAt: now.Add(-time.Hour),
	}
}

func madeUpLabel(name string) *carrier.Label {
	return &carrier.Label{
		ID: name, TrackingNo: name, Service: "ground", Cost: carrier.Money{Cents: 1, Currency: "USD"},
		Document: carrier.Document{Format: carrier.PDF, Content: []byte(name)},
	}
}
