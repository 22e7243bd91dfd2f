package books

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// The carriers whose own formats the tests write, and their account numbers.
const (
	ups, upsAccount     = "ups", "A1B2C3"
	fedex, fedexAccount = "fedex", "510087020"
	easypost, wallet    = "easypost", "easypost"
)

// statement is one file from a carrier: an invoice, or a part of EasyPost's payment log.
type statement struct {
	carrier, number string
	date            day
	items           []item
}

// item is what a statement bills for one parcel, or for the account if the tracking number is empty.
type item struct {
	tracking string
	day      day // of the shipment, or of the wallet's transaction
	charges  []charge
}

type charge struct {
	name  chargeName
	cents int64
}

// chargeName is a charge's text, with UPS's category, detail, class and description codes.
type chargeName struct{ text, upsCodes string }

// The names and sections follow real bills, in the GitHub repositories Rajatbox/ADF_bill_ingestion, jfdelascarreras/logifacts and
// spotcircuit/parcelaudit.
var (
	baseRate      = chargeName{"Ground Commercial", "SHP ISS FRT 003"}
	fuel          = chargeName{"Fuel Surcharge", "SHP ISS FSC FSC"}
	residential   = chargeName{"Residential Surcharge", "SHP ISS ACC RES"}
	deliveryArea  = chargeName{"Delivery Area Surcharge", "SHP ISS ACC DAS"}
	newSurcharge  = chargeName{"Network Surge Fee", "SHP ISS ACC NSF"}
	reclassified  = chargeName{"Residential Surcharge", "ADJ RADJ ACC RES"}
	reweighed     = chargeName{"Shipping Charge Correction Ground", "ADJ SCC FRT 003"}
	readdressed   = chargeName{"Address Correction", "ADJ ADC ACC ADC"}
	undeliverable = chargeName{"Ground Undeliverable Return", "RTN RTS FRT 003"}
	intercepted   = chargeName{"Ground Return to Sender", "ADJ DIN FRT 003"}
	interceptFee  = chargeName{"Return To Sender - Web Request", "ADJ DIN ACC ISW"}
	lateRefund    = chargeName{"GSR Ground Commercial", "MIS GSR FRT 003"}
	importService = chargeName{"Ground", "SHP IMP FRT 003"}
	importFee     = chargeName{"International Processing Fee", "SHP IMP ACC FIP"}
	weeklyFee     = chargeName{"Weekly Service Chg", "MIS SVCH MSC SVC"}

	// FedEx prints these names, which Waybill's tables lack.
	deliveryAndReturns = chargeName{text: "Delivery and Returns"}
	nonMachinable      = chargeName{text: "USPS Non-Mach Surcharge"}

	// These occur only in EasyPost's payment log.
	labelFee = chargeName{text: "label fee"}
	refund   = chargeName{text: "refund"}
	recharge = chargeName{text: "recharge"}
)

// beside returns the name in the UPS section of another charge.
func (n chargeName) beside(other chargeName) chargeName {
	return chargeName{n.text, strings.Join(append(strings.Fields(other.upsCodes)[:2], strings.Fields(n.upsCodes)[2:]...), " ")}
}

// atUPS returns the text that UPS prints. A correction's fuel has a name of its own, but that of a return or an intercept has not.
func (n chargeName) atUPS() string {
	return cmp.Or(map[chargeName]string{
		fuel.beside(reweighed):    "Shipping Charge Correction Fuel Surcharge",
		fuel.beside(readdressed):  "Address Correction Fuel Surcharge",
		fuel.beside(reclassified): "Fuel Surcharge Adjustment",
		reclassified:              "Residential Surcharge Adjustment",
	}[n], n.text)
}

func (n chargeName) atFedEx() string {
	return cmp.Or(map[chargeName]string{importService: "Transportation Charge", lateRefund: "Money Back Guarantee"}[n], n.text)
}

// numberAtFedEx returns what FedEx prints in the tracking column. An account fee has a short number, which may recur.
func (s *statement) numberAtFedEx(i item) string {
	if i.tracking == "" {
		return fmt.Sprint([]int{1_000_000, 606_100_000}[s.date/14%2] + int(s.date/14))
	}
	return i.tracking
}

func sumCharges(charges []charge) (cents int64) {
	for _, c := range charges {
		cents += c.cents
	}
	return cents
}

func (i item) amountOf(name chargeName) int64 {
	return sumCharges(only(i.charges, func(c charge) bool { return c.name == name }))
}

func (s *statement) total() (cents int64) {
	for _, i := range s.items {
		cents += sumCharges(i.charges)
	}
	return cents
}

func (w *waybill) deliver(s *statement) {
	format := map[string]func(*statement) string{ups: upsBillingData, fedex: fedexBillingOnline, easypost: easypostPaymentLog}
	w.write("invoices/"+s.number+".csv", format[s.carrier](s))
}

// upsBillingData prints one row of 250 columns for each charge, without a header.
func upsBillingData(s *statement) string {
	var out strings.Builder
	total := decimal(s.total())
	for _, i := range s.items {
		for _, c := range i.charges {
			fields, codes := make([]string, 250), strings.Fields(c.name.upsCodes)
			for column, value := range map[int]string{
				1: "2.1", 2: "0000" + upsAccount, 3: "0000" + upsAccount, 4: "US", 5: s.date.String(), 6: s.number,
				10: "USD", 11: total, 12: i.day.String(), 21: i.tracking,
				35: codes[0], 36: codes[1], 44: codes[2], 45: codes[3], 46: c.name.atUPS(), 51: "USD", 53: decimal(c.cents),
			} {
				fields[column-1] = value
			}
			fmt.Fprintln(&out, strings.Join(fields, ","))
		}
	}
	return out.String()
}

// fedexBillingOnline prints one row for each item, with its surcharges in pairs of columns.
func fedexBillingOnline(s *statement) string {
	const pairs = 25
	var out strings.Builder
	fmt.Fprintln(&out, "Bill to Account Number,Invoice Date,Invoice Number,Original Amount Due,Express or Ground Tracking ID,"+
		"Transportation Charge Amount,Net Charge Amount,Service Type,Shipment Date"+
		strings.Repeat(",Tracking ID Charge Description,Tracking ID Charge Amount", pairs))
	date := func(d day) string { return d.at(0, time.UTC).Format("20060102") }
	total := decimal(s.total())
	for _, i := range s.items {
		fmt.Fprintf(&out, "%s,%s,%s,%s,%s,%s,%s,Ground,%s", fedexAccount, date(s.date), s.number, total, s.numberAtFedEx(i),
			decimal(i.amountOf(baseRate)), decimal(sumCharges(i.charges)), date(i.day))
		surcharges := only(i.charges, func(c charge) bool { return c.name != baseRate })
		for _, c := range surcharges {
			fmt.Fprintf(&out, ",%s,%s", c.name.atFedEx(), decimal(c.cents))
		}
		fmt.Fprintln(&out, strings.Repeat(",,", pairs-len(surcharges)))
	}
	return out.String()
}

// easypostPaymentLog prints one transaction for each item. Its amounts have five decimals and no sign.
func easypostPaymentLog(s *statement) string {
	var out strings.Builder
	fmt.Fprintln(&out, "created_at,id,status,source_type,target_type,charge_type,other,amount,tracking_code,amount_postage_fee,amount_label_fee")
	movements := map[chargeName]string{
		baseRate: "user,easypost,service_fee,", reweighed: "user,easypost,service_fee,delta",
		refund: "easypost,user,refund,", recharge: "bank_account,user,recharge,",
	}
	dollars := func(cents int64) string { return "$" + decimal(max(cents, -cents)) + "000" }
	for n, i := range s.items {
		fmt.Fprintf(&out, "%sT12:30:00Z,paylog_%s_%d,complete,%s,%s,%s,%s,%s\n", i.day, s.number, n, movements[i.charges[0].name],
			dollars(sumCharges(i.charges)), i.tracking, dollars(i.amountOf(baseRate)), dollars(i.amountOf(labelFee)))
	}
	return out.String()
}
