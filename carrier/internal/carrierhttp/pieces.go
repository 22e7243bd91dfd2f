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

// ErrIncompletePieces is returned by a lookup that finds a shipment but not all of its pieces.
var ErrIncompletePieces = errors.New("the carrier shows the shipment without all of its pieces")

// ComparePieces returns a code and a message unless the label has one piece with its own tracking number for
// each parcel that was ordered.
func ComparePieces(l carrier.Label, s carrier.Shipment) (code, message string) {
	ordered, got := s.PieceCount(), 1
	if len(l.Pieces) > 0 {
		got = len(slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(PieceNumbers(l.Pieces)))), func(no string) bool { return no == "" }))
	}
	switch message := fmt.Sprintf("the response has labels for %d pieces, and %d were ordered", got, ordered); {
	case got < ordered:
		return carrier.CodeMissingPieces, message
	case max(got, len(l.Pieces)) > ordered:
		return CodeWrongShipment, message
	}
	return "", ""
}

// PieceNumbers returns the pieces' tracking numbers in order.
func PieceNumbers(pieces []carrier.LabelPiece) []string {
	numbers := make([]string, len(pieces))
	for i, p := range pieces {
		numbers[i] = p.TrackingNo
	}
	return numbers
}

// TrackingNumbers returns the parcels' tracking numbers in order.
func TrackingNumbers(parcels []carrier.ParcelRef) []string {
	numbers := make([]string, len(parcels))
	for i, p := range parcels {
		numbers[i] = p.TrackingNo
	}
	return numbers
}
