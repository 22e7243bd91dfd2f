package store_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/reconcile"
	"waybill/reconcile/store"
	"waybill/test/testdb"
)

// reviewer is a store that counts its statements.
type reviewer struct {
	*store.Store
	t          *testing.T
	conn       *pgx.Conn
	statements atomic.Int64
}

func (r *reviewer) TraceQueryStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	r.statements.Add(1)
	return ctx
}

func (*reviewer) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

func newReviewer(t *testing.T) *reviewer {
	t.Helper()
	config, err := pgx.ParseConfig(testdb.URL(t))
	require.NoError(t, err)
	r := &reviewer{t: t}
	config.Tracer = r
	r.conn, err = pgx.ConnectConfig(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(func() { _ = r.conn.Close(context.WithoutCancel(t.Context())) })
	r.Store = store.New(r.conn)
	return r
}

// add stores findings on one invoice. Without a cause, they look like those of an earlier release.
func (r *reviewer) add(count int, kind reconcile.Kind, cause reconcile.Cause, cents int64, currency string) {
	r.t.Helper()
	r.exec(`
		INSERT INTO findings (finding_id, carrier, kind, severity, why, account, invoice_no, line_no, tracking_no, reference, order_id,
			parcel_no, label_version, label_id, intent_id, billed_cents, expected_cents, difference_cents, currency, charge_text, state,
			first_seen, last_seen, hold_cents, cause, review_group, dormant)
		SELECT 'F-' || left(md5(gen_random_uuid()::text), 20), 'ups', $2, 'warning', '', 'A', 'U1', '', n, '', 0, 0, 0, '', '',
			$5, 0, $5, $6, '', 'new', current_date, current_date, greatest($5::bigint, 0), $3, $4, true
		FROM generate_series(1, $1) AS n`, count, kind, cause, cause.ReviewGroup(), cents, currency)
}

func (r *reviewer) exec(sql string, args ...any) {
	r.t.Helper()
	testdb.Exec(r.t, r.conn, sql, args...)
}

func (r *reviewer) review(f store.FindingFilter) *store.Review {
	r.t.Helper()
	review, err := r.Review(r.t.Context(), f)
	require.NoError(r.t, err)
	return &review
}

func (r *reviewer) preview(action store.Action, f store.FindingFilter) store.GroupDecision {
	return store.GroupDecision{Filter: f, Digest: r.review(f).Digest, Action: action, Actor: "ann", Why: " checked  twice"}
}

func (r *reviewer) decides(d store.GroupDecision, want int) {
	r.t.Helper()
	changed, err := r.DecideAll(r.t.Context(), d)
	require.NoError(r.t, err)
	require.Equal(r.t, want, changed)
}

func (r *reviewer) refuses(d store.GroupDecision, want error) {
	r.t.Helper()
	before := r.review(store.FindingFilter{})
	_, err := r.DecideAll(r.t.Context(), d)
	require.ErrorIs(r.t, err, want)
	require.Equal(r.t, before, r.review(store.FindingFilter{}))
}

func TestReviewGroups(t *testing.T) {
	t.Parallel()
	r := newReviewer(t)
	r.add(3, reconcile.Adjustment, reconcile.CauseWeight, 1000, "USD")
	r.add(1, reconcile.OverBilled, reconcile.CauseWeight, 600, "EUR")
	r.add(1, reconcile.LateAdjustment, reconcile.CauseAddress, 2000, "USD")
	r.add(2, reconcile.BilledNoLabel, "", 900, "USD")
	r.add(1, reconcile.BilledNoLabel, "", -1700, "USD")
	r.add(1, reconcile.BilledTwice, "billed_twice", 700, "USD")
	r.add(1, reconcile.VoidCreditMissing, "void_credit_missing", 800, "USD")
	r.add(1, reconcile.InvoiceNotFooting, "", 1, "USD")
	r.exec(`UPDATE findings SET severity = 'info', hold_cents = 0 WHERE kind = 'void_credit_missing'`)
	r.exec(`UPDATE findings SET hold_cents = $1 WHERE kind = 'invoice_not_footing'`, int64(reconcile.HoldAll))

	var got []string
	for _, g := range r.review(store.FindingFilter{}).Groups {
		require.NotEmpty(t, g.Advice)
		require.Equal(t, g.Tally, r.review(store.FindingFilter{Group: string(g.Group)}).Tally)
		for _, c := range g.Causes {
			got = append(got, string(g.Group)+" "+string(c.Cause)+": "+c.Summary())
			filter := store.FindingFilter{Group: string(g.Group), Cause: string(c.Cause)}
			require.Equal(t, c.Tally, r.review(filter).Tally)
			page, err := r.Findings(t.Context(), filter)
			require.NoError(t, err)
			require.Len(t, page.Items, int(c.Findings))
		}
	}
	require.Equal(t, []string{
		"invoice_not_footing invoice_not_footing: 1 finding, 1 about a whole invoice",
		"corrections weight: 4 findings, 6.00 EUR, 30.00 USD",
		"corrections address_correction: 1 finding, 20.00 USD",
		"billed_no_label billed_no_label: 2 findings, 18.00 USD",
		"credit billed_no_label: 1 finding, 17.00 USD",
		"billing_errors billed_twice: 1 finding, 7.00 USD",
	}, got)

	r.refuses(r.preview(store.WriteOff, store.FindingFilter{}), store.ErrConflict)
	r.refuses(r.preview(store.Credit, store.FindingFilter{}), store.ErrInvalid)
	r.refuses(r.preview(store.Acknowledge, store.FindingFilter{State: "all"}), store.ErrInvalid)
	r.decides(r.preview(store.Acknowledge, store.FindingFilter{Group: "billed_no_label"}), 2)
	r.decides(r.preview(store.Acknowledge, store.FindingFilter{Currency: "EUR"}), 1)
	r.decides(r.preview(store.Acknowledge, store.FindingFilter{}), 7)
	require.Equal(t, "new", testdb.Value[string](t, r.conn, `SELECT state FROM findings WHERE severity = 'info'`))
}

func TestGroupDecisionCoversOnlyWhatWasShown(t *testing.T) {
	t.Parallel()
	r, all := newReviewer(t), store.FindingFilter{}
	another := func() { r.add(1, reconcile.Adjustment, reconcile.CauseWeight, 1000, "USD") }
	r.refuses(r.preview(store.Acknowledge, all), store.ErrConflict)
	another()
	for _, change := range []func(){
		another,
		func() { r.exec(`UPDATE findings SET tax_cents = 1, hold_cents = hold_cents + 1`) },
		func() { r.decides(r.preview(store.Dispute, all), 2) },
	} {
		stale := r.preview(store.Acknowledge, all)
		change()
		r.refuses(stale, store.ErrConflict)
	}

	another()
	d := r.preview(store.Acknowledge, all)
	r.exec(`UPDATE findings SET state = 'open' WHERE state = 'new'`)
	r.decides(d, 1)
	another()
	r.decides(d, 0)
	require.EqualValues(t, 1, r.review(all).Findings)
}

func TestGroupDecisionNeedsFewStatements(t *testing.T) {
	t.Parallel()
	const count = 300
	r, state := newReviewer(t), "waiting"
	r.add(count, reconcile.Adjustment, reconcile.CauseWeight, 1000, "USD")
	for n, action := range []store.Action{store.Dispute, store.WriteOff, store.Reopen, store.Acknowledge} {
		r.exec(`UPDATE findings SET dormant = true`)
		d := r.preview(action, store.FindingFilter{State: state})
		r.statements.Store(0)
		r.decides(d, count)
		require.Less(t, r.statements.Load(), int64(10), action)
		r.decides(d, 0)
		state = string(action.State())
		require.Equal(t, count, testdb.Value[int](t, r.conn, `
			SELECT count(*) FROM findings
			WHERE (state, decided_cents, dormant, disputed_on IS NOT NULL, written_off_on IS NOT NULL) = ($1, 1000, false, $2, $3)`,
			state, action == store.Dispute, action == store.WriteOff))
		require.Equal(t, (n+1)*count, testdb.Value[int](t, r.conn, `SELECT count(*) FROM finding_changes`))
	}
}
