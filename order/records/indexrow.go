package records

import (
	"context"
	"encoding/json/v2"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
)

// source is the text of an intent and its labels.
type source struct {
	CreatedAt                       time.Time
	ID                              uuid.UUID
	Stale                           bool
	Carrier, Shop, Order, Reference string
	Request                         []byte
	TrackingNos, CustomReferences   []string
}

// searchable are the fields of a stored request that searches and lists use.
type searchable struct {
	ShipFrom   carrier.Address `json:"ship_from"`
	ShipTo     carrier.Address `json:"ship_to"`
	Return     bool            `json:"return"`
	References []string        `json:"references"`
	Customs    struct {
		InvoiceNo string `json:"invoice_no"`
	} `json:"customs"`
}

func parseSearchable(request []byte) (s searchable) {
	_ = json.Unmarshal(request, &s) // An unreadable request is still found by its identifiers.
	return s
}

// customer is the recipient, or the sender of a return.
func (s searchable) customer() carrier.Address {
	if s.Return {
		return s.ShipFrom
	}
	return s.ShipTo
}

func (x *indexer) index(ctx context.Context, ids []uuid.UUID) error {
	if len(ids) == 0 {
		return nil
	}
	rows, _ := x.tx.Query(ctx, `
		SELECT i.created_at, i.intent_id AS id, i.finished_at IS NULL AS stale, i.carrier, i.shop,
			coalesce(i.order_text, i.order_id::text) AS "order", i.reference, i.request, l.tracking_nos, l.custom_references
		FROM unnest($1::uuid[]) AS t (intent_id)
		CROSS JOIN LATERAL (SELECT * FROM label_intents WHERE intent_id = t.intent_id LIMIT 1) AS i
		CROSS JOIN LATERAL (
			SELECT array_agg(coalesce(p.tracking_no, l.tracking_no)), array_agg(l.custom_reference)
			FROM labels AS l LEFT JOIN LATERAL (SELECT tracking_no FROM label_pieces WHERE label_id = l.label_id AND l.pieces > 1 OFFSET 0) AS p ON true
			WHERE l.intent_id = i.intent_id
		) AS l (tracking_nos, custom_references)`, ids)
	sources, err := pgx.CollectRows(rows, pgx.RowToStructByName[source])
	if err != nil {
		return err
	}
	entries := make([]entry, len(sources))
	for i, s := range sources {
		entries[i] = s.entry()
	}
	encoded, err := json.Marshal(entries)
	if err != nil {
		return err
	}
	_, err = x.tx.Exec(ctx, `
		INSERT INTO order_search (created_at, intent_id, stale, carrier, shop, identifiers, personal, personal_words, trigrams)
		SELECT created_at, intent_id, stale, carrier, shop, identifiers, personal, personal_words, trigrams
		FROM json_populate_recordset(NULL::order_search, $1::text::json)
		ON CONFLICT (created_at, intent_id) DO UPDATE
		SET (stale, carrier, identifiers, personal, personal_words, trigrams) =
			(excluded.stale, excluded.carrier, excluded.identifiers, excluded.personal, excluded.personal_words, excluded.trigrams)`,
		string(encoded))
	return err
}

// entry is a row of order_search.
type entry struct {
	CreatedAt     time.Time `json:"created_at"`
	ID            uuid.UUID `json:"intent_id"`
	Stale         bool      `json:"stale"`
	Carrier       string    `json:"carrier"`
	Shop          string    `json:"shop"`
	Identifiers   string    `json:"identifiers"`
	Personal      string    `json:"personal"`
	PersonalWords string    `json:"personal_words"`

	// Trigrams is an array literal, which Postgres reads faster than a JSON array.
	Trigrams string `json:"trigrams"`
}

// entry counts printed and custom references as personal, because they are free text.
func (s source) entry() entry {
	request := parseSearchable(s.Request)
	customer := request.customer()
	recipient := []string{customer.Name, customer.Company, customer.PostalCode}
	e := entry{
		CreatedAt: s.CreatedAt, ID: s.ID, Stale: s.Stale, Carrier: s.Carrier, Shop: s.Shop,
		Identifiers:   foldFields(append(s.TrackingNos, s.Order, s.Reference, request.Customs.InvoiceNo)),
		Personal:      foldFields(slices.Concat(s.CustomReferences, request.References, recipient, []string{customer.Email})),
		PersonalWords: " " + strings.Join(foldWords(strings.Join(recipient, " ")), " "),
	}
	keys, _ := json.Marshal(trigrams(strings.Fields(e.Identifiers + " " + e.Personal)...)) // Numbers always encode.
	e.Trigrams = "{" + string(keys[1:len(keys)-1]) + "}"
	return e
}
