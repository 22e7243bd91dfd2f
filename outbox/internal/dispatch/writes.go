package dispatch

import (
	"encoding/json/v2"
	"maps"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype/zeronull"
	"github.com/riverqueue/river"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/internal/position"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/jobs"
)

// livePermit is true if a permit p counts. One whose slot is far ahead predates a change of the clock.
const livePermit = `(p.expires_at > now() AND p.slot_at < now() + interval '10 minutes')`

// idleReservation is true if a reservation r belongs to no attempt in flight. The order selects the primary key.
const idleReservation = `(
	SELECT true FROM dispatch_permits AS p
	WHERE p.work_id = r.intent_id AND p.carrier || '' = r.carrier AND p.purchase AND ` + livePermit + ` ORDER BY p.kind LIMIT 1
) IS NULL`

type (
	ticketRow struct {
		Ticket
		account string

		// obsolete is true if the order has ended. After many cancellations at once, a round may not have woken its ticket yet.
		obsolete bool
	}
	permitRow struct {
		Key
		carrier       string
		purchase      bool
		slot, expires time.Time
		holder        uuid.UUID
	}
	reservationRow struct {
		intentID uuid.UUID
		account  string
		policy.Reservation
	}
	endedPermit struct {
		Key
		holder uuid.UUID
		quote  int64 // A price that the attempt learned, or 0.
	}
)

// writes collects the rows that a session changes.
type writes struct {
	parked       map[Key]ticketRow
	unparked     map[Key]bool
	permits      map[Key]permitRow
	ended        []endedPermit
	reservations map[uuid.UUID]reservationRow
	jobs         []river.InsertManyParams

	// reclassified are the tickets that have moved to another queue.
	reclassified []ticketRow

	// swept are the accounts whose expired permits are removed.
	swept []string
}

func newWrites() writes {
	return writes{
		parked: map[Key]ticketRow{}, unparked: map[Key]bool{}, permits: map[Key]permitRow{},
		reservations: map[uuid.UUID]reservationRow{},
	}
}

func (w *writes) queue(batch *pgx.Batch, from position.Positions[flightLane]) {
	w.queueTickets(batch)
	ended := columns.Values(w.ended, func(p *endedPermit) uuid.UUID { return p.ID })
	if len(ended) > 0 {
		batch.Queue(`
			DELETE FROM dispatch_permits AS p
			USING unnest($1::uuid[], $2::text[], $3::uuid[]) AS t (work_id, kind, holder)
			WHERE `+bykey.Match("p.work_id", "t.work_id")+` AND p.kind = t.kind AND (p.holder IS NULL OR p.holder = t.holder)`,
			ended,
			columns.Values(w.ended, func(p *endedPermit) string { return p.Kind }),
			columns.Values(w.ended, func(p *endedPermit) uuid.UUID { return p.holder }))
	}
	w.queuePermits(batch)
	w.queueReservations(batch)
	for _, p := range w.ended {
		if p.quote > 0 {
			batch.Queue(`UPDATE spend_reservations SET doubt_cents = $2 WHERE intent_id = $1`, p.ID, p.quote)
		}
	}
	if len(ended) > 0 {
		queueSettle(batch, `r.intent_id = ANY ($1)`, ended)
	}
	if len(w.swept) > 0 {
		accounts := flightRanges(w.swept, from)
		batch.Queue(`DELETE FROM dispatch_permits WHERE ctid = ANY (ARRAY(`+expiredPermits(accounts)+`))`, accounts.Args()...)
		queueSettle(batch, `r.intent_id = ANY (ARRAY(SELECT r.intent_id FROM `+reservationsOf(accounts)+`))`, accounts.Args()...)
	}
}

// queueSettle ends the selected reservations whose attempt is over. The intent's own row decides, so a
// dead worker leaves nothing behind: the price of an open call is in doubt, and any other is freed. If the
// label has no price, the freed estimate is added to the day's spend.
func queueSettle(batch *pgx.Batch, selection string, args ...any) {
	idle := selection + ` AND ` + idleReservation
	batch.Queue(`
		WITH freed AS (DELETE FROM spend_reservations AS r WHERE `+idle+` AND NOT `+accountstate.UnresolvedSQL+` RETURNING r.*)
		INSERT INTO purchase_stats AS s (
			hour, carrier, currency, backend, purchased, unsuccessful, cost_cents, seconds_to_label, estimated_cents
		)
		SELECT date_bin('15 minutes', now(), 'epoch'), r.carrier, l.currency, pg_backend_pid(), 0, 0, 0, 0, sum(r.doubt_cents)
		FROM freed AS r
		CROSS JOIN LATERAL (SELECT * FROM labels AS l WHERE l.intent_id = r.intent_id AND l.lost_no = 0 LIMIT 1) AS l
		-- A reservation in doubt has already counted on its own day.
		WHERE NOT r.in_doubt AND l.carrier = r.carrier AND l.cost_unknown AND NOT l.billed_on_use
		GROUP BY r.carrier, l.currency
		ON CONFLICT (hour, carrier, currency, backend) DO UPDATE SET estimated_cents = s.estimated_cents + excluded.estimated_cents`, args...)
	batch.Queue(`UPDATE spend_reservations AS r SET in_doubt = true WHERE r.in_doubt::integer = 0 AND `+idle, args...) // The cast selects the primary key.
}

func (w *writes) queueTickets(batch *pgx.Batch) {
	if keys := slices.Collect(maps.Keys(w.unparked)); len(keys) > 0 {
		batch.Queue(`
			DELETE FROM dispatch_tickets AS t USING unnest($1::uuid[], $2::text[]) AS u (work_id, kind)
			WHERE `+bykey.Match("t.work_id", "u.work_id")+` AND t.kind = u.kind`,
			columns.Values(keys, func(k *Key) uuid.UUID { return k.ID }), columns.Values(keys, func(k *Key) string { return k.Kind }))
	}
	rows := slices.Collect(maps.Values(w.parked))
	if len(rows) == 0 {
		return
	}
	table := columns.Unnest(rows,
		columns.Of("work_id", "uuid", func(t *ticketRow) uuid.UUID { return t.ID }),
		columns.Of("kind", "text", func(t *ticketRow) string { return t.Kind }),
		columns.Of("carrier", "text", func(t *ticketRow) string { return t.account }),
		columns.Of("need", "smallint", func(t *ticketRow) int16 { return int16(t.Need) }),
		columns.Of("class", "smallint", func(t *ticketRow) int16 { return int16(t.Class) }),
		columns.Of("caller_id", "text", func(t *ticketRow) string { return t.Caller }),
		columns.Of("since", "timestamptz", func(t *ticketRow) time.Time { return t.Since }),
		columns.Of("idem_key", "text", func(t *ticketRow) string { return t.IdemKey }),
		columns.Of("price_class", "text", func(t *ticketRow) string { return t.PriceClass }),
		columns.Of("quote_cents", "bigint", func(t *ticketRow) int64 { return t.Quote }),
		columns.Of("retries", "integer", func(t *ticketRow) int { return t.Retries }),
		columns.Of("wake_at", "timestamptz", func(t *ticketRow) zeronull.Timestamptz { return zeronull.Timestamptz(t.WakeAt) }),
		columns.Of("route", "text[]::json", func(t *ticketRow) string { return encodeList(t.Route) }),
		columns.Of("traits", "text[]::json", func(t *ticketRow) string { return encodeList(t.Traits[:]) }))
	const names = `carrier, need, class, caller_id, since, idem_key, price_class, quote_cents, retries, wake_at, route, traits`
	batch.Queue(`
		INSERT INTO dispatch_tickets (work_id, kind, `+names+`)
		SELECT work_id, kind, carrier, need, class, caller_id, since, idem_key, price_class, quote_cents, retries, `+position.Key("wake_at")+`,
			CASE WHEN json_typeof(route) = 'array' THEN ARRAY(SELECT json_array_elements_text(route)) END,
			ARRAY(SELECT json_array_elements_text(traits))
		FROM `+table.As("t")+`
		ON CONFLICT (work_id, kind) DO UPDATE SET (`+names+`) = (SELECT `+names+` FROM (SELECT excluded.*) AS e)`, table.Args()...)
	jobs.QueueDelete(batch, columns.Values(rows, func(t *ticketRow) int64 { return t.JobID }))
}

// encodeList uses JSON, because Postgres has no arrays of arrays of different lengths.
func encodeList(list []string) string {
	encoded, _ := json.Marshal(list, json.FormatNilSliceAsNull(true)) // Text from the database always encodes.
	return string(encoded)
}

func (w *writes) queuePermits(batch *pgx.Batch) {
	rows := slices.Collect(maps.Values(w.permits))
	if len(rows) == 0 {
		return
	}
	table := columns.Unnest(rows,
		columns.Of("work_id", "uuid", func(p *permitRow) uuid.UUID { return p.ID }),
		columns.Of("kind", "text", func(p *permitRow) string { return p.Kind }),
		columns.Of("carrier", "text", func(p *permitRow) string { return p.carrier }),
		columns.Of("purchase", "boolean", func(p *permitRow) bool { return p.purchase }),
		columns.Of("slot_at", "timestamptz", func(p *permitRow) time.Time { return p.slot }),
		columns.Of("expires_at", "timestamptz", func(p *permitRow) time.Time { return p.expires }),
		columns.Of("holder", "uuid", func(p *permitRow) *uuid.UUID { return columns.NullIfZero(p.holder) }))
	batch.Queue(`
		INSERT INTO dispatch_permits AS p (`+table.Names()+`) SELECT * FROM `+table.As("t")+`
		ON CONFLICT (work_id, kind) DO UPDATE
		SET carrier = excluded.carrier, purchase = excluded.purchase, slot_at = excluded.slot_at,
			expires_at = excluded.expires_at, holder = excluded.holder,
			granted_at = CASE WHEN p.carrier = excluded.carrier THEN p.granted_at ELSE excluded.granted_at END`, table.Args()...)
}

func (w *writes) queueReservations(batch *pgx.Batch) {
	rows := slices.Collect(maps.Values(w.reservations))
	if len(rows) == 0 {
		return
	}
	table := columns.Unnest(rows,
		columns.Of("intent_id", "uuid", func(r *reservationRow) uuid.UUID { return r.intentID }),
		columns.Of("carrier", "text", func(r *reservationRow) string { return r.account }),
		columns.Of("cents", "bigint", func(r *reservationRow) int64 { return r.InFlight }),
		columns.Of("doubt_cents", "bigint", func(r *reservationRow) int64 { return r.InDoubt }))
	batch.Queue(`
		INSERT INTO spend_reservations (`+table.Names()+`) SELECT * FROM `+table.As("t")+`
		ON CONFLICT (intent_id) DO UPDATE
		SET carrier = excluded.carrier, cents = excluded.cents, doubt_cents = excluded.doubt_cents, in_doubt = false, reserved_at = excluded.reserved_at`,
		table.Args()...)
}
