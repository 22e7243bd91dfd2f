package void

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/outbox/events"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/internal/txn"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
)

type store struct {
	txn   txn.Runner
	river *river.Client[pgx.Tx]
}

// pending is a void in the Requested state.
type pending struct {
	labelID, intentID        uuid.UUID
	account, traceParent     string
	caller, carrier, service string
	requestedAt              time.Time
	request                  carrier.VoidRequest
	query                    carrier.Query

	failures int // The attempts that have counted since it was requested.

	reusable      bool // The carrier may have reused the label's id by now.
	requestedLate bool // That was already so when it was requested.
	lost          bool // The label was found by a search. Its caller never had it, and gets no event.
	sentBefore    bool // The timeline has an earlier attempt, or a restore may have lost one.

	scanned       bool // Tracking has shown that the carrier has the parcel.
	unlessScanned bool // Only a cancellation or void_previous has asked for it.
	automatic     bool // Only tracking has asked for it.
	reached       bool // An earlier attempt of an automatic void may have reached the carrier.
}

// attempted is SQL that is true if the timeline of a label l has an attempt to void it. restored is true if a restore
// may have lost one.
const (
	attempted = `EXISTS (SELECT FROM carrier_calls AS c WHERE c.intent_id = l.intent_id AND c.kind = 'void')`
	restored  = `EXISTS (SELECT FROM recoveries AS r WHERE l.bought_at < r.began_at AND l.void_requested_at < coalesce(r.ended_at, 'infinity'))`
)

// load returns nil unless the label's void is requested.
func (s store) load(ctx context.Context, labelID uuid.UUID) (*pending, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	p := pending{labelID: labelID}
	var key string
	var refusals int
	var shipment []byte
	selected := columns.List{
		columns.Read("l.intent_id", &p.intentID),
		columns.Read("l.caller_id", &p.caller),
		columns.Read("l.created_by_key", &key),
		columns.Read("l.account", &p.account),
		columns.Read(query.CarrierLabelID, &p.request.LabelID),
		columns.Read("l.reference", &p.query.Reference),
		columns.Read("coalesce(i.remote_id, '')", &p.query.RemoteID),
		columns.Read("l.carrier", &p.carrier),
		columns.Read("l.service", &p.service),
		columns.Read("l.void_failures", &p.failures),
		columns.Read("now() > "+labelid.LatestSale+" + make_interval(secs => $2)", &p.reusable),
		columns.Read("l.void_requested_at > "+labelid.LatestSale+" + make_interval(secs => $2)", &p.requestedLate),
		columns.Read("coalesce(l.void_sends > 0, false) OR "+attempted+" OR "+restored, &p.sentBefore),
		columns.Read("coalesce(l.void_sends > 0, "+attempted+") OR "+restored, &p.reached),
		columns.Read(implied, &p.unlessScanned),
		columns.Read(shippable.Scanned("l"), &p.scanned),
		columns.Read("(SELECT count(*) FROM carrier_calls WHERE intent_id = l.intent_id AND kind = 'void' AND outcome = 'refused')", &refusals),
		columns.Read(Automatic, &p.automatic),
		columns.Read("greatest(now() - l.bought_at, '1 microsecond')", &p.request.Age),
		columns.Read("coalesce(i.trace_parent, '')", &p.traceParent),
		columns.Read("l.lost_no > 0", &p.lost),
		columns.Read("l.void_requested_at", &p.requestedAt),
		columns.Read("l.test_mode", &p.request.Test),
		columns.Read("l.pieces > 1", &p.request.MultiPiece),
		columns.Read("CASE WHEN i.erased_at IS NULL THEN i.request::text END", &shipment),
	}
	err := selected.Scan(s.txn.ByKey().QueryRow(ctx, `
		SELECT `+selected.SQL()+`
		FROM labels AS l
		JOIN label_intents AS i ON `+bykey.Match("i.intent_id", "l.intent_id")+`
		-- Not "= 'requested'", which would let the planner scan the index of all open voids.
		WHERE l.label_id = $1 AND starts_with(l.void_state, 'requested')`, labelID, labelid.UniqueFor.Seconds()))
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if json.Unmarshal(shipment, &p.request.Shipment) != nil {
		p.request.Shipment = nil // The void does not depend on it.
	}
	p.request.CarrierKey = query.InstallationOf(p.query.Reference).VoidKey(p.caller, key, refusals)
	return &p, txn.ReadError("label", err)
}

var eventTypes = map[string]events.Type{Voided: events.LabelVoided, Refused: events.VoidRefused, InDoubt: events.VoidInDoubt}

// record commits the end of a void, its timeline entry and its event together. The first result stands, except
// that Voided overrides any other, and a withdrawal.
func (s store) record(ctx context.Context, p *pending, state, reason string, result carrier.VoidResult) error {
	code, message := carrier.Sanitise(result.Code), carrier.Sanitise(result.Message)
	err := s.txn.InTx(ctx, "void", func(ctx context.Context, tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `
			UPDATE labels
			SET void_state = $2, void_code = $3, void_message = $4, void_failures = 0, revision = revision + 1,
				voided_at = CASE WHEN $2 = 'voided' THEN clock_timestamp() END, void_requested_at = coalesce(void_requested_at, $5)
			WHERE label_id = $1 AND void_state <> $2 AND (void_state = 'requested' OR $2 = 'voided')`,
			p.labelID, state, code, message, p.requestedAt)
		if err != nil {
			return fmt.Errorf("writing the label: %w", err)
		}
		if tag.RowsAffected() == 0 {
			return nil // Already decided, possibly by an earlier run of this transaction.
		}
		_, err = tx.Exec(ctx, `
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_message)
			VALUES ($1, 'void', $2, $3, $4, $5)`, p.intentID, string(result.State), reason, code, message)
		if err != nil || p.lost {
			return err
		}
		return events.Publish(ctx, tx, s.river, []uuid.UUID{p.intentID}, []events.Type{eventTypes[state]})
	})
	if err != nil {
		return fmt.Errorf("recording the void of label %s: %w", p.labelID, err)
	}
	return nil
}

// recordFailure commits an attempt with an unknown outcome, and the number of failures so far. There is no limit to the
// attempts that do not count, so the timeline gets only the first of a series with the same code.
func (s store) recordFailure(ctx context.Context, p *pending, failures int, result carrier.VoidResult) error {
	err := s.txn.InTx(ctx, "void", func(ctx context.Context, tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `
			WITH counted AS (
				UPDATE labels SET void_failures = $3
				WHERE label_id = $1 AND void_state = 'requested' AND void_requested_at = $2 AND void_failures < $3
			)
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_message)
			SELECT $4, 'void', $5, $6, $7, $8
			WHERE $9 OR (
				SELECT c.reason = $6 AND c.carrier_code = $7 FROM carrier_calls AS c
				WHERE c.intent_id = $4 AND c.kind = 'void'
				ORDER BY c.call_id DESC
				LIMIT 1
			) IS NOT TRUE`,
			p.labelID, p.requestedAt, failures, p.intentID, string(result.State), reasonUnknown,
			carrier.Sanitise(result.Code), carrier.Sanitise(result.Message), failures > p.failures)
		return err
	})
	if err != nil {
		return fmt.Errorf("recording an attempt to void label %s: %w", p.labelID, err)
	}
	return nil
}
