package intent

import (
	"cmp"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
)

// evidenceRow is an entry of an intent's timeline, and the lease under which it was observed.
type evidenceRow struct {
	lease Lease
	machine.Evidence
}

func isCall(ev machine.Evidence) bool { return ev.Kind == "buy" }

// unknownOutcome returns an entry about a call that the claim itself has not sent. The entry has no lease token,
// because an entry with a token means that the attempt is complete, and a retried claim reuses its token.
func unknownOutcome(c *Claim, why machine.Reason) evidenceRow {
	return evidenceRow{Lease{IntentID: c.Lease.IntentID}, machine.Evidence{Kind: "buy", Outcome: string(carrier.Unknown), Reason: why}}
}

// price returns the price of the entry's label or quote.
func (e *evidenceRow) price() carrier.Money {
	return cmp.Or(orZero(e.Label).Cost, orZero(e.Choice).Price)
}

// cents returns nil if the entry has no price, or the label's price could not be read.
func (e *evidenceRow) cents() *int64 {
	if price := e.price(); price.Currency != "" && !orZero(e.Label).CostUnknown {
		return &price.Cents
	}
	return nil
}

func queueEvidence(batch *pgx.Batch, rows []evidenceRow) {
	if len(rows) == 0 {
		return
	}
	t := columns.Unnest(rows,
		columns.Of("intent_id", "uuid", func(e *evidenceRow) uuid.UUID { return e.lease.IntentID }),
		columns.Of("lease_token", "uuid", func(e *evidenceRow) *uuid.UUID { return columns.NullIfZero(e.lease.Token) }),
		columns.Of("kind", "text", func(e *evidenceRow) string { return e.Kind }),
		columns.Of("outcome", "text", func(e *evidenceRow) string { return e.Outcome }),
		columns.Of("reason", "text", func(e *evidenceRow) string { return string(e.Reason) }),
		columns.Of("carrier_code", "text", func(e *evidenceRow) string { return carrier.Sanitise(e.Code) }),
		columns.Of("carrier_message", "text", func(e *evidenceRow) string { return carrier.Sanitise(e.Message) }),
		columns.Of("carrier_label_id", "text", func(e *evidenceRow) *string { return nullText(orZero(e.Label).ID) }),
		columns.Of("tracking_no", "text", func(e *evidenceRow) *string { return nullText(orZero(e.Label).TrackingNo) }),
		columns.Of("cost_cents", "bigint", (*evidenceRow).cents),
		columns.Of("currency", "text", func(e *evidenceRow) *string { return nullText(e.price().Currency) }),
		columns.Of("actor", "text", func(e *evidenceRow) *string { return nullText(e.Actor) }),
		columns.Of("choice_carrier", "text", func(e *evidenceRow) *string { return columns.NullIfZero(orZero(e.Choice).Carrier) }),
		columns.Of("choice_service", "text", func(e *evidenceRow) *string { return nullText(orZero(e.Choice).Service) }))
	batch.Queue(`INSERT INTO carrier_calls (`+t.Names()+`) SELECT * FROM `+t.As("t"), t.Args()...).
		Exec(txn.Exactly("recording evidence", len(rows)))
}
