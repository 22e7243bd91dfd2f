package printing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/shippable"
	"waybill/storage/document"
)

// label is one entry of a request.
type label struct {
	// id is as requested, and may be an intent's.
	id uuid.UUID
	state

	// files are in the order of printing.
	files []file

	// dpi is the resolution that the label was ordered in. It is set only in a ZPL wave.
	dpi int

	// reason is empty while the label can be printed.
	reason Reason
	detail string
}

// state is what the database says about an id. LabelID is nil if it has no label.
type state struct {
	IntentState   string
	LabelID       *uuid.UUID
	Obstacles     shippable.Obstacles
	DocumentState string
	Warning       string
	FormsDue      bool
	Pieces        int
	Archived      bool
}

// file is a document and its name in messages, such as "The label of piece 2".
type file struct {
	name   string
	isForm bool

	// piece is 0 unless the file is the label of a box.
	piece int

	// extraCopies is how often the file is printed again after the first time.
	extraCopies int

	carrier.Document
}

// refuse records the label's first problem.
func (l *label) refuse(reason Reason, format string, args ...any) {
	if l.reason == "" {
		l.reason, l.detail = reason, fmt.Sprintf(format, args...)
	}
}

func printable(labels []*label) []*label {
	return slices.DeleteFunc(slices.Clone(labels), func(l *label) bool { return l.reason != "" })
}

// load returns the request's entries, each with its files or its problem.
func (p *Printer) load(ctx context.Context, r Request) ([]*label, error) {
	states, err := p.readStates(ctx, r)
	if err != nil {
		return nil, unavailable(err)
	}
	labels := make([]*label, len(states))
	byLabelID := make(map[uuid.UUID]*label)
	var ids []uuid.UUID
	var pieces int
	for i, s := range states {
		l := &label{id: r.IDs[i], state: s}
		labels[i] = l
		if l.checkState(r.Forms); l.reason != "" {
			continue
		}
		if byLabelID[*s.LabelID] != nil {
			l.refuse(Duplicate, "The label appears earlier in this request.")
			continue
		}
		byLabelID[*s.LabelID], ids, pieces = l, append(ids, *s.LabelID), pieces+s.Pieces
	}
	if pieces > MaxPieces {
		return nil, invalid("a print request takes at most %d pieces, but these labels have %d", MaxPieces, pieces)
	}
	files, err := p.files.LoadAll(ctx, ids, r.Forms, MaxBytes)
	if errors.Is(err, document.ErrTooLarge) {
		return nil, errTooLarge
	}
	if err != nil {
		return nil, unavailable(err)
	}
	stored := make(map[uuid.UUID][]document.File)
	for _, f := range files {
		stored[f.LabelID] = append(stored[f.LabelID], f)
	}
	for id, l := range byLabelID {
		l.arrange(stored[id])
		only := r.Only[l.id]
		l.files = slices.DeleteFunc(l.files, func(f file) bool {
			return r.OnlyForms && !f.isForm || only != nil && f.piece > 0 && !slices.Contains(only, f.piece)
		})
		l.checkFiles(r.Format)
	}
	return labels, nil
}

func (p *Printer) readStates(ctx context.Context, r Request) ([]state, error) {
	rows, _ := p.db.Query(ctx, `
		SELECT coalesce(i.state, '') AS intent_state, l.label_id, `+shippable.ObstaclesOf("l")+` AS obstacles,
			coalesce(l.document_state, '') AS document_state, coalesce(l.warning, '') AS warning,
			coalesce(l.forms_due, false) AS forms_due,
			greatest(1, (SELECT count(*) FROM label_pieces AS p WHERE p.label_id = l.label_id)) AS pieces,
			i.state IS NULL AND l.label_id IS NULL AND EXISTS (
				SELECT FROM archived_orders AS a WHERE (a.intent_id = asked.id OR a.label_id = asked.id) AND ($2 OR a.caller_id = $3) OFFSET 0
			) AS archived
		FROM unnest($1::uuid[]) WITH ORDINALITY AS asked (id, no)
		LEFT JOIN LATERAL (
			SELECT state, label_id FROM label_intents WHERE intent_id = asked.id AND ($2 OR caller_id = $3) LIMIT 1
		) AS i ON true
		LEFT JOIN LATERAL (
			SELECT * FROM labels WHERE label_id = coalesce(i.label_id, asked.id) AND ($2 OR caller_id = $3) LIMIT 1
		) AS l ON true
		ORDER BY asked.no`, r.IDs, r.AllCallers, r.CallerID)
	return pgx.CollectRows(rows, pgx.RowToStructByName[state])
}

var obstacleDetails = map[shippable.Obstacle]string{
	shippable.Discarded: "The label was discarded and must not be shipped.",
	shippable.Voided:    "The label is voided.",
	shippable.Voiding:   "The label's void has been requested.",
	shippable.Replaced:  "A later version has replaced the label. Print that version.",
}

// checkState refuses a label that does not exist, must not be shipped, or lacks forms.
func (l *label) checkState(withForms bool) {
	switch obstacle := l.Obstacles.ToPrinting(); {
	case l.Archived:
		l.refuse(Expired, "The order is archived, and has no document any more.")
	case l.LabelID == nil && l.IntentState == "":
		l.refuse(NotFound, "Label not found.")
	case l.LabelID == nil && (l.IntentState == "rejected" || l.IntentState == "failed"):
		l.refuse(NotPurchased, "The order ended without a label.")
	case l.LabelID == nil:
		l.refuse(Pending, "The purchase has not finished.")
	case obstacle != "":
		l.refuse(Reason(obstacle), "%s", obstacleDetails[obstacle])
	case withForms && l.FormsDue && l.DocumentState == "due":
		l.refuse(Pending, "The forms are still being fetched from the carrier.")
	case withForms && (l.FormsDue || l.Warning == carrier.WarningFormsNotRecovered):
		l.refuse(NoDocument, "The carrier did not supply all forms. Print them from the carrier's site.")
	}
}

// arrange puts the pieces in order, followed by the forms. The stored files are sorted by number.
func (l *label) arrange(stored []document.File) {
	for piece := 1; piece <= l.Pieces; piece++ {
		name := "The label"
		if l.Pieces > 1 {
			name = fmt.Sprintf("The label of piece %d", piece)
		}
		i := slices.IndexFunc(stored, func(f document.File) bool { return f.No == document.PieceFile(piece) })
		switch {
		case i >= 0:
			l.files = append(l.files, file{name: name, piece: piece, Document: carrier.Document{Format: stored[i].Format, Content: stored[i].Content}})
		case l.DocumentState == "due":
			l.refuse(Pending, "%s is still being fetched from the carrier.", name)
		case l.DocumentState == "stored" && piece == 1:
			l.refuse(Expired, "The document has expired or was erased.")
		default:
			l.refuse(NoDocument, "%s has no document. Print it from the carrier's site.", name)
		}
	}
	for _, f := range stored {
		if f.No > 0 && f.Kind != document.PieceKind {
			name := fmt.Sprintf("Form %d (%s)", f.No, f.Kind)
			l.files = append(l.files, file{
				name: name, isForm: f.Kind != carrier.AuxiliaryLabel, extraCopies: f.Copies - 1, Document: carrier.Document{Format: f.Format, Content: f.Content},
			})
		}
	}
}

func (l *label) checkFiles(format carrier.Format) {
	for _, f := range l.files {
		convertible := format == carrier.PDF && f.Format == carrier.PNG
		if f.Format != format && !convertible {
			l.refuse(Incompatible, "%s is in %s format, which cannot be printed as %s.",
				f.name, strings.ToUpper(string(f.Format)), strings.ToUpper(string(format)))
		}
		if len(f.Content) == 0 {
			l.refuse(Unreadable, "%s is missing or damaged in object storage.", f.name)
		}
	}
}
