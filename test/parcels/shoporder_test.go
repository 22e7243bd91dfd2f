package parcels

import (
	"cmp"
	"slices"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/order"
	"waybill/outbox/accept"
	"waybill/test/testdb"
)

// siblings returns the parcels of a parcel's order, including itself.
func (w *warehouse) siblings(p *parcel) []*parcel {
	return where(w.parcels, func(o *parcel) bool { return o.shop == p.shop && o.order == p.order })
}

func (w *warehouse) stopOrder(v *version) {
	voiding, err := w.orders.SetStop(w.t.Context(), callerID, v.shop, v.order, true, nil)
	require.NoError(w.t, err, v)
	var all []*version
	for _, p := range w.siblings(v.parcel) {
		if !p.orderStopped {
			p.orderStopped, p.beforeStop = true, len(p.versions)
		}
		p.steps, all = append(p.steps, "order stopped"), append(all, p.versions...)
	}
	outbound := where(all, func(v *version) bool { return !v.isReturn })
	nothingLeft := len(outbound) > 0 && !slices.ContainsFunc(outbound, func(v *version) bool { return bought(v) && v.void != "voided" })
	for _, v := range all {
		if v.cancelledBy == "" && (!v.isReturn || nothingLeft && v.number <= v.beforeStop) {
			v.cancel("caller")
		}
	}
	require.Equal(w.t, slices.ContainsFunc(all, func(v *version) bool { return bought(v) && v.void == "voiding" }), voiding, v)
	for _, p := range w.siblings(v.parcel) {
		w.remember(p)
	}
}

func (w *warehouse) resumeOrder(v *version) {
	w.ok(w.orders.SetStop(w.t.Context(), callerID, v.shop, v.order, false, nil))
	for _, p := range w.siblings(v.parcel) {
		p.orderStopped = false
	}
}

func (w *warehouse) requireRefused(v *version) {
	v.number = len(v.versions) + 1
	answer, err := w.box.Orders.Accept(w.t.Context(), v.submission())
	require.NoError(w.t, err)
	require.Equal(w.t, accept.Stopped, answer.Kind, v)
}

// consoleStatuses lists, for each reason of a read, what the console may show for the version that the read names.
var consoleStatuses = map[string][]string{
	"": {"purchased"}, "needs_confirmation": {"purchased"}, "pending": {"waiting"}, "in_doubt": {"waiting"}, "held": {"on_hold"},
	"being_replaced": {"being_replaced"}, "replaced": {"replaced"}, "voided": {"voided"}, "voiding": {"void_pending"},
	"no_label": {"no_label", "replacement_failed", "replaced"}, "shipped": {"shipped", "voided", "void_pending"},
	"cancelled": {"cancelled", "replaced", "voided", "void_pending", "waiting"}, "stopped": {"cancelled", "replaced", "voided", "void_pending", "waiting"},
}

// checkShopOrders requires that the read offers exactly the labels that may leave, and that it agrees with the console about the others.
func (w *warehouse) checkShopOrders() {
	for _, p := range w.parcels {
		read, err := w.orders.ShopOrder(w.t.Context(), callerID, p.shop, p.order)
		require.NoError(w.t, err)
		require.Equal(w.t, p.orderStopped, read.Stopped)
		returns := read.OtherReturns
		for piece := range maxPieces {
			outbound := where(p.versions, func(v *version) bool { return !v.isReturn && v.pieces > piece })
			i := slices.IndexFunc(read.Parcels, func(box order.Parcel) bool { return box.ParcelNo == int64(p.no)+int64(piece) })
			if require.Equal(w.t, len(outbound) > 0, i >= 0, p.versions); i >= 0 {
				w.checkBox(read.Parcels[i], outbound, piece)
				returns = append(returns, read.Parcels[i].Returns...)
			}
		}
		for _, v := range where(p.versions, func(v *version) bool { return v.isReturn }) {
			pieces := where(returns, func(r order.Verdict) bool { return r.IntentID == v.intentID })
			require.Len(w.t, pieces, v.pieces, v)
			require.Equal(w.t, v.mayLeave(), pieces[0].MayShip, v)
			require.Contains(w.t, consoleStatuses[pieces[0].Reason], v.status(), v)
		}
	}
}

func (w *warehouse) checkBox(box order.Parcel, outbound []*version, piece int) {
	named := last(where(outbound, func(v *version) bool { return v.intentID == box.IntentID }))
	leaving := last(where(outbound, (*version).mayLeave))
	require.Equal(w.t, cmp.Or(leaving, named), named, outbound)
	require.Equal(w.t, leaving != nil, box.MayShip, named)
	require.Equal(w.t, box.MayShip, box.Document != "", named)
	require.Equal(w.t, named.orderStopped, box.NextReplacement == nil, named)
	require.Contains(w.t, consoleStatuses[box.Reason], named.status(), "%s: %s", box.Reason, named)
	if bought(named) {
		require.Equal(w.t, w.reference(named)+"ABCDEFGH"[:piece], box.TrackingNo, named)
	}
	if named.orderStopped {
		require.Empty(w.t, where(outbound, (*version).ships), "a label of a stopped order may ship: %s", named)
	} else if !slices.ContainsFunc(named.versions, func(v *version) bool { return v.isReturn && v.pieces > max(1, box.NextReplacement.Pieces) }) {
		w.requireAcceptable(*box.NextReplacement, named, false) // A return with more pieces must be voided first, as the refusal says.
	}
	w.requireAcceptable(box.NextReturn, named, true)
}

// requireAcceptable requires that an order with the fields of a read would be accepted, unless the read says that it must wait.
func (w *warehouse) requireAcceptable(next order.Next, of *version, isReturn bool) {
	v := version{parcel: &parcel{shop: of.shop, order: of.order, no: int32(next.ParcelNo)}, number: int(next.LabelVersion), pieces: next.Pieces, isReturn: isReturn}
	err := w.box.Orders.MayOrder(w.t.Context(), v.submission())
	if awaited := last(where(of.versions, func(v *version) bool { return v.intentID == next.WaitsFor })); awaited != nil && awaited.cancelledBy != "" {
		require.True(w.t, open(awaited) && !isReturn, "%+v: %s", next, of)
	} else if next.WaitsFor != uuid.Nil() {
		require.ErrorIs(w.t, err, accept.ErrVersionConflict, "%+v: %s", next, of)
		return
	}
	require.NoError(w.t, err, "%+v: %s", next, of)
	answers, err := w.box.Orders.Check(w.t.Context(), []accept.Submission{v.submission()})
	require.NoError(w.t, err)
	require.Equal(w.t, accept.Accepted, answers[0].Kind, "%+v: %s", next, of)
}

func (w *warehouse) reference(v *version) string {
	return testdb.Value[string](w.t, w.db, `SELECT reference FROM label_intents WHERE intent_id = $1`, v.intentID)
}
