package shipengine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// labelPackage is one package of a label.
type labelPackage struct {
	Weight         carrierhttp.Optional[weight]         `json:"weight"`
	Sequence       int                                  `json:"sequence"`
	TrackingNumber string                               `json:"tracking_number"`
	Download       carrierhttp.Optional[*labelDownload] `json:"label_download"`
	FormDownload   formDownload                         `json:"form_download"`
}

// MaxPieces implements [carrier.MultiPiece]. USPS services take none.
func (a *Adapter) MaxPieces() int {
	offers := func(service string) bool { return a.Limits(carrier.Shipment{Service: service}).MaxPieces > 0 }
	if len(a.cfg.Services) > 0 && !slices.ContainsFunc(a.cfg.Services, offers) {
		return 0
	}
	return carrier.MaxPieces
}

// packages returns the label's packages in order.
func (w wireLabel) packages() []labelPackage {
	return slices.SortedStableFunc(slices.Values(w.Packages.Value), func(a, b labelPackage) int { return cmp.Compare(a.Sequence, b.Sequence) })
}

func (w wireLabel) grams() int64 {
	weights := make([]parcels, len(w.Packages.Value))
	for i, p := range w.Packages.Value {
		weights[i] = parcels{Weight: p.Weight.Value}
	}
	return grams(weights)
}

// pieces returns nil for an ordinary label. A piece's ID is its position, except that the piece with the label's own
// tracking number has none: [Adapter.Track] finds that one by the label.
func (w wireLabel) pieces() (pieces []carrier.LabelPiece) {
	if len(w.Packages.Value) < 2 {
		return nil
	}
	for i, p := range w.packages() {
		piece := carrier.LabelPiece{TrackingNo: trackingNoPattern.FindString(p.TrackingNumber)}
		if piece.TrackingNo != w.TrackingNumber {
			piece.ID = strconv.Itoa(i + 1)
		}
		pieces = append(pieces, piece)
	}
	return pieces
}

// PieceDocuments implements [carrier.PieceFetcher].
func (a *Adapter) PieceDocuments(ctx context.Context, r carrier.DocumentRequest) ([]carrier.LabelPiece, error) {
	w, err := a.getLabel(ctx, r)
	if err != nil {
		return nil, err
	}
	pieces := w.pieces()
	if len(pieces) == 0 {
		return nil, fmt.Errorf("asking for label %s: %w", r.LabelID, carrierhttp.ErrIncompletePieces)
	}
	for i, p := range w.packages() {
		w.LabelDownload = p.Download
		if pieces[i].Document, err = a.download(ctx, r, w); err != nil {
			return nil, fmt.Errorf("piece %d: %w", i+1, err)
		}
	}
	return pieces, nil
}
