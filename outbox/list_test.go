package outbox

import (
	"context"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/settle"
	"waybill/test/testdb"
)

// plant inserts a purchased intent and its label as they were at some moment, which a test chooses.
func (b *testBundle) plant(callerID string, orderID int64, parcelNo int, boughtAt time.Time) uuid.UUID {
	b.t.Helper()
	id := uuid.New()
	b.exec(`
		WITH i AS (
			INSERT INTO label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no,
				label_version, carrier, reference, request, state, label_id, created_at, finished_at)
			VALUES ($1, $2, $1::uuid::text, decode(repeat('00', 32), 'hex'), 'r', $3, $4, 1, 'sim',
				upper(replace($1::uuid::text, '-', '')), '{}', 'purchased', $1, $5, $5)
			RETURNING *
		)
		`+testdb.InsertLabels(`i`, testdb.Columns{"tracking_no": "'T' || order_id"}), id, callerID, orderID, parcelNo, boughtAt)
	return id
}

// page reads one page of labels.
func (b *testBundle) page(callerID string, f query.LabelFilter, p query.Page) (ids []uuid.UUID, more bool) {
	b.t.Helper()
	labels, more, err := b.box.Labels(b.t.Context(), callerID, f, p)
	require.NoError(b.t, err)
	require.LessOrEqual(b.t, len(labels), p.Limit)
	for _, label := range labels {
		ids = append(ids, label.ID)
	}
	return ids, more
}

// TestPagesProperty: however labels are spread over pages and moments, and whatever is bought between
// the pages, each that was there is listed exactly once, and none twice.
func TestPagesProperty(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	day := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	rapid.Check(t, func(t *rapid.T) {
		callerID := "caller-" + itoa(orders.Add(1))
		order := orders.Add(1)
		parcels := 0
		// Few moments, so that many labels share one; and of few orders.
		plant := func(what string) uuid.UUID {
			parcels++
			at := day.Add(time.Duration(rapid.IntRange(0, 3).Draw(t, what)) * time.Microsecond)
			return b.plant(callerID, order, parcels, at)
		}
		there := map[uuid.UUID]bool{}
		for range rapid.IntRange(0, 12).Draw(t, "labels") {
			there[plant("moment")] = true
		}
		filter := rapid.SampledFrom([]query.LabelFilter{{}, {OrderID: order}, {From: day, To: day.Add(time.Hour)}, {Carrier: "sim"}, {TrackingNo: "T" + itoa(order)}}).
			Draw(t, "filter")
		page := query.Page{Limit: rapid.IntRange(1, 5).Draw(t, "limit")}
		listed := map[uuid.UUID]int{}
		for more := true; more; {
			var ids []uuid.UUID
			ids, more = b.page(callerID, filter, page)
			for _, id := range ids {
				listed[id]++
				page.After = id
			}
			if parcels < 30 && rapid.Bool().Draw(t, "another") {
				plant("moment of another")
			}
		}
		for id := range there {
			require.Equal(t, 1, listed[id])
		}
		for _, times := range listed {
			require.Equal(t, 1, times)
		}
	})
}

func TestList(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	day := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

	t.Run("FiltersByAllThatIsAsked", func(t *testing.T) {
		t.Parallel()
		order := orders.Add(2)
		first := b.plant("filters", order, 2, day)
		second := b.plant("filters", order, 1, day.Add(time.Second))
		voided := b.plant("filters", order-1, 1, day.Add(2*time.Second))
		b.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE label_id = $1`, voided)
		for _, tt := range []struct {
			filter query.LabelFilter
			want   []uuid.UUID
		}{
			{query.LabelFilter{}, []uuid.UUID{first, second, voided}},
			{query.LabelFilter{OrderID: order}, []uuid.UUID{second, first}}, // by parcel
			{query.LabelFilter{VoidState: "voided"}, []uuid.UUID{voided}},
			{query.LabelFilter{VoidState: "none"}, []uuid.UUID{first, second}},
			{query.LabelFilter{Carrier: "dhl"}, nil},
			{query.LabelFilter{TrackingNo: "T" + itoa(order)}, []uuid.UUID{first, second}},
			{query.LabelFilter{From: day.Add(time.Second)}, []uuid.UUID{second, voided}},
			{query.LabelFilter{To: day.Add(time.Second)}, []uuid.UUID{first}},
			{query.LabelFilter{OrderID: order, From: day.Add(time.Second), Carrier: "sim"}, []uuid.UUID{second}},
		} {
			ids, more := b.page("filters", tt.filter, query.Page{Limit: 3})
			require.Equal(t, tt.want, ids, "%+v", tt.filter)
			require.False(t, more)
			ids, _ = b.page("nobody", tt.filter, query.Page{Limit: 3})
			require.Empty(t, ids)
		}
	})

	t.Run("GoesOnBehindNobodyElsesRow", func(t *testing.T) {
		t.Parallel()
		theirs := b.plant("they", orders.Add(1), 1, day)
		b.plant("we", orders.Add(1), 1, day)
		for _, after := range []uuid.UUID{theirs, uuid.New()} {
			_, _, err := b.box.Labels(t.Context(), "we", query.LabelFilter{}, query.Page{After: after, Limit: 1})
			require.ErrorIs(t, err, query.ErrNoSuchPlace)
			_, _, err = b.box.Intents(t.Context(), "we", query.IntentFilter{InDoubt: true}, query.Page{After: after, Limit: 1})
			require.ErrorIs(t, err, query.ErrNoSuchPlace)
		}
	})

	// An intent that is settled between two pages is no longer in the list, and the list goes on.
	t.Run("OfIntentsInDoubtGoesOnBehindOneThatIsNoMore", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		var ids []uuid.UUID
		for range 5 {
			_, id := b.accepted()
			b.exec(`UPDATE label_intents SET state = 'in_doubt', settled_by = 'person' WHERE intent_id = $1`, id)
			ids = append(ids, id)
		}
		b.accepted()
		intents := func(p query.Page) (listed []uuid.UUID, more bool) {
			found, more, err := b.box.Intents(t.Context(), "fulfilment", query.IntentFilter{InDoubt: true}, p)
			require.NoError(t, err)
			for _, i := range found {
				require.Equal(t, machine.InDoubt, i.State)
				listed = append(listed, i.ID)
			}
			return listed, more
		}
		listed, more := intents(query.Page{Limit: 2})
		require.Equal(t, ids[:2], listed)
		require.True(t, more)
		require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{IntentID: ids[1], Verdict: settle.GiveUp, Actor: "ops", Why: "asked"}))
		listed, more = intents(query.Page{Limit: 3, After: ids[1]})
		require.Equal(t, ids[2:], listed)
		require.False(t, more)
	})

	// Page by page, whoever ordered them, and nothing that is not in doubt.
	t.Run("OfAllCallersIntentsInDoubt", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		var want []uuid.UUID
		for _, callerID := range []string{"a", "b", "c"} {
			for range 2 {
				s := submission()
				s.CallerID = callerID
				id := b.accept(s).IntentID
				b.exec(`UPDATE label_intents SET state = 'in_doubt', settled_by = 'person' WHERE intent_id = $1`, id)
				want = append(want, id)
			}
			b.accepted()
		}
		var listed []uuid.UUID
		page := query.Page{Limit: 1}
		for more := true; more; {
			var found []query.Intent
			var err error
			found, more, err = b.box.AnyIntents(t.Context(), query.IntentFilter{InDoubt: true}, page)
			require.NoError(t, err)
			require.Len(t, found, 1)
			require.Equal(t, string("aabbcc"[len(listed)]), found[0].CallerID)
			page.After = found[0].ID
			listed = append(listed, page.After)
		}
		require.Equal(t, want, listed)
		_, _, err := b.box.AnyIntents(t.Context(), query.IntentFilter{InDoubt: true}, query.Page{Limit: 1, After: uuid.New()})
		require.ErrorIs(t, err, query.ErrNoSuchPlace)
	})
}

// TestListsReadAnIndex: every list has its index, on tables with and without statistics, and the one
// that may be long is read on in its order from where the last page ended, and never sorted.
func TestListsReadAnIndex(t *testing.T) {
	t.Parallel()
	db, ear := overheard(t)
	b := setupOn(t, db, newFakeCarrier(t, keyed))
	day := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	order, after := int64(0), uuid.Nil()
	for n := range 40 {
		order = orders.Add(1)
		after = b.plant("fulfilment", order, 1, day.Add(time.Duration(n)*time.Second))
	}
	// A backlog, a few in doubt, a few voided.
	for n := range 60 {
		if _, id := b.accepted(); n%10 == 0 {
			b.exec(`UPDATE label_intents SET state = 'in_doubt', settled_by = 'person' WHERE intent_id = $1`, id)
		}
	}
	b.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE extract(second FROM bought_at) % 10 = 0`)
	lists := map[string]func(query.Page) error{
		"labels_by_carrier": func(p query.Page) error {
			_, _, err := b.box.Labels(t.Context(), "fulfilment", query.LabelFilter{From: day, Carrier: "sim"}, p)
			return err
		},
		"labels_parcel": func(p query.Page) error {
			_, _, err := b.box.Labels(t.Context(), "fulfilment", query.LabelFilter{OrderID: order}, p)
			return err
		},
		"labels_by_tracking": func(p query.Page) error {
			_, _, err := b.box.Labels(t.Context(), "fulfilment", query.LabelFilter{TrackingNo: "T" + itoa(order)}, p)
			return err
		},
		"labels_by_void_state": func(p query.Page) error {
			_, _, err := b.box.Labels(t.Context(), "fulfilment", query.LabelFilter{VoidState: "voided"}, p)
			return err
		},
		"label_intents_in_doubt": func(p query.Page) error {
			_, _, err := b.box.Intents(t.Context(), "fulfilment", query.IntentFilter{InDoubt: true}, p)
			return err
		},
		"label_intents_in_doubt of all callers": func(p query.Page) error {
			_, _, err := b.box.AnyIntents(t.Context(), query.IntentFilter{InDoubt: true}, p)
			return err
		},
		"label_intents_parcel": func(p query.Page) error {
			_, _, err := b.box.Intents(t.Context(), "fulfilment", query.IntentFilter{OrderID: order}, p)
			return err
		},
	}
	for name, f := range map[string]query.LabelFilter{
		"labels_listed newest":        {NewestFirst: true},
		"labels_listed active":        {Status: "active"},
		"labels_listed active newest": {Status: "active", NewestFirst: true},
		"labels_by_void_state newest": {Status: "voided", NewestFirst: true},
		"labels_by_shop":              {Shop: "rare"},
		"labels_by_void_state open":   {Status: "voiding"},
		"labels_discarded":            {Status: "discarded"},
		"labels_parcel newest":        {OrderID: order, NewestFirst: true},
	} {
		lists[name] = func(p query.Page) error {
			_, _, err := b.box.Labels(t.Context(), "fulfilment", f, p)
			return err
		}
	}
	for name, f := range map[string]query.IntentFilter{
		"label_intents_by_caller": {}, "label_intents_by_shop": {Shop: "rare"}, "label_intents_by_carrier": {Carrier: "rare"},
		"unsuccessful_intents_listed": {State: machine.Failed},
	} {
		lists[name] = func(p query.Page) error {
			_, _, err := b.box.Intents(t.Context(), "fulfilment", f, p)
			return err
		}
	}
	for _, known := range []bool{false, true} {
		if known {
			b.exec(`ANALYZE labels, label_intents`)
		}
		for name, list := range lists {
			index, _, _ := strings.Cut(name, " ")
			for _, p := range []query.Page{{Limit: 10}, {Limit: 10, After: after}} {
				before := len(ear.heard())
				require.NoError(t, list(p))
				explained := 0
				var settings []string
				for _, s := range ear.heard()[before:] {
					if strings.Contains(s.sql, "set_config") {
						settings = []string{s.sql}
					}
					if strings.Contains(s.sql, "archived_orders") || strings.Contains(s.sql, "AS samples") {
						require.NotContains(t, b.explain(s), "Seq Scan")
						continue
					}
					if !strings.Contains(s.sql, "ORDER BY") {
						continue
					}
					explained++
					plan := b.explain(s, settings...)
					require.Contains(t, plan, index+" ", "statistics: %v\n%s\n%s", known, s.sql, plan)
					require.NotContains(t, plan, "Seq Scan")
					if index == "labels_listed" || index == "labels_by_carrier" {
						require.NotContains(t, plan, "Sort", "statistics: %v\n%s\n%s", known, s.sql, plan)
					}
				}
				require.Equal(t, 1, explained)
			}
		}
	}
}

// TestSlowListsLeaveRoomForOrders: more lists hang than there are connections, and some are left.
func TestSlowListsLeaveRoomForOrders(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	hold := b.begin()
	letGo := func() { _ = hold.Rollback(context.WithoutCancel(t.Context())) } // twice at most
	t.Cleanup(letGo)
	_, err := hold.Exec(t.Context(), `LOCK TABLE labels`) // stands for 35 million rows that pass no filter
	require.NoError(t, err)
	lists := make(chan error, 2*b.db.Config().MaxConns)
	for i := range cap(lists) {
		go func() {
			_, _, err := b.box.Labels(t.Context(), []string{"fulfilment", "returns"}[i%2], query.LabelFilter{Carrier: "rare"}, query.Page{Limit: 1})
			lists <- err
		}()
	}
	b.awaitLocks(func(waiting int) bool { return waiting == int(b.db.Config().MaxConns/2) })
	require.NoError(t, b.db.Ping(t.Context()))
	letGo()
	for range cap(lists) {
		require.NoError(t, <-lists)
	}
}
