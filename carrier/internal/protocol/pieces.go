package protocol

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/carrier/internal/carrierhttp"
)

type wirePiece struct {
	TrackingNo string       `json:"tracking_no"`
	Document   wireDocument `json:"document"`
}

func validPieces(pieces []wirePiece) bool {
	return !slices.ContainsFunc(pieces, func(p wirePiece) bool { return !trackingNoPattern.MatchString(p.TrackingNo) })
}

func repeatsANumber(pieces []wirePiece) bool {
	numbers := map[string]bool{}
	for _, p := range pieces {
		numbers[p.TrackingNo] = true
	}
	return len(numbers) < len(pieces)
}

func readPieces(wire []wirePiece) (pieces []carrier.LabelPiece) {
	for _, p := range wire {
		pieces = append(pieces, carrier.LabelPiece{TrackingNo: p.TrackingNo, Document: readDocument(p.Document)})
	}
	return pieces
}

// MaxPieces implements [carrier.MultiPiece].
func (a *Client) MaxPieces() int { return max(a.limits(carrier.Shipment{}).MaxPieces, 1) }

// PieceDocuments implements [carrier.PieceFetcher].
func (a *Client) PieceDocuments(ctx context.Context, r carrier.DocumentRequest) ([]carrier.LabelPiece, error) {
	if !connector.IDPattern.MatchString(r.LabelID) {
		return nil, errors.New("fetching pieces: not a label id of this carrier")
	}
	query := url.Values{"label_format": {string(r.Format)}}
	answer, err := a.client.Get(carrierhttp.ForPieces(ctx, carrier.MaxPieces), query, "labels", r.LabelID, "pieces")
	if err == nil && answer.Status != http.StatusOK {
		err = answer.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("fetching the pieces of label %s: %w", r.LabelID, err)
	}
	var body struct {
		Pieces []wirePiece `json:"pieces"`
	}
	if err := decode(answer, &body); err != nil {
		return nil, fmt.Errorf("fetching the pieces of label %s: %w", r.LabelID, err)
	}
	valid := len(body.Pieces) > 0 && validPieces(body.Pieces)
	pieces := readPieces(body.Pieces)
	unprintable := func(p carrier.LabelPiece) bool {
		return carrierhttp.LacksDocument(p) || r.Format != "" && p.Document.Format != r.Format
	}
	if !valid || slices.ContainsFunc(pieces, unprintable) {
		return nil, fmt.Errorf("fetching the pieces of label %s: the response lacks a document in the ordered format", r.LabelID)
	}
	return pieces, nil
}
