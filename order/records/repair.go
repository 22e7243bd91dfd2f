package records

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/outbox/shippable"
)

// RepairViews returns a periodic task for [StoredViews].
//
// Covers for release 0.6.0 and 0.7.0 during a direct upgrade. They refresh that table without knowing some of its views, and leave
// it incomplete. The task marks the parcels of those views when it starts, and then only if a release that lacks the view has been
// running since the task's last call.
func RepairViews(db *pgxpool.Pool) func(context.Context) error {
	stopsDue, departuresDue := true, true
	return func(ctx context.Context) error {
		var runs060, runs070 bool
		if err := db.QueryRow(ctx, `
			SELECT EXISTS (SELECT FROM live_processes WHERE release = '0.6.0') OR EXISTS (SELECT FROM earlier_release_accounts),
				EXISTS (SELECT FROM live_processes WHERE release = '0.7.0')`).Scan(&runs060, &runs070); err != nil {
			return err
		}
		stopsDue, departuresDue = stopsDue || runs060, departuresDue || runs060 || runs070
		if stopsDue {
			if _, err := db.Exec(ctx, markStops, shippable.ParcelStopped); err != nil {
				return fmt.Errorf("marking stopped parcels: %w", err)
			}
		}
		if departuresDue {
			if _, err := db.Exec(ctx, markDepartures, maxRepairedStops); err != nil {
				return fmt.Errorf("marking stopped parcels that have left: %w", err)
			}
		}
		stopsDue, departuresDue = runs060, runs060 || runs070
		return nil
	}
}

// markStops marks the parcels with a stop that release 0.6.0 does not know. They would be in no list although waves leave them out.
var markStops = `
	INSERT INTO stale_marks (id, target)
	SELECT id, 'order_views' FROM (
		SELECT intent_id FROM labels WHERE ` + voidRefused + `
		UNION SELECT intent_id FROM labels WHERE released_at > ` + recentStart + ` AND (hold_released OR void_state || '' = 'refused')
		UNION SELECT intent_id FROM carrier_calls WHERE actor IS NOT NULL AND recorded_at > ` + recentStart + ` AND reason = $1
	) AS stopped,
	LATERAL (SELECT * FROM label_intents WHERE intent_id = stopped.intent_id LIMIT 1) AS i,
	LATERAL (SELECT i.intent_id UNION ALL SELECT v.intent_id FROM ` + shippable.Versions("i") + `) AS versions (id)`

// maxRepairedStops bounds each kind of stop that [markDepartures] reads, so that the statement stays short at any load.
const maxRepairedStops = 50_000

// markDepartures marks the parcels of the view [Left], which release 0.7.0 does not know. It starts from the stops, because nearly
// every label has a scan.
var markDepartures = `
	INSERT INTO stale_marks (id, target)
	SELECT label_id, 'order_views' FROM (
		(SELECT label_id FROM labels WHERE voided_at > ` + recentStart + ` ORDER BY voided_at DESC LIMIT $1)
		UNION (SELECT label_id FROM labels WHERE ` + recentlyReplaced + ` ORDER BY replaced_at DESC LIMIT $1)
		UNION (SELECT label_id FROM labels WHERE ` + voiding + ` LIMIT $1)
		UNION (SELECT label_id FROM labels WHERE ` + voidRefused + ` LIMIT $1)
		UNION (SELECT label_id FROM labels WHERE held AND voided_at IS NULL ORDER BY intent_id DESC LIMIT $1)
	) AS l
	WHERE ` + firstScan + ` > now() - ` + days(pullDays)
