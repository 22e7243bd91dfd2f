package carrierhttp

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"waybill/carrier"
)

// maxPieceBytes is the room in a response for each further piece's document.
const maxPieceBytes = 512 << 10

// CodePartlyVoided is the code of a void that has cancelled only some pieces of a shipment.
const CodePartlyVoided = "partly_voided"

type piecesKey struct{}

// ForPieces returns a context whose responses may hold the documents of n pieces.
func ForPieces(ctx context.Context, n int) context.Context {
	if n <= 1 {
		return ctx
	}
	return context.WithValue(ctx, piecesKey{}, min(n, carrier.MaxPieces))
}

func answerLimit(req *http.Request) int64 {
	if req != nil {
		if n, ok := req.Context().Value(piecesKey{}).(int); ok {
			return maxAnswer + int64(n-1)*maxPieceBytes
		}
	}
	return maxAnswer
}

// ErrIncompletePieces is returned if a shipment is shown without all of its pieces, and a later request may show more.
var ErrIncompletePieces = errors.New("the carrier shows the shipment without all of its pieces")

// ComparePieces returns a code and a message unless the label has one piece with its own tracking number for
// each parcel that was ordered. Only a placeholder, which a test environment gives every piece, may repeat.
func ComparePieces(l carrier.Label, s carrier.Shipment, placeholders ...string) (code, message string) {
	ordered, got := s.PieceCount(), 0
	seen := map[string]bool{"": true}
	for _, p := range l.Pieces {
		if !seen[p.TrackingNo] || slices.Contains(placeholders, p.TrackingNo) {
			got++
		}
		seen[p.TrackingNo] = true
	}
	switch got = max(got, 1); {
	case got < ordered:
		return carrier.CodeMissingPieces, fmt.Sprintf("the response has labels for %d of %d pieces", got, ordered)
	case len(l.Pieces) > ordered:
		return CodeWrongShipment, fmt.Sprintf("the response has %d pieces instead of %d", len(l.Pieces), ordered)
	}
	return "", ""
}

// JoinPieces makes one label per shipment of the packages that a search has found. A package's ID is the tracking
// number of its shipment's first piece. A shipment is voided only if all its packages are. Otherwise its voided
// packages are left out, so that it cannot be taken for complete.
func JoinPieces(packages []carrier.Label) (labels []carrier.Label) {
	var ids []string
	shipments := map[string][]carrier.Label{}
	for _, p := range packages {
		known := shipments[p.ID]
		if known == nil {
			ids = append(ids, p.ID)
		}
		switch i := slices.IndexFunc(known, func(l carrier.Label) bool { return l.TrackingNo == p.TrackingNo }); {
		case i >= 0 && len(known[i].Document.Content) == 0 && len(p.Document.Content) > 0:
			known[i] = p
		case i >= 0:
		case p.TrackingNo == p.ID:
			shipments[p.ID] = slices.Insert(known, 0, p)
		default:
			shipments[p.ID] = append(known, p)
		}
	}
	for _, id := range ids {
		labels = append(labels, joinShipment(shipments[id]))
	}
	return labels
}

func joinShipment(packages []carrier.Label) carrier.Label {
	if len(packages) == 1 {
		packages[0].ID = packages[0].TrackingNo
		return packages[0]
	}
	if live := slices.DeleteFunc(slices.Clone(packages), func(l carrier.Label) bool { return l.Voided }); len(live) > 0 {
		packages = live
	}
	l := packages[0]
	for _, p := range packages {
		l.Pieces = append(l.Pieces, carrier.LabelPiece{TrackingNo: p.TrackingNo, Document: p.Document})
	}
	return l
}

// LacksDocument reports whether a piece has no document.
func LacksDocument(p carrier.LabelPiece) bool { return len(p.Document.Content) == 0 }

// TrackingNumbers returns the parcels' tracking numbers in order.
func TrackingNumbers(parcels []carrier.ParcelRef) []string {
	numbers := make([]string, len(parcels))
	for i, p := range parcels {
		numbers[i] = p.TrackingNo
	}
	return numbers
}
