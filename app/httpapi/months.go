package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"time"

	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
	"waybill/reconcile/books"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/store"
)

type monthBody struct {
	Month    string              `json:"month"`
	Closed   bool                `json:"closed"`
	ClosedAt time.Time           `json:"closed_at,omitzero"`
	Actor    string              `json:"actor,omitzero"`
	Why      string              `json:"why,omitzero"`
	Journal  string              `json:"journal"`
	Balances []ledgerBalanceBody `json:"balances,omitzero"`
	Revision int                 `json:"revision,omitzero"`
	Reopened *reopeningBody      `json:"reopened,omitzero"`
	Digest   string              `json:"digest,omitzero"`
	Warnings []books.Warning     `json:"warnings,omitzero"`
}

type reopeningBody struct {
	At    time.Time `json:"at"`
	Actor string    `json:"actor"`
	Why   string    `json:"why"`
}

type ledgerBalanceBody struct {
	Currency    string         `json:"currency"`
	Account     ledger.Account `json:"ledger_account"`
	Opening     int64          `json:"opening_cents"`
	Adjustments int64          `json:"adjustment_cents"`
	Change      int64          `json:"change_cents"`
	Closing     int64          `json:"closing_cents"`
}

func journalPath(m books.Month) string { return monthsPath + "/" + m.String() + "/journal.csv" }

func newClosedMonthBody(m books.ClosedMonth) monthBody {
	body := monthBody{
		Month: m.Month.String(), Closed: m.Reopened == nil, ClosedAt: m.ClosedAt.UTC(), Actor: m.Actor, Why: m.Why,
		Journal: journalPath(m.Month), Revision: m.Revision,
	}
	if r := m.Reopened; r != nil {
		body.Reopened, body.Journal = &reopeningBody{r.At.UTC(), r.Actor, r.Why}, fmt.Sprint(body.Journal, "?revision=", m.Revision)
	}
	return body
}

func newMonthBody(j books.Journal) monthBody {
	body := monthBody{Month: j.Month.String(), Journal: journalPath(j.Month) + "?preview=true", Digest: j.Digest()}
	if j.Closed != nil {
		body = newClosedMonthBody(*j.Closed)
	}
	body.Warnings = append([]books.Warning{}, j.Warnings...)
	body.Balances = bodies(j.Balances, func(b books.LedgerBalance) ledgerBalanceBody { return ledgerBalanceBody(b) })
	return body
}

// listMonths is GET /v1/months.
func (a *api) listMonths(w http.ResponseWriter, r *request) error {
	if _, err := readParameters(r.URL); err != nil {
		return err
	}
	closed, closedErr := a.books.ClosedMonths(r.Context())
	reopened, err := a.books.ReopenedMonths(r.Context())
	if err := cmp.Or(closedErr, err); err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, map[string][]monthBody{
		"months": bodies(closed, newClosedMonthBody), "reopened": bodies(reopened, newClosedMonthBody),
	})
}

// month is GET /v1/months/{month}.
func (a *api) month(w http.ResponseWriter, r *request) error {
	q, err := readParameters(r.URL, "preview")
	if err != nil {
		return err
	}
	j, err := a.readJournal(w, r, q)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, newMonthBody(j))
}

// exportJournal is GET /v1/months/{month}/journal.csv.
func (a *api) exportJournal(w http.ResponseWriter, r *request) error {
	q, err := readParameters(r.URL, "preview", "revision", "preset", "detail", "current_codes", "currency", "part", "tax_rate")
	if err != nil {
		return err
	}
	options := books.ExportOptions{
		Preset: q.text("preset", maxFinanceFilter), Detail: q.flag("detail"), CurrentCodes: q.flag("current_codes"),
		Currency: q.text("currency", maxFinanceFilter), Part: int(q.number("part", math.MaxInt32)), TaxRate: q.text("tax_rate", maxFinanceFilter),
	}
	if err := cmp.Or(q.err, financeError(options.Validate())); err != nil {
		return err
	}
	j, err := a.readJournal(w, r, q)
	if err != nil {
		return err
	}
	file, err := a.books.Export(r.Context(), j, options)
	if err != nil {
		return financeError(err)
	}
	return download(w, csvType, file.Name, func() error { return file.WriteCSV(w) })
}

// readJournal returns a closed month's journal or, if the query asks for it, an earlier revision or a preview.
func (a *api) readJournal(w http.ResponseWriter, r *request, q *params) (j books.Journal, err error) {
	preview, revision := q.flag("preview"), int(q.number("revision", math.MaxInt32))
	month, err := books.ParseMonth(r.PathValue("month"))
	if q.err != nil || err != nil {
		return j, cmp.Or(q.err, financeError(err))
	}
	switch j, err = a.books.Journal(r.Context(), month, revision); {
	case !errors.Is(err, store.ErrNotFound), revision != 0:
		return j, financeError(err)
	case !preview:
		return j, problem.Refuse(problem.NotFound, fmt.Sprintf("%s is not closed. Send preview=true for its provisional figures.", month))
	}
	err = a.evaluate(r.Context(), w, func(ctx context.Context) (err error) {
		j, err = a.books.Preview(ctx, month)
		return err
	})
	return j, err
}

type closeRequest struct {
	Digest *string `json:"digest"`
	Actor  *string `json:"actor"`
	Why    *string `json:"why"`

	strictjson.Unknown
}

func (r *closeRequest) Validate(found *strictjson.Errors) {
	requireWords(found, "/actor", r.Actor, maxActor)
	if r.Why != nil {
		requireNote(found, r.Why)
	}
}

// closeMonth is PUT /v1/months/{month}/close.
func (a *api) closeMonth(w http.ResponseWriter, r *request) error {
	var body closeRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	month, err := books.ParseMonth(r.PathValue("month"))
	if err != nil {
		return financeError(err)
	}
	var confirm func(books.Journal) error
	if body.Digest != nil {
		confirm = books.AsPreviewed(*body.Digest)
	}
	status := http.StatusOK
	j, err := a.books.Journal(r.Context(), month, 0)
	if errors.Is(err, store.ErrNotFound) {
		err = a.evaluateChange(w, r, func(ctx context.Context) (err error) {
			var changed bool
			if j, changed, err = a.books.Close(ctx, month, r.signature(body.Actor, body.Why), confirm); changed {
				status = http.StatusCreated
			}
			return err
		})
	}
	if err != nil {
		return err
	}
	return writeJSON(w, status, newMonthBody(j))
}

type reopenRequest struct {
	Actor    *string `json:"actor"`
	Why      *string `json:"why"`
	Revision *int64  `json:"revision"`

	strictjson.Unknown
}

func (r *reopenRequest) Validate(found *strictjson.Errors) {
	requireWords(found, "/actor", r.Actor, maxActor)
	requireNote(found, r.Why)
	if n := value(r.Revision); n < 1 || n > math.MaxInt32 {
		found.Add("/revision", "must be the revision of the closed month, which is 1 for its first close")
	}
}

// reopenMonth is PUT /v1/months/{month}/reopening.
func (a *api) reopenMonth(w http.ResponseWriter, r *request) error {
	var body reopenRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	month, err := books.ParseMonth(r.PathValue("month"))
	if err != nil {
		return financeError(err)
	}
	closed, changed, err := a.books.Reopen(r.Context(), month, int(*body.Revision), r.signature(body.Actor, body.Why))
	if err != nil {
		return financeError(err)
	}
	status := http.StatusOK
	if changed {
		status = http.StatusCreated
	}
	return writeJSON(w, status, newClosedMonthBody(closed))
}
