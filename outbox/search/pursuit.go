package search

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
)

const (
	// maxPursuitWait bounds the wait of a pursuit whose intent is unfinished, which is 10% of the pursuit's age.
	maxPursuitWait = 10 * time.Minute

	// maxPursuitAge ends a pursuit whose account never returns. By then an invoice has shown any charge.
	maxPursuitAge = 90 * 24 * time.Hour
)

// Extra is a label that a risked call turns out to have bought.
type Extra struct {
	machine.PursuitConclusion

	IntentID, LabelID uuid.UUID
	Carrier, Account  string
	Generation        int
	Shipment          carrier.Shipment
	BoughtAt          time.Time
}

// Recorder stores a label that a pursuit has found.
type Recorder func(context.Context, pgx.Tx, Extra) error

// pursuit is a row of risked_calls.
type pursuit struct {
	machine.Pursuit
	target

	callNo   int
	service  string
	age      time.Duration
	finished bool

	// deliveredByCall is true if the intent's label came in the response to a purchase.
	deliveredByCall bool
}

// pursuitDue is the condition that a pursuit's next step is due.
const pursuitDue = `risk.next_at <= clock_timestamp()`

// loadPursuit returns the intent's first pursuit that meets the condition, or nil. The condition's arguments start at $2.
// The pursuit's request is nil if the intent was erased or archived.
func loadPursuit(ctx context.Context, db querier, intentID uuid.UUID, condition string, args ...any) (*pursuit, error) {
	p := pursuit{target: target{intentID: intentID, risked: true}}
	selected := columns.List{
		columns.Read("risk.call_no", &p.callNo),
		columns.Read("risk.carrier", &p.carrier),
		columns.Read("risk.account", &p.account),
		columns.Read("risk.reference", &p.reference),
		columns.Read("risk.service", &p.service),
		columns.Read("risk.key_generation", &p.generation),
		columns.Read("risk.searches", &p.Searches),
		columns.Read("now() - risk.risked_at", &p.age),
		columns.Read("coalesce(i.caller_id, '')", &p.caller),
		columns.Read("coalesce(i.idem_key, '')", &p.key),
		columns.Read("coalesce(i.trace_parent, '')", &p.traceParent),
		columns.Read("least(i.first_called_at, risk.risked_at)", &p.since),
		columns.Read(failover.RequestSQL("risk.carrier"), &p.request),
		columns.Read("i.intent_id IS NULL OR i.finished_at IS NOT NULL", &p.finished),
		columns.Read(`ARRAY(
			SELECT l.tracking_no FROM labels AS l WHERE l.intent_id = risk.intent_id
			UNION ALL SELECT p.tracking_no FROM labels AS l JOIN label_pieces AS p USING (label_id) WHERE l.intent_id = risk.intent_id
			UNION ALL SELECT o.tracking_no FROM risked_calls AS o WHERE o.intent_id = risk.intent_id AND o.tracking_no IS NOT NULL
		)`, &p.Stored),
		columns.Read(`coalesce((
			SELECT l.tracking_no FROM labels AS l WHERE l.label_id = i.label_id AND (l.carrier = risk.carrier OR l.account = risk.account)
		), '')`, &p.Delivered),
		columns.Read(recovery.ConcernsSQL+` OR EXISTS (
			SELECT FROM carrier_calls AS c WHERE c.intent_id = i.intent_id AND c.reason = 'settled_by_hand' AND c.outcome <> 'not_bought_try_again'
		)`, &p.MayBeInUse),
		columns.Read("ARRAY("+settle.DismissedLabels("risk.intent_id")+")", &p.Dismissed),
		columns.Read("ARRAY("+settle.OtherRecipients("risk.intent_id")+")", &p.OtherRecipients),
		columns.Read("EXISTS (SELECT FROM labels AS l WHERE l.label_id = i.label_id AND l.learned_by = 'call')", &p.deliveredByCall),
	}
	err := selected.Scan(db.QueryRow(ctx, `
		SELECT `+selected.SQL()+`
		FROM risked_calls AS risk LEFT JOIN label_intents AS i USING (intent_id)
		WHERE risk.intent_id = $1 AND `+condition+`
		ORDER BY risk.call_no LIMIT 1`, append([]any{intentID}, args...)...))
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	p.delivered = p.Delivered != ""
	return &p, txn.ReadError("risked call", err)
}

// pursue takes the next step of the intent's pursuit, if one is due.
func (w *Searcher) pursue(ctx context.Context, job *river.Job[jobs.SearchLabel]) error {
	loading, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	p, err := loadPursuit(loading, w.store.Txn.DB, job.Args.IntentID, pursuitDue)
	if err != nil || p == nil {
		return err
	}
	var r result
	if p.finished && p.age < maxPursuitAge && json.Unmarshal(p.request, &r.ship) == nil {
		r.ship.Service = p.service
		if err := w.search(ctx, job, p.target, policy.Background, &r, false); err != nil {
			return err
		}
	}
	c, err := w.store.savePursuit(context.WithoutCancel(ctx), p, r)
	if err != nil {
		return fmt.Errorf("storing the search for a risked call of label intent %s: %w", p.intentID, err)
	}
	if c.Found != nil {
		w.cfg.Logger.Warn("a risked call has bought a label", zap.Stringer("intent_id", p.intentID),
			zap.String("carrier", p.carrier), zap.String("carrier_label_id", c.Found.ID), zap.String("reason", string(c.Reason)))
	}
	return nil
}

// savePursuit commits one step. A step that is already stored changes nothing.
func (st Store) savePursuit(ctx context.Context, before *pursuit, r result) (c machine.PursuitConclusion, err error) {
	labelID := uuid.NewV7()
	err = st.Txn.InTx(ctx, "search", func(ctx context.Context, tx pgx.Tx) error {
		c = machine.PursuitConclusion{}
		if err := st.Guard(ctx, tx); err != nil {
			return err
		}
		if err := lockPursuits(ctx, tx, before.intentID); err != nil {
			return err
		}
		p, err := loadPursuit(ctx, tx, before.intentID, pursuitDue)
		if err != nil || p == nil || p.callNo != before.callNo || p.Searches != before.Searches {
			return err
		}
		switch {
		case !before.finished:
			c.Again = min(max(p.age/10, machine.MinPursuitWait), maxPursuitWait)
		case r.caps != nil:
			c = p.Conclude(r.ship, p.reference, r.found, errors.Is(r.err, carrier.ErrInconclusive))
			p.Searches++
		}
		return p.save(ctx, tx, Extra{c, p.intentID, labelID, p.carrier, p.account, p.generation, r.ship, p.since}, st.RecordExtra)
	})
	return c, err
}

// PursueLate treats x.Found, which a purchase call returned after its intent had ended, like the match of a pursuit. At an
// account without a search, only such a response can show the label of a risked call.
func PursueLate(ctx context.Context, tx pgx.Tx, x Extra, record Recorder) error {
	if err := lockPursuits(ctx, tx, x.IntentID); err != nil {
		return err
	}
	p, err := loadPursuit(ctx, tx, x.IntentID, `risk.tracking_no IS NULL AND risk.carrier = $2`, x.Carrier)
	if err != nil || p == nil || p.request == nil {
		return err
	}
	if p.deliveredByCall {
		p.Delivered = "" // Two purchase responses never show one label under different numbers.
	}
	if x.PursuitConclusion = p.Conclude(x.Shipment, p.reference, []carrier.Label{*x.Found}, false); x.Found == nil {
		return nil
	}
	return p.save(ctx, tx, x, record)
}

func lockPursuits(ctx context.Context, tx pgx.Tx, intentID uuid.UUID) error {
	_, err := tx.Exec(ctx, `SELECT FROM risked_calls WHERE intent_id = $1 ORDER BY call_no FOR UPDATE`, intentID)
	return err
}

// save stores the conclusion of a step, and its label if it has found one.
func (p *pursuit) save(ctx context.Context, tx pgx.Tx, x Extra, record Recorder) error {
	for _, e := range x.Others {
		_, err := tx.Exec(ctx, `
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_label_id, tracking_no)
			VALUES ($1, $2, $3, $4, $5, $6, $7)`,
			p.intentID, e.Kind, e.Outcome, string(e.Reason), e.Code, carrier.Sanitise(e.Label.ID), carrier.Sanitise(e.Label.TrackingNo))
		if err != nil {
			return err
		}
	}
	var trackingNo *string
	if x.Found != nil {
		trackingNo = &x.Found.TrackingNo
		if err := recordExtra(ctx, tx, x, record); err != nil {
			return err
		}
	}
	_, err := tx.Exec(ctx, `
		UPDATE risked_calls SET searches = $3, next_at = clock_timestamp() + nullif($4::interval, '0'), tracking_no = $5
		WHERE intent_id = $1 AND call_no = $2`, p.intentID, p.callNo, p.Searches, x.Again, trackingNo)
	return err
}

// recordExtra stores a label that a pursuit has found. One that is stored for another intent is never voided.
func recordExtra(ctx context.Context, tx pgx.Tx, x Extra, record Recorder) error {
	sale := labelid.Sale{IntentID: x.IntentID, Carrier: x.Carrier, Account: x.Account, Label: x.Found, At: x.BoughtAt}
	if _, err := sale.Release(ctx, tx); err != nil {
		return err
	}
	taken, err := sale.Taken(ctx, tx)
	if err != nil {
		return err
	}
	if taken {
		x.Reason = machine.RiskedLabelKept
	}
	return record(ctx, tx, x)
}
