package wave

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/columns"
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

	// Wave is true for a download of a wave. It takes only the pieces that are still to print and may leave. Unless Fetched is
	// true, it also leaves out those that an application has fetched.
	Wave, Fetched bool

	// Reprint is true if the actor has been told that labels were printed before. Warned is true if the actor has been
	// shown the parcels' [records.Parcel.Cautions].
	Reprint, Warned bool
}

// RefusalError means that nothing was printed or recorded.
type RefusalError struct {
	// Intents are those of the job that had something to print.
	Intents []uuid.UUID

	// Problems holds the reason for each intent that cannot be printed.
	Problems map[uuid.UUID]string

	// Incompatible lists those of them that do not suit the file, for example because of their format.
	Incompatible []uuid.UUID
}

func (*RefusalError) Error() string {
	return "some labels cannot be printed, were printed before, or need a check"
}

// Print joins the labels, records their pieces as printed, and then passes the document to deliver. If the delivery fails,
// the next attempt counts as a reprint, because part of the document may have arrived.
func (s Service) Print(ctx context.Context, j Job, deliver func(carrier.Document)) error {
	request := printing.Request{AllCallers: true, IDs: j.Intents, Format: j.Format, Forms: j.Forms || j.OnlyForms, OnlyForms: j.OnlyForms}
	if j.Wave {
		if err := s.narrow(ctx, j, &request); err != nil {
			return err
		}
		j.Intents = request.IDs
	}
	return s.Printer.Print(ctx, request, func(result printing.Result) error {
		parcels, err := records.Store{DB: s.DB}.Load(ctx, j.Intents, false)
		switch {
		case err != nil:
			return err
		case len(result.Problems) > 0, !j.Warned && slices.ContainsFunc(parcels, func(p records.Parcel) bool { return len(p.Cautions) > 0 }):
			return refuse(j, result.Problems)
		case len(parcels) < len(j.Intents): // The printer also takes the ids of labels, which would not be recorded.
			return fmt.Errorf("%w: select orders from the list", printing.ErrInvalid)
		case !j.OnlyForms:
			if err := s.Record(ctx, j, result.Pieces...); err != nil {
				return err
			}
		}
		deliver(result.Document)
		return nil
	})
}

// narrow limits the request for a wave's download to the pieces that it takes.
func (s Service) narrow(ctx context.Context, j Job, request *printing.Request) error {
	all, err := s.Pieces(ctx, j.Intents)
	if err != nil {
		return err
	}
	if !j.OnlyForms {
		all = all.Unprinted()
	}
	taken, _ := all.Divide(j.Fetched || j.OnlyForms)
	if len(taken) == 0 {
		return ErrNothingLeft
	}
	request.IDs, request.Only = taken.Intents(), map[uuid.UUID][]int{}
	for _, p := range taken {
		request.Only[p.IntentID] = append(request.Only[p.IntentID], p.No)
	}
	return nil
}

func refuse(j Job, unprintable []printing.Problem) *RefusalError {
	refusal := &RefusalError{Intents: j.Intents, Problems: make(map[uuid.UUID]string)}
	for _, p := range unprintable {
		refusal.Problems[p.ID] = p.Detail
		if p.Reason == printing.Expired {
			refusal.Problems[p.ID] += " Unless the label is already on its parcel, void it to get the postage back."
		}
		if p.Reason == printing.Incompatible {
			refusal.Incompatible = append(refusal.Incompatible, p.ID)
		}
	}
	return refusal
}

// Record notes that pieces of the job's labels are being printed. Outside a wave, a piece that was printed, fetched or scanned
// before needs [Job.Reprint], and its reprint is audited.
func (s Service) Record(ctx context.Context, j Job, pieces ...printing.Piece) error {
	printed := make(map[printing.Piece]bool, len(pieces))
	for _, p := range pieces {
		printed[p] = true
	}
	return s.changePieces(ctx, j.Intents, func(tx pgx.Tx, all Pieces, now time.Time) error {
		taken := all.where(func(p Piece) bool { return printed[p.Piece] })
		repeated := taken.where(func(p Piece) bool { return p.PrintedAt != nil || p.Fetched || p.Scanned })
		switch due, _ := taken.Unprinted().Divide(j.Fetched); {
		case j.Wave && len(due) < len(taken):
			return ErrChanged
		case j.Wave, len(repeated) == 0:
		case !j.Reprint:
			return refuse(j, nil)
		default:
			if err := auditReprint(ctx, tx, repeated); err != nil {
				return err
			}
		}
		return setPrints(ctx, tx, all, taken, j.Actor, func(p *Piece) {
			if p.PrintedAt = &now; j.Wave {
				p.DownloadedAt = &now
			}
		})
	})
}

// Discard records that the printouts of the chosen pieces of a wave are destroyed, so that they are to print again. It returns those pieces.
func (s Service) Discard(ctx context.Context, w Wave, actor string, choose func(Pieces) Pieces) (chosen Pieces, err error) {
	err = s.changePieces(ctx, w.Intents, func(tx pgx.Tx, all Pieces, _ time.Time) error {
		chosen = choose(all)
		printed := chosen.where(func(p Piece) bool { return p.PrintedAt != nil })
		if len(printed) == 0 {
			return nil
		}
		if err := auditReprint(ctx, tx, printed); err != nil {
			return err
		}
		return setPrints(ctx, tx, all, printed, actor, func(p *Piece) { p.PrintedAt, p.DownloadedAt = nil, nil })
	})
	return chosen, err
}

// auditReprint names the first orders and the last.
func auditReprint(ctx context.Context, tx pgx.Tx, pieces Pieces) error {
	const shown = 10
	labels := slices.CompactFunc(slices.Clone(pieces), func(a, b Piece) bool { return a.LabelID == b.LabelID })
	names := columns.Values(labels, func(p *Piece) string { return p.Order })
	if len(names) > shown {
		names = slices.Concat(names[:shown-1], []string{"…", names[len(names)-1]})
	}
	return audit.Record(ctx, tx, audit.Reprint, audit.Count(int64(len(labels)), "label"), "Orders: "+strings.Join(names, ", "))
}
