package fedex

import (
	"cmp"
	"io"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// invoiceCarrier is how labels and invoice lines name FedEx.
const invoiceCarrier = "fedex"

// BillingOnline is the dialect of the files of FedEx Billing Online in the United States: a header, one row
// for each tracking number of an invoice, and in it up to 25 or 51 pairs of a charge's name and its amount.
type BillingOnline struct{}

// BillingOnlineIntl is the dialect of FedEx Billing Online outside the United States. It has other headings, and its
// amounts may include VAT.
type BillingOnlineIntl struct{}

var (
	_ invoice.Dialect = BillingOnline{}
	_ invoice.Dialect = BillingOnlineIntl{}
)

// Name is "fedex".
func (BillingOnline) Name() string { return "fedex" }

// Detect recognises the file by its headings.
func (BillingOnline) Detect(head []byte) bool {
	return sheet.Head(head).Has("Express or Ground Tracking ID", "Original Amount Due", "Net Charge Amount")
}

// Read implements [invoice.Dialect].
func (BillingOnline) Read(r io.Reader, sink invoice.Sink) error {
	return readBilling(r, sink, unitedStates)
}

// Name is "fedex-intl".
func (BillingOnlineIntl) Name() string { return "fedex-intl" }

// Detect recognises the file by its headings.
func (BillingOnlineIntl) Detect(head []byte) bool {
	return sheet.Head(head).Has("Air Waybill Number", "Air Waybill Total Amount")
}

// Read implements [invoice.Dialect].
func (BillingOnlineIntl) Read(r io.Reader, sink invoice.Sink) error {
	return readBilling(r, sink, elsewhere)
}

// billing is where a file keeps what we read, whichever of the two it is.
type billing struct {
	dateOrder string

	account, invoiceNo, invoiceType, invoiceDate, dueDate, currency, total, prefix, trackingNo, net, transportation,
	service, ground, shipDate, master, piece, crossRef, crossRefPrefix sheet.Col
	references []sheet.Col
	pairs      []sheet.Pair
}

func unitedStates(h *sheet.Header) billing {
	return billing{
		dateOrder:      sheet.MonthFirst,
		account:        h.Account("Bill to Account Number"),
		invoiceNo:      h.Need("Invoice Number"),
		invoiceDate:    h.Need("Invoice Date"),
		currency:       h.Optional("Currency Code", "Currency"),
		total:          h.Need("Original Amount Due"),
		prefix:         h.Optional("Ground Tracking ID Prefix"),
		trackingNo:     h.Need("Express or Ground Tracking ID"),
		net:            h.Need("Net Charge Amount"),
		transportation: h.Optional("Transportation Charge Amount"),
		service:        h.Optional("Service Type"),
		ground:         h.Optional("Ground Service"),
		shipDate:       h.Optional("Shipment Date"),
		master:         h.Optional("TDMasterTrackingID", "MPS Package ID"),
		piece:          h.Optional("MPS Package ID"),
		crossRef:       h.Optional("CrossRefTrackingID"),
		crossRefPrefix: h.Optional("CrossRefTrackingID Prefix"),
		references: []sheet.Col{
			h.Optional("Original Customer Reference"), h.Optional("Original Ref#2"), h.Optional("Original Ref#3/PO Number"),
			h.Optional("Original Department Reference Description"), h.Optional("Updated Customer Reference"),
			h.Optional("Updated Ref#2"), h.Optional("Updated Ref#3/PO Number"),
		},
		pairs: h.Pairs("Tracking ID Charge Description", "Tracking ID Charge Amount"),
	}
}

func elsewhere(h *sheet.Header) billing {
	return billing{
		account:     h.Account("Bill to Account Number"),
		invoiceNo:   h.Need("FedEx Invoice Number"),
		invoiceDate: h.Need("Invoice Date"),
		currency:    h.Need("Bill to Currency"),
		total:       h.Need("Original Amount Due"),
		trackingNo:  h.Need("Air Waybill Number"),
		net:         h.Need("Air Waybill Total Amount"),
		service:     h.Optional("Service Type", "Service"),
		shipDate:    h.Optional("Ship Date", "Shipment Date"),
		master:      h.Optional("Master Air Waybill Number"),
		piece:       h.Optional("MPS Package Tracking ID"),
		references: []sheet.Col{
			h.Optional("Shipper Reference 1"), h.Optional("Shipper Reference 2"), h.Optional("Shipper Reference 3"),
		},
		pairs: h.Pairs("Air Waybill Charge Label", "Air Waybill Charge Amount"),
	}
}

func readBilling(r io.Reader, sink invoice.Sink, columns func(*sheet.Header) billing) error {
	rows, h, err := sheet.OpenNamed(r)
	if err != nil {
		return err
	}
	b := columns(h)
	b.dueDate, b.invoiceType = h.DueDate("Due Date"), h.Optional("Invoice Type")
	if err := h.Check(); err != nil {
		return err
	}
	if len(b.pairs) == 0 {
		return &invoice.FileError{
			Fault:  invoice.ColumnMissing,
			Advice: "the header has no pair of a charge's description and its amount: download the file with all columns",
		}
	}
	rows.UsualDateOrder(b.dateOrder)
	rows.LearnMoney(b.amounts()...)
	rows.LearnDays(b.invoiceDate, b.shipDate)
	return rows.Each(sink, b.read)
}

func (b billing) amounts() []sheet.Col {
	columns := []sheet.Col{b.total, b.net, b.transportation}
	for _, p := range b.pairs {
		columns = append(columns, p.Amount)
	}
	return columns
}

// read makes the lines of a row: one for each charge, which add up to the row's net amount.
func (b billing) read(r *sheet.Row, lines []invoice.Line) []invoice.Line {
	base := invoice.Line{
		Carrier:          invoiceCarrier,
		Account:          r.NeedID(b.account),
		InvoiceNo:        r.NeedID(b.invoiceNo),
		InvoiceDate:      r.NeedDate(b.invoiceDate),
		TrackingNo:       r.ID(b.prefix) + r.ID(b.trackingNo),
		MasterTrackingNo: r.ID(b.master),
		Reference:        r.OurReference(b.references...),
		ShipDate:         r.Date(b.shipDate),
	}
	currency := r.CurrencyOr(b.currency, base)
	// A row with a minus sign stays a credit. If the other rows are inverted, the totals then contradict, and need review.
	if invoice.IsCreditNote(r.Text(b.invoiceType)) && r.Money(b.total, currency).Cents > 0 && !r.HasMinus(b.net) {
		r.ReadAsCredit()
	}
	base.StatedCents = r.NeedMoney(b.total, currency).Cents
	base.DueDate = r.DueDate(b.dueDate, base.InvoiceDate)
	if other := r.ID(b.crossRefPrefix) + r.ID(b.crossRef); other != base.TrackingNo {
		base.OriginalTrackingNo = other
	}
	// Ground Economy's postal number is written with or without USPS's prefix, which the Ship API leaves out.
	if short, ok := strings.CutPrefix(base.TrackingNo, "92"); ok && len(short) == 20 {
		base.CarrierLabelID = short
	}
	if base.MasterTrackingNo == base.TrackingNo {
		base.MasterTrackingNo = ""
	}
	if b.isNumberedFee(r, base, currency) {
		base.TrackingNo = ""
	}
	charges := b.breakDown(r, base, r.Money(b.net, currency))
	// A shipment with several pieces has one priced row, and a row without amounts for each piece.
	isPiece := r.Text(b.piece) != "" || r.Text(b.master) != ""
	if !isPiece || r.Money(b.transportation, currency).Cents != 0 || slices.ContainsFunc(charges, func(l invoice.Line) bool { return l.Amount.Cents != 0 }) {
		r.NeedText(b.net)
	}
	return append(lines, charges...)
}

// breakDown makes the lines of a row's charges. What the charges say and the net amount does not, or the other
// way round, is a line of its own: the net amount is what is paid. Some files have the carriage among the pairs and
// some beside them, so the transportation charge is a line only where the row adds up better with it.
func (b billing) breakDown(r *sheet.Row, base invoice.Line, net carrier.Money) []invoice.Line {
	var lines []invoice.Line
	sum, parcel := int64(0), b.isShipment(r, base, net.Currency)
	chargeLine := func(label string, amount carrier.Money) invoice.Line {
		line := base
		line.Text, line.LineNo, line.Amount = label, lineName(label), amount
		line.Kind, line.Correction = sortCharge(label, amount.Cents, parcel)
		return line
	}
	for _, p := range b.pairs {
		label, amount := r.Words(p.Label), r.Money(p.Amount, net.Currency)
		if slices.Contains(subtotals, strings.ToLower(label)) || label == "" && amount.Cents == 0 {
			continue
		}
		lines = append(lines, chargeLine(label, amount))
		sum += amount.Cents
	}
	if transportation := r.Money(b.transportation, net.Currency); transportation.Cents != 0 && sum != net.Cents {
		service := cmp.Or(r.Remark(b.service), r.Remark(b.ground))
		line := chargeLine("Transportation Charge", transportation)
		line.Text = "Transportation Charge " + service
		if len(lines) == 0 || abs(net.Cents-sum-transportation.Cents) < abs(net.Cents-sum) {
			lines = append(lines, line)
			sum += transportation.Cents
		}
	}
	invoice.MarkBrokerage(lines, r.Text(b.invoiceType))
	switch rest := (carrier.Money{Cents: net.Cents - sum, Currency: net.Currency}); {
	case len(lines) == 0:
		return append(lines, chargeLine("Transportation Charge", rest))
	case rest.Cents != 0:
		return append(lines, chargeLine("Not itemised", rest))
	}
	return lines
}

// isShipment distinguishes shipments from account fees. A shipment whose tracking number is missing still has
// Waybill's reference or a transportation charge.
func (b billing) isShipment(r *sheet.Row, base invoice.Line, currency string) bool {
	return base.TrackingNo != "" || base.MasterTrackingNo != "" || base.Reference != "" ||
		r.Money(b.transportation, currency).Cents != 0 ||
		slices.ContainsFunc(b.pairs, func(p sheet.Pair) bool {
			return chargeNames.Kind(r.Words(p.Label)) == invoice.Freight && r.Money(p.Amount, currency).Cents != 0
		})
}

// feeNumber matches the number that FedEx prints in the tracking column of an account fee. It has seven or nine digits on real
// invoices, and a tracking number has at least twelve.
var feeNumber = regexp.MustCompile(`^\d{6,11}$`)

// feeKinds are the kinds that an account fee, its fuel, its discount and its tax can have.
var feeKinds = []invoice.Kind{invoice.InvoiceLevel, invoice.Unknown, invoice.Accessorial, invoice.Fuel, invoice.Tax}

// isNumberedFee reports whether a row's tracking number is only the number of an account fee. A charge that only a parcel can
// have shows that it is a tracking number which has lost its leading zeros.
func (b billing) isNumberedFee(r *sheet.Row, base invoice.Line, currency string) bool {
	if !feeNumber.MatchString(base.TrackingNo) || base.OriginalTrackingNo != "" {
		return false
	}
	if base.TrackingNo = ""; b.isShipment(r, base, currency) {
		return false
	}
	var named bool
	for _, p := range b.pairs {
		if label, cents := r.Words(p.Label), r.Money(p.Amount, currency).Cents; cents != 0 {
			if kind, _ := sortCharge(label, cents, true); !slices.Contains(feeKinds, kind) {
				return false
			}
			named = true
		}
	}
	return named
}

func abs(n int64) int64 { return max(n, -n) }
