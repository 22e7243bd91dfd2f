package outbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/fetch"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/settle"
)

// piecesCarrier sells multi-piece labels.
type piecesCarrier struct {
	*fakeCarrier

	// inResponse and inLookup limit the pieces that are shown, if they are not 0. With linked, a purchase
	// has only the first piece's document.
	inResponse, inLookup int
	linked               bool
}

func setupPieces(t *testing.T, caps carrier.Capabilities) (*testBundle, *piecesCarrier) {
	t.Helper()
	b := setup(t, caps)
	c := &piecesCarrier{fakeCarrier: b.carrier}
	b.use(c.accounts())
	return b, c
}

func (c *piecesCarrier) accounts() map[string]purchase.Account {
	return map[string]purchase.Account{"sim": {Carrier: c, Timeout: 10 * time.Second}}
}

func piecesOf(first string, n int) (pieces []carrier.LabelPiece) {
	for i := range n {
		number := first + ("-" + strings.Repeat("ABCDEFGH", 5))[:i+min(i, 1)]
		pieces = append(pieces, carrier.LabelPiece{
			ID: "id-" + number, TrackingNo: number, Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF " + number)},
		})
	}
	return pieces
}

func withPieces(l carrier.Label, s carrier.Shipment, most int) carrier.Label {
	if n := s.PieceCount(); n > 1 {
		if most > 0 {
			n = most
		}
		l.Pieces = piecesOf(l.TrackingNo, n)
		l.Document = l.Pieces[0].Document
	}
	return l
}

func (c *piecesCarrier) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	res := c.fakeCarrier.Buy(ctx, p)
	if res.Label != nil {
		res.Label = new(withPieces(*res.Label, p.Shipment, c.inResponse))
		for i := 1; c.linked && i < len(res.Label.Pieces); i++ {
			res.Label.Pieces[i].Document = carrier.Document{}
		}
	}
	return res
}

func (c *piecesCarrier) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	found, err := c.fakeCarrier.Find(ctx, q)
	for i := range found {
		found[i] = withPieces(found[i], q.Shipment, c.inLookup)
	}
	return found, err
}

func (c *piecesCarrier) PieceDocuments(_ context.Context, r carrier.DocumentRequest) ([]carrier.LabelPiece, error) {
	return piecesOf(r.TrackingNo, 3), nil
}

// ofParcels returns an order for count parcels of the same order as s, starting at first.
func ofParcels(s accept.Submission, first int32, count int, version int32) accept.Submission {
	s.Parcel.ParcelNo, s.Parcel.LabelVersion, s.Shipment.Pieces = first, version, nil
	if count > 1 {
		s.Shipment = s.Shipment.WithPieces(slices.Repeat(carrier.Pieces{{WeightG: 500}}, count))
	}
	s.Key = fmt.Sprintf("%s/%s:%dx%d:v%d", s.Parcel.Shop, s.Parcel.Order(), first, count, version)
	return withBody(s, s.Key)
}

func (b *testBundle) buyShipment(s accept.Submission) query.Label {
	b.t.Helper()
	a := b.accept(s)
	require.Equal(b.t, accept.Accepted, a.Kind)
	b.workUntilSettled(a.IntentID)
	return b.label(s.CallerID, b.intent(a.IntentID).LabelID)
}

func (b *testBundle) requirePrintable(l query.Label) {
	b.t.Helper()
	for i, number := range l.Pieces.Numbers() {
		d, _, err := b.box.Documents.Label(b.t.Context(), l.CallerID, l.ID, i+1)
		require.NoError(b.t, err)
		require.Equal(b.t, "%PDF "+number, string(d.Content))
	}
}

func (b *testBundle) fetchPieces(c *piecesCarrier, id uuid.UUID) {
	b.t.Helper()
	job := &river.Job[jobs.FetchDocument]{JobRow: &rivertype.JobRow{Attempt: 1}, Args: jobs.FetchDocument{LabelID: id, Carrier: "sim"}}
	require.NoError(b.t, b.box.NewFetcher(c.accounts()).Work(b.t.Context(), job))
}

func TestMultiPieceLabel(t *testing.T) {
	t.Parallel()
	b, _ := setupPieces(t, carrier.Capabilities{})
	s := ofParcels(submission(), 4, 3, 1)
	l := b.buyShipment(s)
	require.Len(t, l.Pieces.Numbers(), 3)
	require.EqualValues(t, 600, l.CostCents)
	require.Equal(t, 1, b.carrier.charges())
	b.requirePrintable(l)
	_, _, err := b.box.Documents.Label(t.Context(), s.CallerID, l.ID, 4)
	require.ErrorIs(t, err, fetch.ErrNoSuchPiece)
	forms, err := b.box.Documents.Forms(t.Context(), s.CallerID, l.ID)
	require.NoError(t, err)
	require.Empty(t, forms)

	saved := b.accept(s).Body
	require.Contains(t, string(saved), fmt.Sprintf(`{"piece_no":3,"parcel_no":6,"tracking_no":%q,`, l.Pieces.Numbers()[2]))
	b.purge()
	require.Equal(t, saved, b.accept(s).Body)

	for _, number := range l.Pieces.Numbers() {
		ids, _ := b.page(s.CallerID, query.LabelFilter{TrackingNo: number}, query.Page{Limit: 10})
		require.Equal(t, []uuid.UUID{l.ID}, ids)
		ids, _ = b.page("another", query.LabelFilter{TrackingNo: number}, query.Page{Limit: 10})
		require.Empty(t, ids)
	}

	_, err = b.box.Maintenance.EraseOrder(t.Context(), "", s.Parcel.Order(), "ops", "request")
	require.NoError(t, err)
	_, _, err = b.box.Documents.Label(t.Context(), s.CallerID, l.ID, 2)
	require.ErrorIs(t, err, fetch.ErrExpired)
	require.Equal(t, accept.ParcelLabelled, b.accept(ofParcels(s, 5, 1, 1)).Kind)
}

func TestAPieceIsNotOrderedTwice(t *testing.T) {
	t.Parallel()
	type order struct {
		first   int32
		count   int
		version int32
	}
	b, _ := setupPieces(t, carrier.Capabilities{})
	for name, tt := range map[string]struct {
		before, next order
		void, taken  bool
	}{
		"Alone":               {before: order{1, 3, 1}, next: order{3, 1, 1}, taken: true},
		"AfterItWasAlone":     {before: order{3, 1, 1}, next: order{1, 3, 1}, taken: true},
		"InAnotherShipment":   {before: order{1, 3, 1}, next: order{3, 2, 1}, taken: true},
		"TheFortieth":         {before: order{1, 40, 1}, next: order{40, 1, 1}, taken: true},
		"TheNextParcel":       {before: order{1, 3, 1}, next: order{4, 2, 1}},
		"ThePreviousParcel":   {before: order{2, 3, 1}, next: order{1, 1, 1}},
		"ReprintOfAll":        {before: order{1, 3, 1}, next: order{1, 3, 2}},
		"ReprintWithOneMore":  {before: order{1, 3, 1}, next: order{1, 4, 2}},
		"ReprintOfTheFirst":   {before: order{1, 3, 1}, next: order{1, 1, 2}, taken: true},
		"ReprintOfAnother":    {before: order{1, 3, 1}, next: order{2, 1, 2}, taken: true},
		"SameVersionOnceVoid": {before: order{1, 3, 1}, next: order{2, 1, 1}, void: true, taken: true},
		"SplitOnceVoid":       {before: order{1, 3, 1}, next: order{2, 1, 2}, void: true},
		"FewerOnceVoid":       {before: order{1, 3, 1}, next: order{1, 2, 2}, void: true},
	} {
		for _, s := range []accept.Submission{submission(), submission()} {
			if s.Parcel.OrderID%2 == 0 {
				s.Parcel = s.Parcel.WithOrder("eu", "#"+s.Parcel.Order(), true)
			}
			before := b.accept(ofParcels(s, tt.before.first, tt.before.count, tt.before.version))
			if tt.before.count < 40 {
				b.workUntilSettled(before.IntentID)
			}
			if tt.void {
				b.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE intent_id = $1`, before.IntentID)
			}
			next := ofParcels(s, tt.next.first, tt.next.count, tt.next.version)
			require.NoError(t, b.box.Orders.MayOrder(t.Context(), accept.Submission{CallerID: s.CallerID, Parcel: next.Parcel}), name)
			got := b.accept(next)
			if !tt.taken {
				require.Equal(t, accept.Accepted, got.Kind, name)
				continue
			}
			require.Equal(t, accept.Answer{Kind: accept.ParcelLabelled, IntentID: before.IntentID, OtherShipment: true}, got, name)
			require.Zero(t, b.count(`SELECT count(*) FROM idempotency_keys WHERE idem_key = $1`, next.Key), name)
			next.CallerID = "another"
			require.Equal(t, accept.Answer{Kind: accept.ParcelLabelled}, b.accept(next), name)
		}
	}
}

func TestOverlappingOrdersRaceThroughSeveralAPIs(t *testing.T) {
	t.Parallel()
	b := setup(t, carrier.Capabilities{})
	apis := []*testBundle{b, setupOn(t, b.db, b.carrier), setupOn(t, b.db, b.carrier)}
	const orders = 60
	var racing sync.WaitGroup
	for range orders {
		s := submission()
		for i, rival := range []accept.Submission{ofParcels(s, 2, 3, 1), ofParcels(s, 4, 1, 1), ofParcels(s, 3, 2, 1)} {
			racing.Go(func() {
				if _, err := apis[i].box.Orders.Accept(t.Context(), rival); err != nil {
					t.Error(err)
				}
			})
		}
	}
	racing.Wait()
	require.Equal(t, orders, b.count(`SELECT count(*) FROM label_intents`))
	require.Equal(t, orders, b.count(`SELECT count(DISTINCT order_id) FROM label_intents`))
}

func TestTooFewPiecesIsAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	lookup := carrier.Capabilities{Lookup: &carrier.Lookup{}}
	for name, tt := range map[string]struct {
		caps     carrier.Capabilities
		inLookup int
		want     machine.State
	}{
		"Blind":            {want: machine.InDoubt},
		"Keyed":            {caps: carrier.Capabilities{Key: &carrier.Key{}}, want: machine.InDoubt},
		"LookupShowsAll":   {caps: lookup, want: machine.Purchased},
		"LookupShowsFewer": {caps: lookup, inLookup: 2, want: machine.InDoubt},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, c := setupPieces(t, tt.caps)
			c.inResponse, c.inLookup = 2, tt.inLookup
			id := b.accept(ofParcels(submission(), 1, 3, 1)).IntentID
			b.workUntilSettled(id)
			require.Equal(t, tt.want, b.row(id).State)
			require.Equal(t, 1, b.carrier.charges())
			require.Positive(t, b.count(`SELECT count(*) FROM carrier_calls WHERE carrier_code = 'missing_pieces' AND tracking_no IS NOT NULL`))
			if tt.want == machine.Purchased {
				b.requirePrintable(b.label("fulfilment", b.intent(id).LabelID))
			}
		})
	}
}

func TestLinkedPiecesAreFetched(t *testing.T) {
	t.Parallel()
	b, c := setupPieces(t, carrier.Capabilities{})
	c.linked = true
	l := b.buyShipment(ofParcels(submission(), 1, 3, 1))
	_, _, err := b.box.Documents.Label(t.Context(), l.CallerID, l.ID, 2)
	require.ErrorIs(t, err, fetch.ErrDue)

	b.fetchPieces(c, l.ID)
	b.fetchPieces(c, l.ID)
	b.requirePrintable(l)
}

func TestSettlingAShipmentNeedsEveryPiece(t *testing.T) {
	t.Parallel()
	b, c := setupPieces(t, carrier.Capabilities{})
	other := b.buyShipment(ofParcels(submission(), 1, 2, 1))
	c.inResponse = 1
	id := b.accept(ofParcels(submission(), 1, 3, 1)).IntentID
	b.workUntilSettled(id)
	require.False(t, b.grantsLease(id, ""), "an outdated worker's attempt must not block a settlement")
	settleWith := func(others string) error {
		return settleWithoutKey(t.Context(), b.box, settle.Settlement{
			IntentID: id, Verdict: settle.Bought, Account: "SIM-1", Actor: "ops", Why: "portal", OtherPieces: others,
			Label: &carrier.Label{ID: "L", TrackingNo: "N", Cost: carrier.Money{Cents: 600, Currency: "USD"}},
		})
	}
	for _, others := range []string{"", "N-A", "N-A N-A", "N N-A", "N-A N-AB N-ABC", "N-A L"} {
		require.ErrorIs(t, settleWith(others), settle.ErrPieces, others)
	}
	require.ErrorIs(t, settleWith("N-A "+other.Pieces.Numbers()[1]), settle.ErrLabelKnown)
	require.NoError(t, settleWith("N-AB, N-A"))

	l := b.label("fulfilment", b.intent(id).LabelID)
	require.Equal(t, []string{"N", "N-AB", "N-A"}, l.Pieces.Numbers())
	b.fetchPieces(c, l.ID)
	b.requirePrintable(l)
	require.Equal(t, 3, b.count(`SELECT count(*) FROM label_pieces WHERE label_id = $1 AND carrier_piece_id = 'id-' || tracking_no`, l.ID))
}
