// Package printing joins the documents of many labels into one PDF or one ZPL stream.
//
// It only reads, so a request is safe to repeat. A label that cannot be printed is always reported, and a
// label is never printed without all its requested pieces and forms.
package printing

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier"
	"waybill/storage/document"
)

// The limits of one request.
const (
	MaxLabels = 500

	// MaxPieces limits the parcels of all labels together. An ordinary label has one.
	MaxPieces = 2000

	// MaxBytes limits the size of all documents together. Every copy counts.
	MaxBytes = 64 << 20

	// Timeout limits the time to wait for a slot, read the documents and join them.
	Timeout = 25 * time.Second
)

const (
	// slots is the number of requests whose documents a process holds in memory at once.
	slots = 2

	// maxWaiting further requests wait for a slot, each for up to maxWait.
	maxWaiting = 16
	maxWait    = 10 * time.Second
)

var (
	// ErrInvalid means that the request is malformed or exceeds a limit. The message is written for the user.
	ErrInvalid = errors.New("invalid print request")

	// ErrBusy means that too many print requests are running.
	ErrBusy = errors.New("too many print requests are running")

	// ErrUnavailable means that the database or object storage failed, or that the request timed out.
	ErrUnavailable = errors.New("printing is unavailable")
)

type invalidError string

func (e invalidError) Error() string { return string(e) }

func (invalidError) Unwrap() error { return ErrInvalid }

func invalid(format string, args ...any) error { return invalidError(fmt.Sprintf(format, args...)) }

var errTooLarge = invalid("the documents exceed %d MiB; print fewer labels at once", MaxBytes>>20)

// Request asks for labels in the order in which they are to be printed.
type Request struct {
	// CallerID owns the labels. It is ignored if AllCallers is true.
	CallerID   string
	AllCallers bool

	// IDs are ids of labels, or of the intents that bought them.
	IDs []uuid.UUID

	// Only limits a label to the listed pieces, by its entry in IDs. Any other label is printed whole.
	Only map[uuid.UUID][]int

	// Format is PDF or ZPL. A PDF can include PNG labels.
	Format carrier.Format

	// Forms adds each label's forms after its last piece, with all their copies. With OnlyForms as well, the labels are left out.
	Forms, OnlyForms bool
}

func (r Request) validate() error {
	switch {
	case r.Format != carrier.PDF && r.Format != carrier.ZPL:
		return invalid("the format must be pdf or zpl")
	case len(r.IDs) == 0 || len(r.IDs) > MaxLabels:
		return invalid("a print request takes 1 to %d labels, but this one has %d", MaxLabels, len(r.IDs))
	}
	return nil
}

// Piece is the label of one box. No counts from 1.
type Piece struct {
	LabelID uuid.UUID
	No      int
}

// Result is the outcome of a request.
type Result struct {
	// Document has no content if there are problems.
	Document carrier.Document

	// Pieces lists the boxes whose labels the document has, in its order.
	Pieces []Piece

	// Problems lists the labels that cannot be printed, in the order of the request.
	Problems []Problem
}

// Printer prints labels. Share one in a process, because it limits the concurrent requests.
type Printer struct {
	db    *pgxpool.Pool
	files *document.Store

	admitted, running chan struct{}
}

// New returns a Printer.
func New(db *pgxpool.Pool, files *document.Store) *Printer {
	return &Printer{db: db, files: files, admitted: make(chan struct{}, slots+maxWaiting), running: make(chan struct{}, slots)}
}

// Print joins the labels and passes the result to deliver. The request keeps its slot until deliver returns,
// so deliver needs a deadline and must not keep the document.
//
// The error is ErrInvalid, ErrBusy, ErrUnavailable, that of deliver, or internal.
func (p *Printer) Print(ctx context.Context, r Request, deliver func(Result) error) error {
	if err := r.validate(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	select {
	case p.admitted <- struct{}{}:
		defer func() { <-p.admitted }()
	default:
		return ErrBusy
	}
	select {
	case p.running <- struct{}{}:
		defer func() { <-p.running }()
	case <-time.After(maxWait):
		return ErrBusy
	case <-ctx.Done():
		return unavailable(ctx.Err())
	}
	result, err := p.print(ctx, r)
	if err != nil {
		return err
	}
	return deliver(result)
}

func unavailable(err error) error { return fmt.Errorf("%w: %w", ErrUnavailable, err) }

func (p *Printer) print(ctx context.Context, r Request) (Result, error) {
	labels, err := p.load(ctx, r)
	if err != nil {
		return Result{}, err
	}
	join := joinPDF
	if r.Format == carrier.ZPL {
		join = joinZPL
		if err := p.readResolutions(ctx, printable(labels)); err != nil {
			return Result{}, unavailable(err)
		}
	}
	// The labels are joined even if one has failed, so that the list of problems is complete.
	content, err := join(ctx, printable(labels))
	if ctx.Err() != nil {
		return Result{}, unavailable(ctx.Err())
	}
	if err != nil {
		return Result{}, err
	}
	var result Result
	for i, l := range labels {
		if l.reason != "" {
			result.Problems = append(result.Problems, Problem{Index: i, ID: l.id, Reason: l.reason, Detail: l.detail})
		}
	}
	if len(result.Problems) > 0 {
		return result, nil
	}
	result.Document = carrier.Document{Format: r.Format, Content: content}
	for _, l := range labels {
		for _, f := range l.files {
			if f.piece > 0 {
				result.Pieces = append(result.Pieces, Piece{*l.LabelID, f.piece})
			}
		}
	}
	return result, nil
}
