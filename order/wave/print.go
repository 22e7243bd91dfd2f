package wave

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/storage/audit"
)

// Job asks for the labels of intents.
type Job struct {
	// Intents are in the order of printing.
	Intents []uuid.UUID
	Format  carrier.Format
	Forms   bool
	Actor   string

	// OnlyForms prints the forms without their labels, and records nothing.
	OnlyForms bool

	// Wave is true if nobody chose the labels one by one. A parcel whose status would keep it out of a new wave is then refused.
	Wave bool

	// Reprint is true if the actor has been told that labels were printed before. Warned is true if the actor has been
	// shown the parcels' [records.Parcel.Cautions].
	Reprint, Warned bool
}

// RefusalError means that nothing was printed or recorded.
type RefusalError struct {
	// Problems holds the reason for each intent that cannot be printed.
	Problems map[uuid.UUID]string

	// Incompatible lists those of them that do not suit the file, for example because of their format.
	Incompatible []uuid.UUID
}

func (*RefusalError) Error() string {
	return "some labels cannot be printed, were printed before, or need a check"
}

// Print joins the labels, records them as printed, and then passes the document to deliver. If the delivery fails,
// the next attempt counts as a reprint, because part of the document may have arrived.
func (s Service) Print(ctx context.Context, j Job, deliver func(carrier.Document)) error {
	request := printing.Request{AllCallers: true, IDs: j.Intents, Format: j.Format, Forms: j.Forms || j.OnlyForms, OnlyForms: j.OnlyForms}
	return s.Printer.Print(ctx, request, func(result printing.Result) error {
		parcels, err := records.Store{DB: s.DB}.Load(ctx, j.Intents, false)
		if err != nil {
			return err
		}
		refusal, err := s.findProblems(ctx, j, result.Problems)
		switch {
		case err != nil:
			return err
		case len(refusal.Problems) > 0, !j.Warned && slices.ContainsFunc(parcels, func(p records.Parcel) bool { return len(p.Cautions) > 0 }):
			return refusal
		case len(parcels) < len(j.Intents): // The printer also takes the ids of labels, which would not be recorded.
			return fmt.Errorf("%w: select orders from the list", printing.ErrInvalid)
		case !j.OnlyForms:
			if err := s.Record(ctx, j); err != nil {
				return err
			}
		}
		deliver(result.Document)
		return nil
	})
}

// findProblems adds the rules of waves to the printer's problems.
func (s Service) findProblems(ctx context.Context, j Job, unprintable []printing.Problem) (*RefusalError, error) {
	refusal := &RefusalError{Problems: make(map[uuid.UUID]string)}
	rows, _ := s.DB.Query(ctx, `SELECT intent_id FROM labels AS l WHERE $1 AND intent_id = ANY ($2) AND lost_no = 0 AND NOT (`+mayLeave+`)`, j.Wave, j.Intents)
	leftOut, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	for _, id := range leftOut {
		refusal.Problems[id] = "A wave leaves out a parcel that is stopped, has left or needs confirmation. Release or confirm the label to print it from this wave."
	}
	for _, p := range unprintable {
		refusal.Problems[p.ID] = p.Detail
		if p.Reason == printing.Expired {
			refusal.Problems[p.ID] += " Unless the label is already on its parcel, void it to get the postage back."
		}
		if p.Reason == printing.Incompatible {
			refusal.Incompatible = append(refusal.Incompatible, p.ID)
		}
	}
	return refusal, err
}

// Record notes that the job's labels are being printed. A label that was printed before, or that the carrier has scanned,
// needs [Job.Reprint], and its reprint is audited.
func (s Service) Record(ctx context.Context, j Job) error {
	return s.locked(ctx, func(tx pgx.Tx) error {
		var repeated []string
		if err := tx.QueryRow(ctx, `
			WITH asked AS (
				SELECT label_id, coalesce(order_text, order_id::text) AS name FROM label_intents WHERE intent_id = ANY ($1)
			), relabelled AS (
				UPDATE label_prints SET pulled_at = NULL WHERE label_id = ANY (ARRAY(SELECT label_id FROM asked)) AND pulled_at IS NOT NULL
			), first AS (
				INSERT INTO label_prints AS p (label_id, printed_at, printed_by) SELECT label_id, now(), $2 FROM asked
				ON CONFLICT (label_id) DO UPDATE SET printed_at = now(), printed_by = $2 WHERE p.printed_at IS NULL
				RETURNING label_id
			)
			SELECT array_agg(name ORDER BY label_id) FROM asked
			WHERE label_id NOT IN (TABLE first) OR (SELECT state = 'scanned' FROM label_tracking WHERE label_id = asked.label_id)`,
			j.Intents, j.Actor).Scan(&repeated); err != nil || len(repeated) == 0 {
			return err
		}
		if !j.Reprint {
			return &RefusalError{}
		}
		return audit.Record(ctx, tx, audit.Reprint, audit.Count(int64(len(repeated)), "label"), "Orders: "+abridge(repeated))
	})
}

// abridge lists the first names and the last.
func abridge(names []string) string {
	const shown = 10
	if len(names) > shown {
		names = slices.Concat(names[:shown-1], []string{"…", names[len(names)-1]})
	}
	return strings.Join(names, ", ")
}
