package records

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/internal/accountid"
	"waybill/outbox"
)

// Parcel is an intent and its label, as a row of a list.
type Parcel struct {
	ID                          uuid.UUID
	Shop, Order                 string
	ParcelNo, Version, Attempts int
	Carrier, Service, Reference string
	// Status is the intent's state, refined by its end reason or its label's void state.
	Status string
	// Manual is true if the intent is in doubt and no lookup will resolve it.
	Manual     bool
	LastReason string
	TrackingNo string
	// Currency is empty if there is no price.
	CostCents int64
	Currency  string
	CreatedAt time.Time
}

// View names a list of parcels.
type View string

// The views. InDoubt is sorted oldest first, the others newest first.
const (
	All          View = ""
	Waiting      View = "waiting"
	Unsuccessful View = "unsuccessful"
	Unvoided     View = "unvoided"
	InDoubt      View = "in_doubt"
)

const (
	unvoidedLabels = `labels WHERE void_state = 'in_doubt'
		OR discarded IS NOT NULL AND void_state = 'refused' AND bought_at > now() - interval '30 days'`

	// The intent's state has no index; unfinished intents are found through their keys.
	unfinishedIntents = `idempotency_keys AS k, LATERAL (
		SELECT intent_id, carrier, state, created_at FROM label_intents WHERE (caller_id, idem_key) = (k.caller_id, k.idem_key) LIMIT 1
	) AS i WHERE k.expires_at IS NULL`
)

// viewSources select intent_id, carrier and created_at. OFFSET 0 stops the planner from walking all
// intents in time order to find a few.
var viewSources = map[View]string{
	All:          `SELECT * FROM label_intents`,
	Unsuccessful: `SELECT * FROM label_intents WHERE end_reason IS NOT NULL`,
	Waiting:      `SELECT i.* FROM ` + unfinishedIntents + ` AND i.state = 'pending'`,
	Unvoided:     `SELECT * FROM label_intents WHERE intent_id = ANY (ARRAY(SELECT intent_id FROM ` + unvoidedLabels + `)) OFFSET 0`,
	InDoubt:      `SELECT * FROM label_intents WHERE settled_by IS NOT NULL OFFSET 0`,
}

// Parcels returns a page of a view. An empty account matches all.
func (s Store) Parcels(ctx context.Context, view View, account, cursor string) (Page[Parcel], error) {
	source, ok := viewSources[view]
	if !ok {
		return Page[Parcel]{}, ErrCursor
	}
	return s.page(ctx, `SELECT * FROM (`+source+`) AS v WHERE $4 IN ('', carrier)`, view == InDoubt, cursor, account)
}

// Search finds parcels by an exact order id, tracking number, reference, idempotency key, intent id or
// label id. Case and spaces are ignored in tracking numbers and references.
func (s Store) Search(ctx context.Context, text, cursor string) (Page[Parcel], error) {
	id, _ := uuid.Parse(text) // Other text matches no id.
	order := strings.TrimPrefix(text, "#")
	return s.page(ctx, `
		SELECT * FROM label_intents WHERE intent_id = ANY (ARRAY(
			SELECT $6::uuid
			UNION ALL SELECT intent_id FROM label_intents WHERE order_id = $7 OR order_text IN ($4, $8, '#' || $8) OR reference = $5
			UNION ALL SELECT intent_id FROM labels WHERE label_id = $6
			UNION ALL SELECT found.intent_id FROM callers AS c, LATERAL (
				SELECT intent_id FROM label_intents WHERE caller_id = c.caller_id AND idem_key = $4
				UNION ALL SELECT intent_id FROM labels WHERE caller_id = c.caller_id AND tracking_no IN ($4, $5)
				OFFSET 0
			) AS found
		)) OFFSET 0`, false, cursor,
		text, strings.ToUpper(strings.Join(strings.Fields(text), "")), id, outbox.Parcel{}.WithOrder("", order, false).OrderID, order)
}

// page reads a page of a source whose own parameters start at $4.
func (s Store) page(ctx context.Context, source string, oldestFirst bool, cursor string, args ...any) (Page[Parcel], error) {
	at, id, err := parseCursor(cursor, uuid.Parse)
	if err != nil {
		return Page[Parcel]{}, err
	}
	after, order := `< (coalesce($1::timestamptz, 'infinity'), $2)`, `i.created_at DESC, i.intent_id DESC`
	if oldestFirst {
		after, order = `> (coalesce($1::timestamptz, '-infinity'), $2)`, `i.created_at, i.intent_id`
	}
	items, err := s.parcels(ctx,
		`SELECT intent_id FROM (`+source+`) AS i WHERE (created_at, intent_id) `+after+` ORDER BY `+order+` LIMIT $3`,
		order, append([]any{at, id, PageSize + 1}, args...)...)
	return paginate(items, func(p Parcel) string { return formatCursor(p.CreatedAt, p.ID.String()) }), err
}

// Order returns all parcels and versions of the order that p belongs to.
func (s Store) Order(ctx context.Context, p outbox.Parcel) ([]Parcel, error) {
	return s.parcels(ctx, `SELECT intent_id FROM label_intents WHERE order_id = $1 OR order_text = $2 AND shop = $3`,
		`i.parcel_no, i.label_version`, p.OrderID, p.OrderText, p.Shop)
}

func (s Store) parcels(ctx context.Context, ids, order string, args ...any) ([]Parcel, error) {
	return list[Parcel](ctx, s, `
		SELECT i.intent_id, i.shop, coalesce(i.order_text, i.order_id::text), i.parcel_no, i.label_version, i.attempts,
			`+accountid.NameSQL("i.carrier")+`, coalesce(l.service, i.request ->> 'service', ''), i.reference,
			CASE
				WHEN i.end_reason IN ('cancelled', 'expired') THEN i.end_reason
				WHEN i.state <> 'purchased' OR l.void_state = 'none' THEN i.state
				WHEN l.void_state = 'voided' THEN 'voided'
				ELSE 'void_' || l.void_state
			END,
			i.settled_by IS NOT DISTINCT FROM 'person',
			coalesce(CASE WHEN i.state = 'in_doubt' THEN (
				SELECT reason FROM carrier_calls WHERE intent_id = i.intent_id ORDER BY call_id + 0 DESC LIMIT 1
			) END, ''),
			coalesce(l.tracking_no, ''), coalesce(l.cost_cents, 0), CASE WHEN NOT l.cost_unknown THEN l.currency ELSE '' END,
			i.created_at
		FROM label_intents AS i
		LEFT JOIN LATERAL (SELECT * FROM labels WHERE intent_id = i.intent_id AND lost_no = 0 LIMIT 1) AS l ON true
		WHERE i.intent_id = ANY (ARRAY(`+ids+`))
		ORDER BY `+order, args...)
}

// Choice is a carrier and service that an order may use.
type Choice struct{ Carrier, Service string }

// Request is what an intent ordered and where it was sent.
type Request struct {
	Key      string
	Shipment carrier.Shipment
	// Account is the number of the account that was last called.
	Account  string
	CalledAt *time.Time
	// Choices are the failover choices, and Current is the index of the one in use.
	Choices []Choice
	Current int
}

// Request returns the request of an existing intent.
func (s Store) Request(ctx context.Context, id uuid.UUID) (r Request, err error) {
	var shipment []byte
	err = s.DB.QueryRow(ctx, `
		SELECT idem_key, request, coalesce(called_account, ''), first_called_at, coalesce((choices ->> 'current')::int, 0), (
			SELECT json_agg(json_build_object('Carrier', `+accountid.NameSQL("c ->> 'carrier'")+`, 'Service', (c ->> 'request')::json -> 'service'))
			FROM json_array_elements(choices -> 'list') AS c
		)
		FROM label_intents WHERE intent_id = $1`, id).Scan(&r.Key, &shipment, &r.Account, &r.CalledAt, &r.Current, &r.Choices)
	if err != nil {
		return r, fmt.Errorf("reading the request of intent %s: %w", id, err)
	}
	_ = json.Unmarshal(shipment, &r.Shipment) // An unreadable request must not prevent a settlement.
	return r, nil
}
