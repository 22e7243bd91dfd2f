package carriertest

import (
	"context"
	"net/http"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// RunPieces tests a [carrier.MultiPiece] adapter.
func RunPieces(t *testing.T, setup func(t *testing.T) Bench) {
	t.Helper()
	runAll(t, setup, map[string]func(*testing.T, Bench){
		"OneChargeAndADocumentPerPiece": buysPieces,
		"TooFewLabelsIsUnknown":         missingPieces,
		"LostResponseIsRecoveredWhole":  recoversPieces,
		"PriceLimitCoversAllPieces":     limitsPiecesPrice,
		"VoidCancelsAllPieces":          voidsPieces,
		"EachPieceIsChecked":            checksPieces,
	})
}

func runAll(t *testing.T, setup func(t *testing.T) Bench, tests map[string]func(*testing.T, Bench)) {
	t.Helper()
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, setup(t))
		})
	}
}

// InPieces returns the shipment with n pieces, of which the first ten differ in weight, and without a price limit.
func InPieces(s carrier.Shipment, n int) carrier.Shipment {
	pieces := make(carrier.Pieces, n)
	for i := range pieces {
		pieces[i] = carrier.Piece{WeightG: s.WeightG + int64(min(i, 9))*500, Dimensions: s.Dimensions, InsuredValue: s.InsuredValue}
	}
	s.Dimensions, s.InsuredValue, s.MaxCostCents = nil, nil, nil
	return s.WithPieces(pieces)
}

func (b Bench) piecesPurchase(number string, pieces int) carrier.Purchase {
	p := b.purchase(number)
	p.Shipment = InPieces(p.Shipment, pieces)
	return p
}

// requireWhole checks a label against the carrier's records. It returns the pieces, fetched if possible.
func (b Bench) requireWhole(t *testing.T, p carrier.Purchase, l carrier.Label) []carrier.LabelPiece {
	t.Helper()
	require.Len(t, l.Pieces, p.Shipment.PieceCount())
	require.Equal(t, b.Handover.Pieces(p.Reference), numbers(l.Pieces))
	require.Equal(t, l.Pieces[0].TrackingNo, l.TrackingNo)
	require.Equal(t, l.Pieces[0].Document, l.Document)
	require.Len(t, b.Charges(p.Reference), 1)
	if !l.CostUnknown {
		require.Equal(t, b.Charges(p.Reference)[0].Cost, l.Cost)
	}
	fetcher, ok := b.Carrier.(carrier.PieceFetcher)
	if !ok {
		return l.Pieces
	}
	fetched, err := fetcher.PieceDocuments(t.Context(), carrier.DocumentRequest{LabelID: l.ID, TrackingNo: l.TrackingNo, Format: p.Shipment.Format})
	require.NoError(t, err)
	require.Equal(t, numbers(l.Pieces), numbers(fetched))
	return fetched
}

func numbers(pieces []carrier.LabelPiece) (list []string) {
	for _, p := range pieces {
		list = append(list, p.TrackingNo)
	}
	return list
}

func buysPieces(t *testing.T, b Bench) {
	for _, n := range []int{2, b.Carrier.(carrier.MultiPiece).MaxPieces()} {
		p := b.piecesPurchase(strconv.Itoa(n), n)
		require.Empty(t, b.Carrier.Check(p.Shipment))
		rates, err := b.Carrier.(carrier.Rater).Rates(t.Context(), p.Shipment)
		require.NoError(t, err)

		r := b.buy(t.Context(), p)

		requireBought(t, r)
		require.Len(t, rates, 1)
		require.Equal(t, r.Label.Cost, rates[0].Cost)
		for _, piece := range b.requireWhole(t, p, *r.Label) {
			require.Equal(t, p.Shipment.Format, piece.Document.Format)
			require.Contains(t, string(piece.Document.Content), piece.TrackingNo)
		}
	}
	require.Empty(t, b.buy(t.Context(), b.purchase("1")).Label.Pieces, "an ordinary label has no pieces")
}

func missingPieces(t *testing.T, b Bench) {
	for _, n := range []int{2, 3} {
		p := b.prepared(t, b.piecesPurchase(strconv.Itoa(n), n))
		b.Fail(MissingPieces)
		r := b.buy(t.Context(), p)
		require.Equal(t, carrier.Unknown, r.Outcome)
		require.Equal(t, carrier.CodeMissingPieces, r.Code)
		require.Equal(t, b.Charges(p.Reference)[0].TrackingNo, r.Label.TrackingNo)
	}
}

func recoversPieces(t *testing.T, b Bench) {
	p := b.prepared(t, b.piecesPurchase("1", 3))
	b.Fail(ResetAfterCharge)
	require.Equal(t, carrier.Unknown, b.buy(t.Context(), p).Outcome)

	find := b.Carrier.Find
	if b.Carrier.Capabilities().Lookup == nil {
		find = b.Carrier.(carrier.Searcher).Search
	}
	for _, remoteID := range []string{p.RemoteID, ""} {
		found, err := find(t.Context(), carrier.Query{Reference: p.Reference, RemoteID: remoteID, Shipment: p.Shipment})
		require.NoError(t, err)
		require.Len(t, found, 1, "one label per shipment")
		require.False(t, found[0].Voided)
		b.requireWhole(t, p, found[0])
		if found[0].WeightG != 0 {
			require.InDelta(t, p.Shipment.WeightG, found[0].WeightG, float64(found[0].WeightStepG))
		}
	}
}

func limitsPiecesPrice(t *testing.T, b Bench) {
	p := b.piecesPurchase("1", 3)
	first := b.buy(t.Context(), p)
	requireBought(t, first)

	p = b.piecesPurchase("2", 3)
	p.Shipment.MaxCostCents = new(first.Label.Cost.Cents)
	requireBought(t, b.buy(t.Context(), p))

	p = b.piecesPurchase("3", 3)
	p.Shipment.MaxCostCents = new(first.Label.Cost.Cents - 1)
	if r := b.buy(t.Context(), p); r.Outcome == carrier.Rejected {
		require.Empty(t, b.Charges(p.Reference))
	} else {
		require.Equal(t, carrier.CodeOverPrice, r.Code)
	}
}

func voidsPieces(t *testing.T, b Bench) {
	p := b.piecesPurchase("1", 3)
	r := b.buy(t.Context(), p)
	requireBought(t, r)
	for range 2 {
		v := b.Carrier.Void(t.Context(), voidOf(r))
		require.Equal(t, carrier.Voided, v.State, "%s: %s", v.Code, v.Message)
		require.Empty(t, b.Handover.Pieces(p.Reference))
	}
	if b.Carrier.Capabilities().Lookup != nil {
		found, err := b.Carrier.Find(t.Context(), carrier.Query{Reference: p.Reference})
		require.NoError(t, err)
		require.Len(t, found, 1)
		require.True(t, found[0].Voided)
	}
}

func checksPieces(t *testing.T, b Bench) {
	RequirePointers(t, []string{"/pieces"}, b.Carrier.Check(InPieces(b.Shipment, carrier.MaxPieces+1)))
	RequirePointers(t, []string{"/pieces"}, b.Carrier.Check(InPieces(b.Shipment, 1)))

	s := InPieces(b.Shipment, 3)
	(*s.Pieces)[1].Dimensions = &carrier.Dimensions{Length: 100_001, Width: 100, Height: 100}
	(*s.Pieces)[2].WeightG = 1_000_001
	(*s.Pieces)[2].InsuredValue = &carrier.Amount{Cents: 100, Currency: "XXX"}
	var pointers []string
	for _, problem := range b.Carrier.Check(s) {
		pointers = append(pointers, problem.Pointer)
	}
	require.Subset(t, pointers, []string{"/pieces/1/dimensions_mm/length", "/pieces/2/weight_g", "/pieces/2/insured_value/currency"})
	for _, pointer := range pointers {
		require.Regexp(t, "^/pieces/[12]/", pointer)
	}
}

// requireLimited checks that a call sends nothing if the account's request limiter refuses.
func (b Bench) requireLimited(t *testing.T, call func(ctx context.Context)) {
	t.Helper()
	var asked, sent atomic.Int64
	b.Overhear(func(r *http.Request) {
		if r.Header.Get("Content-Type") != "application/x-www-form-urlencoded" { // Token requests are not limited.
			sent.Add(1)
		}
	})
	call(carrier.WithRequestLimiter(t.Context(), func(context.Context) error {
		asked.Add(1)
		return context.DeadlineExceeded
	}))
	require.Positive(t, asked.Load())
	require.Zero(t, sent.Load())
}
