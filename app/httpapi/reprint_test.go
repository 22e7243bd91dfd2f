package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/test/testdb"
)

// reprint is the next version of an order's label.
func (o testOrder) reprint() testOrder {
	return testOrder{id: o.id, body: strings.Replace(o.body, `"label_version": 1`, `"label_version": 2`, 1), key: strings.Replace(o.key, ":v1", ":v2", 1)}
}

func TestReprint(t *testing.T) {
	t.Parallel()
	b := setup(t)

	t.Run("WaitsForTheEndOfTheVersionBefore", func(t *testing.T) {
		t.Parallel()
		o := b.order()
		again := o.reprint()
		b.post(t, again).requireProblem(t, problem.LabelVersionConflict)
		id := b.accepted(t, o)
		b.post(t, again).requireProblem(t, problem.LabelVersionConflict)
		b.doubt(t, id)
		b.post(t, again).requireProblem(t, problem.LabelVersionConflict)
		intents, jobs := b.stored(t, o)
		require.Equal(t, []int{1, 1}, []int{intents, jobs}, "a refusal has no effect")
		b.sql(t, `UPDATE label_intents SET cancelled_by = 'packer' WHERE intent_id = $1`, id)
		require.NotEqual(t, id, b.accepted(t, again))
	})

	t.Run("OfWhatWasBoughtIsAnIntentOfItsOwn", func(t *testing.T) {
		t.Parallel()
		o := b.order()
		first := b.accepted(t, o)
		b.purchase(t, first, "")
		require.NotEqual(t, first, b.accepted(t, o.reprint()))
		intents, _ := b.stored(t, o)
		require.Equal(t, 2, intents)
	})

	t.Run("MayWantTheLabelBeforeVoided", func(t *testing.T) {
		t.Parallel()
		o := b.order()
		wish := func(o testOrder) testOrder {
			o.body = strings.Replace(o.body, `{`, `{"void_previous": true, `, 1)
			return o
		}
		require.Contains(t, pointers(b.post(t, wish(o)).requireProblem(t, problem.InvalidRequest)), "/void_previous")
		b.purchase(t, b.accepted(t, o), "")
		id := b.accepted(t, wish(o.reprint()))
		kept := testdb.Value[bool](t, b.pool, `
			SELECT void_previous FROM label_intents WHERE intent_id = $1`, id)
		require.True(t, kept)
		b.post(t, wish(o.reprint())).requireProblem(t, problem.RequestInProgress)
		b.post(t, o.reprint()).requireProblem(t, problem.IdempotencyKeyReused)
	})

	t.Run("OfWhatFailedIsFree", func(t *testing.T) {
		t.Parallel()
		o := b.order()
		b.end(t, b.accepted(t, o), machine.Failed, problem.CarrierUnavailable)
		b.accepted(t, o.reprint())
	})

	t.Run("OfAnotherCallersParcelSaysNothing", func(t *testing.T) {
		t.Parallel()
		o := b.order()
		b.purchase(t, b.accepted(t, o), "")
		got := b.post(t, o.reprint(), as(b.other))
		require.Empty(t, got.requireProblem(t, problem.LabelVersionConflict).IntentID)
	})

	// The version before is answered, but never so that this caller may go on: it has to be told who can.
	t.Run("OfAnotherCallersParcelNamesAWayOut", func(t *testing.T) {
		t.Parallel()
		theirs, nobodys := b.order(), b.order()
		b.end(t, b.accepted(t, theirs, as(b.other)), machine.Rejected, problem.CarrierRejected)
		told := b.post(t, theirs.reprint()).requireProblem(t, problem.LabelVersionConflict)
		require.Contains(t, told.Detail, "parcel_already_labelled without an intent_id")
		require.Contains(t, told.Detail, "or an operator")
		require.Equal(t, told.Detail, b.post(t, nobodys.reprint()).requireProblem(t, problem.LabelVersionConflict).Detail,
			"it does not tell whether another has ordered the parcel")
		require.Empty(t, b.post(t, theirs).requireProblem(t, problem.ParcelAlreadyLabelled).IntentID)
	})

	// A key that was taken before there was this rule keeps its answer.
	t.Run("ThatWasOrderedKeepsItsAnswer", func(t *testing.T) {
		t.Parallel()
		o := b.order()
		b.purchase(t, b.accepted(t, o), "")
		again := o.reprint()
		id := b.accepted(t, again)
		saved, _ := b.purchase(t, id, "")
		testdb.Exec(t, b.pool, `
			UPDATE label_intents SET label_version = 7 WHERE order_id = $1 AND label_version = 1`, o.id)
		got := b.post(t, again)
		require.Equal(t, http.StatusCreated, got.status, got.body)
		require.Equal(t, saved, got.body)
	})
}
