package console

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"uuid"

	"waybill/carrier"
	"waybill/order/records"
	"waybill/order/settlement"
	"waybill/outbox/machine"
)

// doubt is an intent in doubt and the label that it may have bought.
type doubt struct {
	parcel
	Draft draft
	// Sighted lists the tracking numbers, or ids, of the labels in the evidence.
	Sighted []string
	// OtherRecipient is true if the carrier has shown another recipient's label under the order's reference.
	OtherRecipient bool
	// AsksLabelID is true if a carrier that may have sold the label has ids that only it can supply.
	AsksLabelID bool
}

// draft holds the label fields of the settlement form.
type draft struct{ Carrier, Account, TrackingNo, LabelID, Service, Cost, Currency, OtherPieces string }

// unknownCost is entered as the cost if the carrier has not stated it.
const unknownCost = "unknown"

// Fields maps form names to fields. A form appends the intent's id to each name.
func (d *draft) Fields() map[string]*string {
	return map[string]*string{
		"carrier": &d.Carrier, "account": &d.Account, "tracking": &d.TrackingNo, "label": &d.LabelID,
		"service": &d.Service, "cost": &d.Cost, "currency": &d.Currency, "pieces": &d.OtherPieces,
	}
}

// carrierName is the form of a carrier's identifiers, as in the API.
var carrierName = regexp.MustCompile(`^[ -~]{1,100}$`)

func (d *draft) label() (*carrier.Label, error) {
	if d.TrackingNo != "" && d.LabelID == "" {
		return nil, invalid("Enter the carrier's label id. Its site shows it as the shipment id or label id, and voids need it.")
	}
	for _, f := range [][2]string{{"tracking number", d.TrackingNo}, {"carrier's label id", d.LabelID}, {"account number", d.Account}, {"service", d.Service}} {
		if !carrierName.MatchString(f[1]) {
			return nil, invalid("Enter the %s, in at most 100 ASCII characters.", f[0])
		}
	}
	if !carrier.IsCurrency(d.Currency) {
		return nil, invalid("Enter the currency as three letters, such as USD.")
	}
	l := &carrier.Label{ID: d.LabelID, TrackingNo: d.TrackingNo, Service: d.Service, Cost: carrier.Money{Currency: d.Currency}}
	if l.CostUnknown = strings.EqualFold(d.Cost, unknownCost); l.CostUnknown {
		return l, nil
	}
	cents, err := carrier.ParseCents(d.Cost, d.Currency)
	if err != nil || cents < 0 {
		return nil, invalid("Enter the cost as a plain amount, such as %s, or as %q.",
			carrier.Money{Cents: 1240, Currency: d.Currency}.Decimal(), unknownCost)
	}
	l.Cost.Cents = cents
	return l, nil
}

func (c *Console) loadDoubt(r *request, id uuid.UUID) (*doubt, error) {
	p, err := c.loadParcel(r, id)
	if err != nil {
		return nil, err
	}
	d := &doubt{parcel: p, Draft: draft{Carrier: p.Carrier, Account: p.Account, Service: p.Shipment.Service}}
	if _, configured := c.Carriers.Carrier(p.Carrier); configured {
		d.Draft.Currency = c.Carriers.Limits(p.Carrier).Currency
	}
	d.prefill()
	d.edit(r.PostForm)
	d.Draft.Service = c.Carriers.ServiceCode(d.Draft.Carrier, d.Draft.Service)
	if namer := c.Settler.LabelNamer(d.Draft.Carrier); namer != nil && d.Draft.TrackingNo != "" {
		d.Draft.LabelID = namer.LabelID(p.Shipment, d.Draft.TrackingNo)
	}
	d.AsksLabelID = c.Settler.LabelNamer(p.Carrier) == nil ||
		slices.ContainsFunc(p.Choices, func(choice records.Choice) bool { return c.Settler.LabelNamer(choice.Carrier) == nil })
	return d, nil
}

// prefill copies the label into the draft if the evidence shows exactly one.
func (d *doubt) prefill() {
	evidence := settlement.NewEvidence(d.Timeline, d.Findings)
	label := evidence.Label
	d.OtherRecipient = evidence.OtherRecipient
	d.Sighted, d.Draft.LabelID, d.Draft.TrackingNo = evidence.Sighted, label.ID, label.TrackingNo
	d.Draft.Service = cmp.Or(label.Service, d.Draft.Service)
	if label.Cost.Currency != "" {
		d.Draft.Cost, d.Draft.Currency = label.Cost.Decimal(), label.Cost.Currency
	} else if label.CostUnknown {
		d.Draft.Cost = unknownCost
	}
}

// edit applies what the user typed. Carriers' sites print tracking numbers in groups.
func (d *doubt) edit(form url.Values) {
	for name, field := range d.Draft.Fields() {
		if name += "." + d.ID.String(); form.Has(name) {
			*field = strings.TrimSpace(form.Get(name))
		}
	}
	tracking := strings.Join(strings.Fields(d.Draft.TrackingNo), "")
	if d.Draft.LabelID == d.Draft.TrackingNo {
		d.Draft.LabelID = tracking
	}
	d.Draft.TrackingNo, d.Draft.Currency = tracking, strings.ToUpper(d.Draft.Currency)
}

func (c *Console) listDoubts(r *request) error {
	page, err := c.Records.Parcels(r.Context(), records.Filter{View: records.InDoubt, Account: r.field("carrier"), OldestFirst: true}, r.field("cursor"))
	if err != nil {
		return err
	}
	return c.render(r, "doubts", "In doubt", data{"Page": page})
}

func (c *Console) showDoubt(r *request) error {
	d, err := c.loadDoubt(r, r.pathID("id"))
	if err != nil {
		return err
	}
	if d.State != machine.InDoubt {
		return r.redirect(root + "/orders/" + d.ID.String())
	}
	return c.renderDoubt(r, d)
}

func (c *Console) renderDoubt(r *request, d *doubt) error {
	kept, err := c.Records.KeptLabels(r.Context(), d.ID)
	if err != nil {
		return err
	}
	return c.render(r, "doubt", "Settle order "+d.Parcel.Order(), data{"P": d, "Kept": kept})
}

// serveKeptDocument shows the reviewer a label that Waybill has not accepted.
func (c *Console) serveKeptDocument(r *request) error {
	doc, err := c.Records.KeptDocument(r.Context(), r.pathID("id"), carrier.Sanitise(r.Form.Get("tracking")))
	if err != nil {
		return err
	}
	r.sendDocument("for-review", doc)
	return nil
}
