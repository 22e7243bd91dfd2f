package store

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/storage/audit"
)

// Action is what a person decides about a finding.
type Action string

// The actions.
const (
	Acknowledge Action = "ack"
	Dispute     Action = "dispute"
	// Credit allocates the account's unallocated credits to a finding, or records one that has no invoice line. Its
	// amounts change with the carrier's next evaluation. Reopen undoes that.
	Credit Action = "credit"
	Reopen Action = "reopen"
	// Accept chooses the invoice version that an invoice_changed finding is about.
	Accept Action = "accept"
	// WriteOff gives up a claim, which approves its amount, or stops the accrual of a label that was never billed.
	WriteOff Action = "write_off"
	// Note adds to the history without changing the state.
	Note Action = "note"
)

// State returns the state that the action leads to, or "" if there is none.
func (a Action) State() reconcile.State {
	return map[Action]reconcile.State{
		Acknowledge: reconcile.Acknowledged, Accept: reconcile.Acknowledged, Dispute: reconcile.Disputed,
		Credit: reconcile.CreditedBack, Reopen: reconcile.Open, WriteOff: reconcile.Acknowledged,
	}[a]
}

// setsStateOnly reports whether the action changes no more than an ordinary finding's state.
func (a Action) setsStateOnly() bool {
	return a == Acknowledge || a == Dispute || a == WriteOff || a == Reopen
}

// Decision applies one action to findings. All fields are required.
type Decision struct {
	IDs        []string
	Action     Action
	Actor, Why string
}

const maxWhy = 2000

func (d Decision) validate() error {
	switch {
	case len(d.IDs) == 0:
		return fmt.Errorf("%w: name at least one finding", ErrInvalid)
	case d.Action != Note && d.Action.State() == "":
		return fmt.Errorf("%w: action must be ack, dispute, credit, write_off, accept, reopen or note", ErrInvalid)
	}
	return nil
}

// signature normalises and checks who makes a change and why.
func signature(actor, why string) (cleanActor, cleanWhy string, err error) {
	actor, why = strings.TrimSpace(carrier.Sanitise(actor)), strings.Join(strings.Fields(why), " ")
	switch {
	case why == "" || utf8.RuneCountInString(why) > maxWhy:
		return "", "", fmt.Errorf("%w: why must give a reason of 1 to %d characters", ErrInvalid, maxWhy)
	case actor == "":
		return "", "", fmt.Errorf("%w: %w", ErrInvalid, audit.ErrNoActor)
	}
	return actor, why, checkText(why)
}

// Decide applies a decision to all of its findings or to none, and returns how many changed.
// Repeating a decision changes nothing.
func (s *Store) Decide(ctx context.Context, d Decision) (changed int, err error) {
	if err := d.validate(); err != nil {
		return 0, err
	}
	err = s.allocating(ctx, d.Actor, d.Why, d.IDs, func(a allocator) error {
		d.Actor, d.Why = a.actor, a.why
		var rest []string
		if changed, rest, err = d.decideTogether(ctx, a.tx); err != nil {
			return err
		}
		for _, id := range rest {
			changes, err := d.decide(ctx, a, id)
			if err != nil {
				return err
			}
			if changes {
				changed++
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return changed, nil
}

// decideTogether decides any number of ordinary findings in two statements. It returns the ids that are unknown, or
// that involve credits or the versions of an invoice.
func (d Decision) decideTogether(ctx context.Context, tx pgx.Tx) (changed int, rest []string, err error) {
	if !d.Action.setsStateOnly() {
		return 0, d.IDs, nil
	}
	var ids []string
	var cents []int64
	done := make(map[string]bool)
	rows, _ := tx.Query(ctx, `
		SELECT `+record.Columns+` FROM findings WHERE finding_id = ANY ($1) AND state <> 'credited' AND kind <> 'invoice_changed'`, d.IDs)
	err = eachFinding(rows, func(f reconcile.Finding) error {
		done[f.ID] = true
		changes, err := d.changes(f)
		if changes {
			ids, cents = append(ids, f.ID), append(cents, f.Stake().Amount())
		}
		return err
	})
	if err == nil {
		err = record.ChangeAll(ctx, tx, ids, cents, d.Action.State(), string(d.Action), d.Actor, d.Why)
	}
	return len(ids), slices.DeleteFunc(slices.Clone(d.IDs), func(id string) bool { return done[id] }), err
}

// decide applies the decision to one finding, and reports whether that changed anything.
func (d Decision) decide(ctx context.Context, a allocator, id string) (changes bool, err error) {
	f, err := a.candidate(ctx, id)
	if err != nil {
		return false, err
	}
	credited := f.State == reconcile.CreditedBack && (f.Settled || f.Outstanding() > 0)
	switch {
	case d.Action == Credit && f.OpenCents > 0:
		return a.credit(ctx, f, 0)
	case credited && d.Action == Reopen:
		_, err = a.reverse(ctx, `fixed_by = '' AND target_id = $3`, id)
	case credited && d.Action != Note && d.Action != Credit:
		return false, conflict("%s has been credited in full; reopen it first to undo that", f.Name())
	}
	if err == nil {
		changes, err = d.prepare(ctx, a.tx, f.Finding)
	}
	if err != nil || !changes {
		return false, err
	}
	if d.Action == Note {
		return true, record.Note(ctx, a.tx, id, f.State, string(Note), d.Actor, d.Why)
	}
	return true, record.ChangeAll(ctx, a.tx, []string{id}, []int64{f.Stake().Amount()}, d.Action.State(), string(d.Action), d.Actor, d.Why)
}

// WriteOffPrefix starts the [Change.Why] of a write-off. It is not stored, and a person's note may start with it too.
const WriteOffPrefix = "written off: "

// shownWhy is the [Change.Why] of a history entry. An entry of release 0.6.0 or earlier has no action, and stores the prefix.
const shownWhy = `CASE action WHEN 'write_off' THEN '` + WriteOffPrefix + `' ELSE '' END || c.why`

// prepare updates the choice of invoice version, and reports whether the decision changes anything.
func (d Decision) prepare(ctx context.Context, tx pgx.Tx, f reconcile.Finding) (bool, error) {
	var accepted, noted bool
	err := tx.QueryRow(ctx, `
		SELECT EXISTS (SELECT FROM invoice_contents WHERE carrier = $1 AND digest = $2 AND accepted AND $3),
			(SELECT (actor, why) = ($5, $6) FROM finding_changes WHERE finding_id = $4 ORDER BY change_id DESC LIMIT 1) IS TRUE`,
		f.Carrier, f.Content, f.Kind == reconcile.InvoiceChanged, f.ID, d.Actor, d.Why).Scan(&accepted, &noted)
	switch {
	case err != nil, d.Action == Accept && accepted:
		return false, err
	case d.Action == Note:
		return !noted, nil
	case accepted && (d.Action == Reopen || d.Action == Acknowledge && f.State != reconcile.Cleared):
		_, err := tx.Exec(ctx, `DELETE FROM invoice_contents WHERE carrier = $1 AND digest = $2`, f.Carrier, f.Content)
		return true, err
	case d.Action == Accept && f.State != reconcile.Cleared:
		return true, accept(ctx, tx, f)
	}
	return d.changes(f)
}

// changes reports whether the decision changes the finding's state, or why it does not apply.
func (d Decision) changes(f reconcile.Finding) (bool, error) {
	switch {
	case f.State == reconcile.Cleared:
		return false, fmt.Errorf("%w: %s is already cleared", ErrConflict, f.Name())
	case d.Action == WriteOff && !f.CanWriteOff():
		return false, fmt.Errorf("%w: %s is %s, which has no amount to write off", ErrConflict, f.Name(), f.Kind)
	case d.Action == WriteOff:
		return f.DisputeStatus() != reconcile.WrittenOff, nil
	}
	return f.State != d.Action.State(), nil
}

// accept chooses the finding's version over the others that have been reported or counted. A version
// that nobody has seen yet remains a conflict.
func accept(ctx context.Context, tx pgx.Tx, f reconcile.Finding) error {
	if f.Kind != reconcile.InvoiceChanged || f.Content == 0 {
		return fmt.Errorf("%w: %s is %s, and only invoice_changed can be accepted", ErrConflict, f.Name(), f.Kind)
	}
	_, err := tx.Exec(ctx, `
		INSERT INTO invoice_contents (carrier, account, invoice_no, currency, digest, accepted, decided_at)
		SELECT $1, $2, $3, $4, content, content = $5, clock_timestamp()
		FROM (
			SELECT $5::bigint AS content
			UNION
			SELECT content FROM invoices
			WHERE (carrier, reconcile_key(account), reconcile_key(invoice_no), currency) = ($1, reconcile_key($2), reconcile_key($3), $4)
				AND (preferred OR invoice_id <= (SELECT last_copy FROM reconcile_checkpoints WHERE carrier = $1))
		) AS known
		ON CONFLICT (carrier, account, invoice_no, currency, digest)
		DO UPDATE SET accepted = excluded.accepted, decided_at = excluded.decided_at`,
		f.Carrier, f.Account, f.InvoiceNo, f.Billed.Currency, f.Content)
	return err
}
