package record

import (
	"slices"
	"strings"
	"time"
)

// Dock is what happened to an order's parcels after the purchase. It is zero for orders outside the dock's waves.
type Dock struct {
	// Held is true if the API accepted a hold.
	Held bool `json:"held,omitzero"`

	// Scanned follows the carrier's first scan of one of the parcels.
	Scanned time.Time `json:"scanned,omitzero"`

	// Reported is true if the label appeared in the report of unused labels.
	Reported bool `json:"reported,omitzero"`
}

// Print is one wave that was printed as ZPL.
type Print struct {
	// Intents are the ids in the order asked, and Refused those that the API reported as unprintable.
	Intents []string `json:"intents"`
	Refused []string `json:"refused"`

	// Barcodes are those of the stream that the other intents gave.
	Barcodes []string `json:"barcodes"`
}

// Manifest is the API's view of a finished manifest.
type Manifest struct {
	ID      string          `json:"manifest_id"`
	State   string          `json:"state"`
	Forms   []ManifestForm  `json:"forms"`
	Batches []ManifestBatch `json:"batches"`

	// Due are the intents whose labels must be on it, and Withheld those whose labels must not.
	Due      []string `json:"due,omitzero"`
	Withheld []string `json:"withheld,omitzero"`
}

// ManifestForm is a form as Waybill recorded it. Batches are numbered from 1.
type ManifestForm struct {
	BatchNo int    `json:"batch_no"`
	ID      string `json:"carrier_form_id"`
}

// ManifestBatch is one request to a carrier.
type ManifestBatch struct {
	Carrier string `json:"carrier"`
	Reason  string `json:"reason,omitzero"`
}

// Form is a manifest in the simulator's ledger.
type Form struct {
	ID          string   `json:"id"`
	TrackingNos []string `json:"tracking_nos"`

	// Voided are the parcels that were already void when the form was made.
	Voided []string `json:"voided,omitzero"`
}

// Manifested reports whether one of the sale's parcels was put on a form while its label was live.
func (s Sale) Manifested() bool {
	return slices.ContainsFunc(s.Account.Forms, func(f Form) bool {
		return slices.ContainsFunc(s.Parcels(), func(number string) bool {
			return slices.Contains(f.TrackingNos, number) && !slices.Contains(f.Voided, number)
		})
	})
}

// Parcels returns the tracking numbers that a charge paid for, in order.
func (e Entry) Parcels() []string {
	return append([]string{e.TrackingNo}, strings.Fields(e.OtherPieces)...)
}

// Piece is a box of a multi-piece label.
type Piece struct {
	TrackingNo string `json:"tracking_no"`
}

// Parcels returns the label's tracking numbers, in order.
func (l Label) Parcels() []string {
	numbers := []string{l.TrackingNo}
	for _, p := range l.Pieces[min(1, len(l.Pieces)):] {
		numbers = append(numbers, p.TrackingNo)
	}
	return numbers
}
