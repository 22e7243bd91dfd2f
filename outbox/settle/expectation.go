package settle

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/failover"
	"waybill/storage/accountid"
)

// Labels have no index by account. The sample of an account is therefore taken from the latest labels of all
// accounts, which bounds the query however rarely the account is used.
const (
	sampleWindow = 50_000
	sampleSize   = 2_000
)

// expectation is what Waybill knows about the label of an order before it sees one.
type expectation struct {
	account

	// shipment is empty if the stored order is unreadable.
	shipment carrier.Shipment

	// quotes has an entry for each service that the order lists at the account. It is zero if there is no quote.
	quotes map[string]carrier.Money

	// shown has the labels that the carrier's responses have shown for this order, and their prices if stated.
	shown map[string]carrier.Money

	// sold has the services of those labels that are not for the ordered one.
	sold map[string]string

	// others has the tracking numbers of other recipients' labels under the order's reference, and "" if one is not known.
	others []string
}

// account describes the seller of a label.
type account struct {
	name, kind string

	// currency is empty if it is not known.
	currency string
	recent   []pastLabel
}

// pastLabel is a label whose price came from the carrier.
type pastLabel struct {
	Service, Country, Currency string
	WeightG, Cents             int64
	Pieces                     int
}

// accounts reads each account once for all settlements of a preview.
type accounts struct {
	currencyOf func(id string) string
	byID       map[string]account
}

func (all accounts) load(ctx context.Context, tx pgx.Tx, id string) (account, error) {
	if a, ok := all.byID[id]; ok {
		return a, nil
	}
	names, err := accountid.Load(ctx, tx)
	if err != nil {
		return account{}, err
	}
	a := account{name: names.Name(id)}
	for _, record := range names {
		if record.ID == id && record.Latest {
			a.kind = record.Kind
		}
	}
	// Settled labels are left out, so that one mistyped price does not make the next one plausible.
	rows, _ := tx.Query(ctx, `
		SELECT l.service, coalesce(i.request -> 'ship_to' ->> 'country', ''), l.currency,
			coalesce((i.request ->> 'weight_g')::bigint, 0), l.cost_cents, i.pieces
		FROM (
			SELECT intent_id, service, currency, cost_cents
			FROM (
				SELECT intent_id, carrier, service, currency, cost_cents, learned_by FROM labels ORDER BY label_id DESC LIMIT $2
			) AS latest
			WHERE carrier = $1 AND cost_cents > 0 AND learned_by <> 'person'
			LIMIT $3
		) AS l
		CROSS JOIN LATERAL (SELECT request, pieces FROM label_intents WHERE intent_id = l.intent_id LIMIT 1) AS i`,
		id, sampleWindow, sampleSize)
	if a.recent, err = pgx.CollectRows(rows, pgx.RowToStructByPos[pastLabel]); err != nil {
		return a, fmt.Errorf("reading the account's recent labels: %w", err)
	}
	if all.currencyOf != nil {
		a.currency = all.currencyOf(id)
	}
	if a.currency == "" && len(a.recent) > 0 {
		a.currency = a.recent[0].Currency
	}
	all.byID[id] = a
	return a, nil
}

// loadExpectation must follow checkSale, which makes the seller the intent's account.
func loadExpectation(ctx context.Context, tx pgx.Tx, intentID uuid.UUID, known accounts) (expectation, error) {
	e := expectation{quotes: map[string]carrier.Money{}}
	var seller string
	var request []byte
	var choices *failover.Choices
	err := tx.QueryRow(ctx, `
		SELECT i.carrier, i.request, i.choices, (
			SELECT jsonb_object_agg(c.tracking_no, c.choice_service) FROM carrier_calls AS c
			WHERE c.intent_id = i.intent_id AND c.tracking_no IS NOT NULL AND c.choice_service IS NOT NULL
		), (
			SELECT jsonb_object_agg(
				c.tracking_no, json_build_object('Cents', coalesce(c.cost_cents, 0), 'Currency', coalesce(c.currency, ''))
				ORDER BY c.cost_cents NULLS FIRST
			)
			FROM carrier_calls AS c
			WHERE c.intent_id = i.intent_id AND c.kind IN ('buy', 'find') AND c.tracking_no IS NOT NULL
		), ARRAY(SELECT coalesce(c.tracking_no, '') FROM carrier_calls AS c WHERE c.intent_id = i.intent_id AND `+OfOtherRecipient+`)
		FROM label_intents AS i
		WHERE i.intent_id = $1`, intentID).Scan(&seller, &request, &choices, &e.sold, &e.shown, &e.others)
	if err != nil {
		return e, fmt.Errorf("reading the order: %w", err)
	}
	_ = json.Unmarshal(request, &e.shipment) // An unreadable order must not prevent a settlement.
	for _, choice := range choices.All() {
		if summary := choice.Summary(); summary.Carrier == seller {
			e.quotes[summary.Service] = summary.Price
		}
	}
	if len(e.quotes) == 0 && e.shipment.Service != "" {
		e.quotes[e.shipment.Service] = carrier.Money{}
	}
	e.account, err = known.load(ctx, tx, seller)
	return e, err
}
