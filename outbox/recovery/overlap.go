package recovery

import (
	"math"
	"slices"

	"waybill/carrier"
)

// parcelsBehind is how many earlier parcels, besides the first, are looked up as the start of a lost shipment.
const parcelsBehind = 3

// overlapChecks returns the lookups of lost labels that would share a parcel with the order, but begin at another.
// Such a label has another reference. They cover the order's version and the two next to it.
func (e enrolled) overlapChecks(accounts []Account) (checks []check) {
	if !e.unfinished {
		return nil
	}
	own, version := int64(e.parcel.ParcelNo), int64(e.parcel.LabelVersion)
	for first := max(1, own-carrier.MaxPieces+1); first < own+e.pieces; first++ {
		if first == own || first > 1 && first < own-parcelsBehind {
			continue
		}
		for v := max(1, version-1); v <= min(version+1, math.MaxInt32); v++ {
			other := e.parcel
			other.ParcelNo, other.LabelVersion = int32(first), int32(v) //nolint:gosec // G115: bounded by validation, and above.
			if slices.Contains(e.references, e.installation.Reference(other)) {
				continue
			}
			for _, a := range accounts {
				if a.Lookup && (a.Pieces || first > own) {
					checks = append(checks, e.check(other, a))
				}
			}
		}
	}
	return checks
}
