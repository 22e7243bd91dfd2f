package fedex

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/limits"
)

// maxLineItems is the limit of requestedPackageLineItems. An item can stand for several identical pieces.
const maxLineItems = 30

// MaxPieces implements [carrier.MultiPiece].
func (a *Adapter) MaxPieces() int { return carrier.MaxPieces }

// runs returns the length of each run of consecutive identical pieces.
func runs(pieces carrier.Pieces) (lengths []int) {
	for i, piece := range pieces {
		if i == 0 || !reflect.DeepEqual(piece, pieces[i-1]) {
			lengths = append(lengths, 0)
		}
		lengths[len(lengths)-1]++
	}
	return lengths
}

func checkLineItems(p *limits.Problems, s carrier.Shipment) {
	if s.Pieces != nil {
		n := len(runs(*s.Pieces))
		p.Unless(limits.Specified, n <= maxLineItems, "/pieces",
			fmt.Sprintf("must have at most %d different pieces for FedEx, not %d; identical pieces count once if they are listed together", maxLineItems, n))
	}
}

// groupLineItems merges consecutive identical pieces if there are too many to list singly.
func groupLineItems(items []lineItem, s carrier.Shipment) (grouped []lineItem) {
	if len(items) <= maxLineItems {
		return items
	}
	for _, n := range runs(*s.Pieces) {
		items[0].Count = n
		grouped, items = append(grouped, items[0]), items[n:]
	}
	return grouped
}

// totalInsured returns the sum of the parcels' insured values, or nil if there are none.
func totalInsured(s carrier.Shipment) (total *carrier.Amount) {
	for _, parcel := range s.Parcels() {
		if v := parcel.InsuredValue; v != nil && total == nil {
			total = new(*v)
		} else if v != nil {
			total.Cents += v.Cents
		}
	}
	return total
}

// readPieces leaves out the pieces that FedEx has not made.
func readPieces(wire []wirePiece, parcels []carrierhttp.Parcel) (pieces []carrier.LabelPiece) {
	for i, p := range wire {
		if trackingPattern.MatchString(p.TrackingNo) && (p.Successful == nil || *p.Successful) {
			pieces = append(pieces, carrier.LabelPiece{TrackingNo: p.TrackingNo, Document: parcels[i].Label})
		}
	}
	return pieces
}

// sequence is the piece's number in its shipment, or 0 if the row does not say.
func (r trackResult) sequence() int {
	n, _ := strconv.Atoi(r.Package.Sequence.Value)
	return n
}

// master returns the tracking number of the first piece of the row's shipment. If the rows do not show which
// that is, the row counts as a shipment of its own.
func (r trackResult) master(q carrier.Query, rows []trackResult) string {
	count, _ := strconv.Atoi(r.Package.Count.Value)
	if count <= 1 && q.Shipment.Pieces == nil {
		return r.Info.Number
	}
	for _, id := range r.Additional.Identifiers {
		if values := slices.Concat(id.Values, id.Value); id.Type == "STANDARD_MPS" && len(values) == 1 && trackingPattern.MatchString(values[0]) {
			return values[0]
		}
	}
	var firsts []string
	for _, other := range rows {
		if other.sequence() == 1 && other.Package.Count == r.Package.Count && other.cancelled() == r.cancelled() && other.belongsTo(q) {
			firsts = append(firsts, other.Info.Number)
		}
	}
	if firsts = slices.Compact(firsts); len(firsts) == 1 && r.sequence() > 1 {
		return firsts[0]
	}
	return r.Info.Number
}
