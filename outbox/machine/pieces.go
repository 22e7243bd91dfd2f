package machine

import "waybill/carrier"

// HasAllPieces reports whether a label has one piece for each of a shipment's parcels.
func HasAllPieces(l *carrier.Label, parcels int) bool { return max(1, len(l.Pieces)) == parcels }

// RequirePieces makes the outcome of a purchase unknown unless its label has all pieces. The carrier may
// have sold the others too.
func RequirePieces(res carrier.Result, ship carrier.Shipment) carrier.Result {
	if res.Outcome != carrier.Bought || res.Label == nil || HasAllPieces(res.Label, ship.PieceCount()) {
		return res
	}
	return carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeMissingPieces, Label: res.Label, Answered: true}
}
