package parcels

import (
	"cmp"
	"encoding/json/v2"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
	"waybill/test/testdb"
)

// labelRead is the part of a label's JSON that the model predicts, and its revision.
type labelRead struct {
	Status            string    `json:"status"`
	Held              bool      `json:"held"`
	HeldByOperator    bool      `json:"held_by_operator"`
	Return            bool      `json:"return"`
	ReplacedBy        uuid.UUID `json:"replaced_by"`
	DoNotShip         []string  `json:"do_not_ship"`
	NeedsConfirmation []string  `json:"needs_confirmation"`
	Revision          int64     `json:"revision"`
	scanned           bool
}

func (w *warehouse) decode(l query.Label) (read labelRead) {
	require.NoError(w.t, json.Unmarshal(l.EncodeCurrent(), &read))
	slices.Sort(read.DoNotShip)
	slices.Sort(read.NeedsConfirmation)
	read.scanned = l.Scan.State == "scanned"
	return read
}

func (w *warehouse) check() {
	w.poll()
	w.checkLabels()
	w.checkOrders()
	w.checkShopOrders()
	w.checkPrints()
	w.checkEvents()
	w.checkDerived()
	for view, want := range map[records.View]func(*version) bool{
		"to_pull": (*version).toPull, "unconfirmed": (*version).unconfirmed, "void_refused": func(v *version) bool { return v.void == "refused" },
	} {
		ids, err := w.records.Find(w.t.Context(), records.Filter{View: view}, "", 1000)
		require.NoError(w.t, err)
		w.requireListed(string(view), ids, want)
	}
}

func (w *warehouse) requireListed(what string, intents []uuid.UUID, want func(*version) bool) {
	for _, v := range w.versions(always) {
		require.Equal(w.t, want(v), slices.Contains(intents, v.intentID), "%s: %s", what, v)
	}
}

// poll uses no overlap, because nothing runs at the same time. A change that is not recorded therefore stays missing.
func (w *warehouse) poll() {
	filter, page := query.LabelFilter{ChangedFrom: w.polledAt}, query.Page{Limit: 15}
	for more := true; more; {
		var labels []query.Label
		var err error
		labels, more, err = w.box.Labels(w.t.Context(), callerID, filter, page)
		require.NoError(w.t, err)
		for _, l := range labels {
			w.mirror[l.ID], page.After = w.decode(l), l.ChangeID
		}
	}
	w.polledAt = testdb.Value[time.Time](w.t, w.db, `SELECT now()`)
}

func (w *warehouse) checkLabels() {
	labels, _, err := w.box.Labels(w.t.Context(), callerID, query.LabelFilter{}, query.Page{Limit: 1000})
	require.NoError(w.t, err)
	require.Len(w.t, labels, len(w.versions(bought)))
	for _, v := range w.versions(bought) {
		l := labels[slices.IndexFunc(labels, func(l query.Label) bool { return l.ID == v.labelID })]
		want := labelRead{
			Status: cmp.Or(strings.TrimSuffix(v.void, "refused"), "active"), Held: v.heldBy != "", Return: v.isReturn, Revision: l.Revision, scanned: v.scanned,
			ReplacedBy: cmp.Or(last(v.later(live)), &version{}).labelID, DoNotShip: v.doNotShip(), NeedsConfirmation: v.needsConfirmation(),
			HeldByOperator: v.heldBy == "operator",
		}
		require.True(w.t, v.everStopped || want.NeedsConfirmation == nil, "nobody has stopped %s", v)
		require.Equal(w.t, want, w.decode(l), v)
		require.Equal(w.t, want, w.mirror[l.ID], "the mirror: %s", v)
		if before := w.reads[l.ID]; before.Revision == l.Revision && l.CoveredByRevision() {
			require.Equal(w.t, want, before, "a conditional read: %s", v)
		}
		if before := w.reads[l.ID]; before.HeldByOperator != want.HeldByOperator {
			require.Greater(w.t, l.Revision, before.Revision, v)
		}
		w.reads[l.ID] = want
		require.Equal(w.t, v.mustStay(), testdb.Value[bool](w.t, w.db, `SELECT `+shippable.StoppedAt("l", "now()")+` IS TRUE FROM labels AS l WHERE label_id = $1`, l.ID), v)
		require.Equal(w.t, v.void == "voided", w.account.voided[l.TrackingNo], "void at the carrier: %s", v)
		require.Equal(w.t, v.manifested, w.account.forms[l.TrackingNo] > 0, "on a form: %s", v)
		require.LessOrEqual(w.t, w.account.forms[l.TrackingNo], 1, v)
	}
}

func (w *warehouse) checkEvents() {
	received := map[uuid.UUID][]string{}
	var id uuid.UUID
	var event string
	rows, _ := w.db.Query(w.t.Context(), `SELECT intent_id, type FROM webhook_deliveries WHERE type LIKE 'label.%' ORDER BY occurred_at`)
	w.ok(pgx.ForEachRow(rows, []any{&id, &event}, func() error {
		received[id] = append(received[id], event)
		return nil
	}))
	for _, v := range w.versions(always) {
		require.Equal(w.t, v.events, received[v.intentID], v)
		if bought(v) && v.cancelledBy != "" && v.void != "voiding" {
			require.NotEmpty(w.t, v.events, "a cancellation has ended without an event: %s", v)
		}
	}
}

func intentIDs(versions []*version) (ids []uuid.UUID) {
	for _, v := range versions {
		ids = append(ids, v.intentID)
	}
	return ids
}

func (w *warehouse) checkOrders() {
	all := w.versions(always)
	rows, err := w.records.Load(w.t.Context(), intentIDs(all), false)
	require.NoError(w.t, err)
	intents, _, err := w.box.Intents(w.t.Context(), callerID, query.IntentFilter{}, query.Page{Limit: 1000})
	require.NoError(w.t, err)
	for i, v := range all {
		require.Equal(w.t, v.status(), strings.Replace(rows[i].Status, "in_doubt", "waiting", 1), v)
		require.Equal(w.t, v.cancelledBy, intents[slices.IndexFunc(intents, func(i query.Intent) bool { return i.ID == v.intentID })].CancelledBy, v)
	}
}

func (w *warehouse) checkPrints() {
	var unprintable []uuid.UUID
	for ids := range slices.Chunk(intentIDs(w.versions(always)), printing.MaxLabels) {
		require.NoError(w.t, w.waves.Printer.Print(w.t.Context(), printing.Request{CallerID: callerID, IDs: ids, Format: carrier.ZPL}, func(r printing.Result) error {
			for _, p := range r.Problems {
				unprintable = append(unprintable, p.ID)
			}
			return nil
		}))
	}
	w.requireListed("not printable", unprintable, func(v *version) bool { return !v.prints() })
}

// checkErasure erases every order. That must remove the carrier's text, and change no status, code or direction.
func (w *warehouse) checkErasure() {
	refuseVoids := func() {
		for _, v := range w.versions(func(v *version) bool { return v.void == "voiding" }) {
			w.decideVoid(v, refused)
		}
	}
	for _, v := range w.versions(open) {
		w.sell(v)
	}
	refuseVoids()
	before := w.replays()
	require.Contains(w.t, w.tablesWithCarrierText(), "labels")
	for _, p := range w.parcels {
		w.ok(w.orders.Erase(w.t.Context(), p.shop, p.order, "operator", "request"))
	}
	for _, v := range w.versions(func(v *version) bool { return live(v) && w.chance(8) }) {
		w.void(v, "operator")
	}
	refuseVoids()
	require.Empty(w.t, w.tablesWithCarrierText())
	w.poll()
	w.checkLabels()
	w.checkOrders()

	after := w.replays()
	for i := range before {
		var want, got map[string]any
		require.NoError(w.t, cmp.Or(json.Unmarshal(before[i], &want), json.Unmarshal(after[i], &got)))
		delete(want, "carrier_message")
		require.Equal(w.t, want, got)
	}
	testdb.Exec(w.t, w.db, `DELETE FROM idempotency_keys`)
	require.Equal(w.t, after, w.replays(), "replays after the keys have expired")
}

func (w *warehouse) replays() (bodies [][]byte) {
	for _, v := range w.versions(func(v *version) bool { return !bought(v) || v.number == 1 }) {
		answer, err := w.box.Orders.Lookup(w.t.Context(), v.submission())
		require.NoError(w.t, err)
		bodies = append(bodies, answer.Body)
	}
	return bodies
}

func (w *warehouse) tablesWithCarrierText() []string {
	return testdb.Column[string](w.t, w.db, `
		SELECT tablename::text FROM pg_tables WHERE schemaname = 'public' AND query_to_xml(
			format('SELECT 1 FROM %I AS t WHERE t::text ~ %L', tablename, 'EXAMPLE|' || encode('EXAMPLE', 'hex')), false, true, '')::text <> ''`)
}
