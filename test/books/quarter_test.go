package books

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
)

// quarterEnd is the last day of 13 weeks. Waybill buys its first label on day 1.
const quarterEnd day = 91

// The shares of parcels with each legitimate difference. The first four follow one shipper's published counts for
// 187,817 UPS parcels in 2014. The other shares, and the distributions of prices and corrections, are assumptions.
const (
	reclassifiedShare = 0.123
	outsideShare      = 0.03 // not bought through Waybill
	reweighedShare    = 0.031
	misaddressedShare = 0.004 // corrected or returned to the sender

	residentialShare     = 0.4   // quoted as residential
	upsLateShare         = 0.25  // of corrections, billed a week after the parcel
	upsRefundShare       = 0.002 // refunded for a late delivery
	upsInterceptShare    = 0.001
	fedexFuelDriftShare  = 0.03
	fedexUnusedShare     = 0.005
	fedexEconomyShare    = 0.45 // with unfamiliar charge names
	walletReweighedShare = 0.02
	walletVoidShare      = 0.015
)

// fuelRate is the quoted fuel surcharge, in basis points.
const fuelRate = 2000

// plant is a kind of error that Waybill must report.
type plant string

const (
	doubleCharge    plant = "double charge"
	billedVoid      plant = "billed void"
	unknownParcel   plant = "unknown parcel"
	largeOvercharge plant = "large overcharge"

	// These affect many parcels of one invoice.
	rateRise       plant = "5% rise in base rates"
	addedSurcharge plant = "new surcharge"
)

// biller is a carrier that sends a statement every week.
type biller struct {
	name, account                string
	share                        float64 // of the labels
	trackingFormat, numberFormat string
	firstStatement, lag          day // A statement covers the seven days that end lag days before its date.
}

var billers = []biller{
	{ups, upsAccount, 0.5, "1ZA1B2C303%08d", "000000A1B2C3%03d", 3, 2},
	{fedex, fedexAccount, 0.3, "7949%08d", "900000%03d", 6, 5},
	{easypost, wallet, 0.2, "94001000000000%08d", "log%03d", 7, 0},
}

// quarter is a shipper's ordinary labels and statements, with known errors among them.
type quarter struct {
	rng        *rand.Rand
	serial     int
	purchases  []purchase
	statements []*statement

	planted    map[string]plant       // by tracking number
	widespread map[string]*widespread // by invoice number
	outside    []string               // the billed parcels without a label, from day 1 on
}

// widespread is an error on many parcels of one invoice.
type widespread struct {
	plant   plant
	parcels map[string]bool
}

func generateQuarter(seed uint64, labels int) *quarter {
	q := &quarter{rng: rand.New(rand.NewPCG(seed, 0)), planted: map[string]plant{}, widespread: map[string]*widespread{}}
	for _, b := range billers {
		count := int(float64(labels) * b.share)
		if b.name != easypost {
			q.chooseWrongInvoices(b)
			q.shipWithoutWaybill(b, count)
		}
		// One parcel in 1,000 has an error, but every carrier makes each kind at least once.
		kinds := []plant{doubleCharge, billedVoid, unknownParcel, largeOvercharge}
		want := len(q.purchases) + count
		for i := range max(count/1000, len(kinds)) {
			q.plant(b, kinds[i%len(kinds)])
		}
		for len(q.purchases) < want {
			q.purchases = append(q.purchases, q.ship(b, q.dayIn(1, quarterEnd)))
		}
		for d := b.firstStatement - b.lag; d <= quarterEnd; d += 7 {
			weekly := charge{weeklyFee, 23_00}
			if b.name == easypost {
				weekly = charge{recharge, -int64(count) * 75}
			}
			q.bill(b, d, item{"", d, []charge{weekly}})
		}
	}
	return q
}

// addTax prints tax below each charge of UPS and FedEx.
func (q *quarter) addTax(percent int64) {
	for _, s := range only(q.statements, func(s *statement) bool { return s.carrier != easypost }) {
		for n, i := range s.items {
			s.items[n].charges = nil
			for _, c := range i.charges {
				s.items[n].charges = append(s.items[n].charges, c)
				if tax := taxOn(c.cents, percent); tax != 0 {
					s.items[n].charges = append(s.items[n].charges, charge{vat, tax})
				}
			}
		}
	}
}

func taxOn(cents, percent int64) int64 {
	if cents < 0 {
		return -prorate(-cents, percent, 100)
	}
	return prorate(cents, percent, 100)
}

func (q *quarter) chance(share float64) bool { return q.rng.Float64() < share }

func (q *quarter) dayIn(from, to day) day { return from + day(q.rng.IntN(int(to-from)+1)) }

// around returns a log-normal amount. One in ten is over three times the median.
func (q *quarter) around(median int64) int64 {
	return 1 + int64(float64(median)*math.Exp(0.9*q.rng.NormFloat64()))
}

// statementFor returns the statement that covers a day.
func (q *quarter) statementFor(b biller, d day) *statement {
	date := b.firstStatement
	for date < d+b.lag {
		date += 7
	}
	if i := slices.IndexFunc(q.statements, func(s *statement) bool { return s.carrier == b.name && s.date == date }); i >= 0 {
		return q.statements[i]
	}
	s := &statement{carrier: b.name, number: fmt.Sprintf(b.numberFormat, int(date)), date: date}
	q.statements = append(q.statements, s)
	return s
}

// bill adds an item to the statement that covers a day. A wallet's transaction takes that day as its date.
func (q *quarter) bill(b biller, d day, i item) {
	if b.name == easypost {
		i.day = d
	}
	s := q.statementFor(b, d)
	s.items = append(s.items, i)
}

func (q *quarter) chooseWrongInvoices(b biller) {
	weeks := q.rng.Perm(11)
	for i, kind := range []plant{rateRise, addedSurcharge} {
		q.widespread[q.statementFor(b, day(7+7*weeks[i])).number] = &widespread{kind, map[string]bool{}}
	}
}

// shipWithoutWaybill bills the parcels from before day 1 on the first invoice, and other departments' parcels on all.
func (q *quarter) shipWithoutWaybill(b biller, labels int) {
	for d := b.firstStatement - b.lag - 6; d < 1; d++ {
		for range labels / int(quarterEnd) {
			q.ship(b, d)
		}
	}
	for range int(float64(labels) * outsideShare) {
		p, charges := q.quote(b, q.dayIn(1, quarterEnd))
		q.bill(b, p.bought, item{p.tracking, p.bought, complete(b, charges)})
		if q.statementFor(b, p.bought).date <= quarterEnd {
			q.outside = append(q.outside, p.tracking)
		}
	}
}

// quote returns a label and its charges before fuel and fees. The base rate comes first.
func (q *quarter) quote(b biller, on day) (purchase, []charge) {
	q.serial++
	p := purchase{entry: b.name, account: b.account, tracking: fmt.Sprintf(b.trackingFormat, q.serial), bought: on}
	if b.name == easypost {
		p.cost = 5_00 + q.around(3_00)
		return p, []charge{{baseRate, p.cost}}
	}
	charges := []charge{{baseRate, 7_00 + q.around(3_00)}}
	if q.chance(residentialShare) {
		charges = append(charges, charge{residential, 3_05})
	}
	if q.chance(0.2) {
		charges = append(charges, charge{deliveryArea, 2_80})
	}
	if b.name == fedex && q.chance(fedexEconomyShare) {
		if charges = append(charges, charge{deliveryAndReturns, 0}); q.chance(0.03) {
			charges = append(charges, charge{nonMachinable, 4_70})
		}
	}
	p.cost = sumCharges(withFuel(fuelRate, charges...))
	return p, charges
}

func withFuel(rate int64, charges ...charge) []charge {
	return append(slices.Clone(charges), charge{fuel.beside(charges[0].name), prorate(sumCharges(charges), rate, 10_000)})
}

// complete adds the quoted fuel surcharge, or EasyPost's fee.
func complete(b biller, charges []charge) []charge {
	if b.name == easypost {
		return append(slices.Clone(charges), charge{labelFee, 8})
	}
	return withFuel(fuelRate, charges...)
}

// ship quotes and bills an ordinary parcel.
func (q *quarter) ship(b biller, on day) purchase {
	p, charges := q.quote(b, on)
	switch {
	case b.name == easypost:
		p.voided = q.chance(walletVoidShare)
		q.debitWallet(b, p, charges)
	case b.name == ups:
		q.billAsUPS(b, p, q.withWidespreadError(b, p, charges))
	case !q.chance(fedexUnusedShare):
		q.billAsFedEx(b, p, q.withWidespreadError(b, p, charges))
	}
	return p
}

func (q *quarter) withWidespreadError(b biller, p purchase, charges []charge) []charge {
	switch w := q.widespread[q.statementFor(b, p.bought).number]; {
	case w == nil:
	case w.plant == rateRise:
		charges[0].cents, w.parcels[p.tracking] = prorate(charges[0].cents, 105, 100), true
	case q.chance(0.3):
		charges, w.parcels[p.tracking] = append(charges, charge{newSurcharge, 1_50}), true
	}
	return charges
}

// corrections returns what UPS or FedEx rightly adds to a quote, before fuel.
func (q *quarter) corrections(quoted []charge) (added []charge) {
	// Only addresses that were quoted as commercial can be reclassified.
	if (item{charges: quoted}).amountOf(residential) == 0 && q.chance(reclassifiedShare/(1-residentialShare)) {
		added = append(added, charge{reclassified, 3_05})
	}
	if q.chance(reweighedShare) {
		added = append(added, charge{reweighed, q.around(3_50)})
	}
	if q.chance(misaddressedShare) {
		added = append(added, []charge{{readdressed, 24_00}, {undeliverable, quoted[0].cents}}[q.rng.IntN(2)])
	}
	return added
}

// billAsUPS gives each correction its own rows.
func (q *quarter) billAsUPS(b biller, p purchase, charges []charge) {
	q.bill(b, p.bought, item{p.tracking, p.bought, complete(b, charges)})
	for _, c := range q.corrections(charges) {
		on := p.bought
		if q.chance(upsLateShare) {
			on += 7
		}
		q.bill(b, on, item{p.tracking, p.bought, withFuel(fuelRate, c)})
	}
	switch {
	case q.chance(upsRefundShare):
		q.bill(b, p.bought+7, item{p.tracking, p.bought, []charge{{lateRefund, -charges[0].cents}}})
	case q.chance(upsInterceptShare):
		q.bill(b, p.bought+7, item{p.tracking, p.bought, append(withFuel(fuelRate, charge{intercepted, charges[0].cents}), charge{interceptFee, 25_00})})
	}
}

// billAsFedEx puts corrections into the parcel's row, where a corrected weight shows only as a higher base rate.
func (q *quarter) billAsFedEx(b biller, p purchase, charges []charge) {
	for _, c := range q.corrections(charges) {
		if c.name == reweighed {
			charges[0].cents += c.cents
		} else {
			charges = append(charges, c)
		}
	}
	rate := int64(fuelRate)
	if q.chance(fedexFuelDriftShare) {
		rate += []int64{-50, -25, 25, 50}[q.rng.IntN(4)]
	}
	q.bill(b, p.bought, item{p.tracking, p.bought, withFuel(rate, charges...)})
}

// debitWallet charges postage at once. EasyPost documents 15 to 30 days for the refund of a USPS label.
func (q *quarter) debitWallet(b biller, p purchase, charges []charge) {
	q.bill(b, p.bought, item{p.tracking, p.bought, complete(b, charges)})
	if p.voided {
		q.bill(b, p.bought+q.dayIn(15, 30), item{p.tracking, p.bought, []charge{{refund, -p.cost}}})
	} else if q.chance(walletReweighedShare) {
		q.bill(b, p.bought+q.dayIn(3, 14), item{p.tracking, p.bought, []charge{{reweighed, q.around(3_50)}}})
	}
}

// plant bills a parcel wrongly, early enough for the error to show within the quarter.
func (q *quarter) plant(b biller, kind plant) {
	latest := quarterEnd - 14
	if kind == billedVoid && b.name == easypost {
		latest = quarterEnd - 42 // The error is a refund that never arrives.
	}
	p, charges := q.quote(b, q.dayIn(1, latest))
	q.planted[p.tracking], p.voided = kind, kind == billedVoid
	if kind == largeOvercharge {
		charges[0].cents += p.cost + q.around(5_00)
	}
	billed := item{p.tracking, p.bought, complete(b, charges)}
	q.bill(b, p.bought, billed)
	if kind == doubleCharge {
		q.bill(b, p.bought+7*q.dayIn(0, 1), billed)
	}
	if kind != unknownParcel {
		q.purchases = append(q.purchases, p)
	}
}
