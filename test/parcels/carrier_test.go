package parcels

import (
	"context"
	"fmt"
	"time"

	"waybill/carrier"
)

// account is a keyed carrier that responds as it is told.
type account struct {
	outcome    carrier.Outcome
	voidResult carrier.VoidResult
	// hasParcel is true if the label of the next void has been scanned. A carrier that bills on scan has then billed it.
	hasParcel bool
	// voided and forms are its ledger, by reference.
	voided map[string]bool
	forms  map[string]int
}

func (*account) Name() string                                  { return "sim" }
func (*account) Account() string                               { return "SIM-1" }
func (*account) Check(carrier.Shipment) []carrier.FieldError   { return nil }
func (*account) ManifestRules() carrier.ManifestRules          { return carrier.ManifestRules{} }
func (*account) ManifestGroup(carrier.Shipment) (string, bool) { return "all", true }

func (*account) Capabilities() carrier.Capabilities {
	return carrier.Capabilities{Key: &carrier.Key{Window: 24 * time.Hour, Margin: time.Hour}, Lookup: &carrier.Lookup{}}
}

func printout(reference string, piece int) carrier.Document {
	return carrier.Document{Format: carrier.ZPL, Content: fmt.Appendf(nil, "^XA^FD%s piece %d^FS^XZ", reference, piece)}
}

func labelFor(reference string, s carrier.Shipment) carrier.Label {
	l := carrier.Label{
		ID: reference, TrackingNo: reference, Reference: reference, Service: s.Service, WeightG: s.WeightG,
		Cost: carrier.Money{Cents: 600, Currency: "USD"}, Document: printout(reference, 1),
	}
	for i := 0; s.PieceCount() > 1 && i < s.PieceCount(); i++ {
		number := reference + "ABCDEFGH"[:i]
		l.Pieces = append(l.Pieces, carrier.LabelPiece{ID: number, TrackingNo: number, Document: printout(reference, i+1)})
	}
	return l
}

func (a *account) Buy(_ context.Context, p carrier.Purchase) carrier.Result {
	if a.outcome != carrier.Bought {
		return carrier.Result{Outcome: a.outcome, Code: p.Reference, Message: "Address not found: " + echoed}
	}
	return carrier.Result{Outcome: carrier.Bought, Label: new(labelFor(p.Reference, p.Shipment))}
}

// echoed is personal data in a form that no order has, so that redaction misses it.
const echoed = `4417 N "EXAMPLE" AVE\`

func (*account) Find(_ context.Context, q carrier.Query) ([]carrier.Label, error) {
	return []carrier.Label{labelFor(q.Reference, q.Shipment)}, nil
}

func (a *account) Void(_ context.Context, r carrier.VoidRequest) carrier.VoidResult {
	result := a.voidResult
	a.voided[r.LabelID] = result == granted || result == nothingToRefund && !a.hasParcel
	result.Message = "Parcel for " + echoed
	return result
}

func (a *account) Manifest(_ context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	form := carrier.ManifestForm{ID: fmt.Sprint("F", len(a.forms)), Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF")}}
	for _, p := range r.Parcels {
		a.forms[p.TrackingNo]++
		form.TrackingNos = append(form.TrackingNos, p.TrackingNo)
	}
	return carrier.ManifestResult{Outcome: carrier.ManifestCreated, Forms: []carrier.ManifestForm{form}, Message: "Check " + echoed}
}

func (*account) FindManifest(context.Context, carrier.ManifestRequest) carrier.ManifestResult {
	return carrier.ManifestResult{Outcome: carrier.ManifestNotCreated}
}

// catalog has one account.
type catalog struct{ account *account }

func (catalog) Names() []string                          { return []string{"sim"} }
func (catalog) Name(id string) string                    { return id }
func (catalog) ID(name string) string                    { return name }
func (c catalog) Carrier(string) (carrier.Carrier, bool) { return c.account, true }
