package books

import (
	"cmp"
	"fmt"
	"strings"
)

// layout is a file format in which the damaged invoices are printed.
type layout struct {
	name, carrier string
	print         func(s *statement, account string) string
	// itemised formats have surcharges and fuel. In a feed, each day is an invoice, and each item a transaction.
	itemised, taxed, feed bool
	// noFees is true if the format has no row for an account fee.
	noFees bool
}

var layouts = []layout{
	{name: "ups", carrier: ups, itemised: true, taxed: true, print: func(s *statement, account string) string {
		return strings.ReplaceAll(upsBillingData(s), upsAccount, account)
	}},
	{name: "ups summary", carrier: ups, print: upsSummary},
	{name: "fedex", carrier: fedex, itemised: true, print: func(s *statement, account string) string {
		return strings.ReplaceAll(fedexBillingOnline(s), fedexAccount, account)
	}},
	{name: "fedex-intl", carrier: fedex, itemised: true, taxed: true, print: fedexInternational},
	{name: "dhl-express", carrier: "dhl", itemised: true, taxed: true, noFees: true, print: dhlMyBill},
	{name: "neutral", carrier: "acme", itemised: true, taxed: true, print: neutralInvoice},
	{name: "usps-eps", carrier: "usps", feed: true, print: uspsTransactions},
	{name: "easypost-payments", carrier: easypost, feed: true, noFees: true, print: func(s *statement, _ string) string { return easypostPaymentLog(s) }},
	{name: "mapped feed", carrier: "post", feed: true, print: mappedFeed},
}

var (
	vat  = chargeName{"VAT", "SHP ISS TAX 01"}
	duty = chargeName{"Customs Duty", "SHP IMP GOV 201"}
)

// neutralKinds gives the kind of each charge by its text.
var neutralKinds = map[string]string{
	baseRate.text: "freight", fuel.text: "fuel", residential.text: "residential", deliveryArea.text: "area", reweighed.text: "weight",
	readdressed.text: "address_correction", weeklyFee.text: "invoice_level", vat.text: "tax", duty.text: "duty",
	undeliverable.text: "return", lateRefund.text: "service_credit", importService.text: "freight", importFee.text: "accessorial",
}

func upsSummary(s *statement, account string) string {
	sections := map[chargeName]string{
		baseRate: "Outbound", reweighed: "Shipping Charge Corrections", weeklyFee: "Service Charges",
		undeliverable: "UPS Returns/Undeliverable Returns", lateRefund: "Guaranteed Service Refunds",
	}
	rows := []string{"Account Number,Invoice Number,Invoice Date,Amount Due,Tracking Number,Pickup Date,Billed Charge,Invoice Section"}
	for _, i := range s.items {
		rows = append(rows, csvRow(account, s.number, s.date, decimal(s.total()), i.tracking, i.day, decimal(sumCharges(i.charges)), sections[i.charges[0].name]))
	}
	return csvFile(rows)
}

// maxCharges is the number of charges that a row of FedEx or DHL has room for.
const maxCharges = 6

func fedexInternational(s *statement, account string) string {
	rows := []string{"Bill to Account Number,FedEx Invoice Number,Invoice Date,Bill to Currency,Original Amount Due,Air Waybill Number,Ship Date," +
		"Air Waybill Total Amount" + strings.Repeat(",Air Waybill Charge Label,Air Waybill Charge Amount", maxCharges)}
	names := map[chargeName]string{baseRate: "Transportation Charge", reweighed: "Weight Correction"}
	for _, i := range s.items {
		fields := []any{account, s.number, s.date, "USD", decimal(s.total()), s.numberAtFedEx(i), i.day, decimal(sumCharges(i.charges))}
		for _, c := range i.charges {
			fields = append(fields, cmp.Or(names[c.name], c.name.atFedEx()), decimal(c.cents))
		}
		rows = append(rows, csvRow(fields...)+strings.Repeat(",,", maxCharges-len(i.charges)))
	}
	return csvFile(rows)
}

func dhlMyBill(s *statement, account string) string {
	header := []any{"Line Type,Invoice Number,Invoice Date,Billing Account,Currency,Total amount (incl. VAT),Shipment Number,Shipment Date,Total Tax,Weight Charge"}
	for n := range maxCharges {
		header = append(header, fmt.Sprintf("XC%d Name,XC%[1]d Charge", n+1))
	}
	rows := []string{csvRow(header...), csvRow("I", s.number, s.date, account, "USD", decimal(s.total())) + strings.Repeat(",,", 2+maxCharges)}
	for _, i := range s.items {
		fields := []any{"S", s.number, s.date, account, "USD", decimal(sumCharges(i.charges)), i.tracking, i.day, decimal(i.amountOf(vat)), decimal(i.amountOf(baseRate))}
		extras := only(i.charges, func(c charge) bool { return c.name != vat && c.name != baseRate })
		for _, c := range extras {
			fields = append(fields, cmp.Or(map[chargeName]string{undeliverable: "Return to Origin"}[c.name], c.name.text), decimal(c.cents))
		}
		rows = append(rows, csvRow(fields...)+strings.Repeat(",,", maxCharges-len(extras)))
	}
	return csvFile(rows)
}

func neutralInvoice(s *statement, account string) string {
	rows := []string{"invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total,ship_date"}
	for _, i := range s.items {
		for _, c := range i.charges {
			rows = append(rows, csvRow(s.number, s.date, s.carrier, account, "USD", len(rows), neutralKinds[c.name.text], i.tracking,
				decimal(c.cents), decimal(s.total()), i.day))
		}
	}
	return csvFile(rows)
}

// uspsTransactions combines the items of each type in one transaction, whose amount is repeated on all its rows.
func uspsTransactions(s *statement, account string) string {
	typeOf := func(i item) string {
		if sumCharges(i.charges) < 0 {
			return "REFUND,POSTAGEDELTA AGGREGATED"
		}
		return map[chargeName]string{baseRate: "PURCHASE,MANIFEST AGGREGATED", reweighed: "ADJUSTMENT,POSTAGEDELTA AGGREGATED", weeklyFee: "FEE,"}[i.charges[0].name]
	}
	unsigned := func(cents int64) string { return decimal(max(cents, -cents)) }
	rows := []string{"epsAcctNum,epsTranId,tranAmt,tranDate,tranType,assessmentType,pic,postage"}
	for _, i := range s.items {
		transaction := statement{items: only(s.items, func(o item) bool { return typeOf(o) == typeOf(i) })}
		rows = append(rows, csvRow(account, s.number+typeOf(i)[:1], unsigned(transaction.total()), i.day.String()+" 05:26:33", typeOf(i),
			i.tracking, unsigned(sumCharges(i.charges))))
	}
	return csvFile(rows)
}

const feedMap = `
columns: {transaction_id: ID, account: Account, invoice_date: Date, kind: Type, tracking_no: Tracking, amount: Amount}
constants: {carrier: post, currency: USD}
`

func mappedFeed(s *statement, account string) string {
	rows := []string{"ID,Account,Date,Type,Tracking,Amount"}
	for n, i := range s.items {
		rows = append(rows, csvRow(fmt.Sprint(s.number, "T", n), account, i.day, neutralKinds[i.charges[0].name.text], i.tracking, decimal(sumCharges(i.charges))))
	}
	return csvFile(rows)
}

func csvRow(values ...any) string {
	fields := make([]string, len(values))
	for i, v := range values {
		fields[i] = fmt.Sprint(v)
	}
	return strings.Join(fields, ",")
}

func csvFile(rows []string) string { return strings.Join(rows, "\n") + "\n" }
