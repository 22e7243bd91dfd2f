package books

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// firstDay is the setting since.
const firstDay day = 5

// specimen is three consecutive invoices of one account, with a record of what is right and wrong in them.
type specimen struct {
	layout
	rng       *rand.Rand
	id        int
	account   string
	taxRate   int64 // in percent
	fuelRate  int64 // in basis points
	purchases []purchase
	invoices  [3]*specimenInvoice
	serial    int

	// repeats has the repeated amounts, by invoice date and tracking number. Tax counts only if it is repeated alone.
	repeats amounts
	// rebilled has the numbers with a credit. They are not damaged, because a credit may be for either of two equal charges.
	rebilled []string
	// equalLevies has the fuel and tax that is owed, but equals an earlier line of its parcel. It is keyed like repeats.
	equalLevies amounts
	// correct has the invoices before the damage.
	correct [3]statement
}

// specimenInvoice records an invoice's amounts before tax.
type specimenInvoice struct {
	statement
	// quoted is the price of its labels. unquoted is what needs no quote: fees, duty and parcels from before firstDay.
	quoted, unquoted int64
	// excess is what it bills above the quotes, by the label's number.
	excess map[string]int64
}

func newSpecimen(rng *rand.Rand, l layout, id, position int) *specimen {
	s := &specimen{layout: l, rng: rng, id: id, account: fmt.Sprint(600000 + id), fuelRate: 1200 + 25*rng.Int64N(100), repeats: amounts{}, equalLevies: amounts{}}
	date, interval := firstDay+5, day(7)
	if l.carrier == easypost { // A wallet has no account number, so each specimen has its own days.
		s.account, date, interval = wallet, date+day(3*position), 1
	}
	if l.taxed && s.oneIn(2) {
		s.taxRate = []int64{5, 10, 20}[rng.IntN(3)]
	}
	for n := range s.invoices {
		s.invoices[n] = &specimenInvoice{
			statement: statement{carrier: l.carrier, number: fmt.Sprint(9000000 + 10*id + n), date: date + day(n)*interval}, excess: map[string]int64{},
		}
		if !l.noFees {
			s.bill(n, "", s.invoices[n].date, charge{weeklyFee, 39_00})
			s.invoices[n].unquoted += 39_00
		}
	}
	// Half of the specimens raise some of their prices, by 0.1% to 60%.
	share, permille := rng.Float64()*float64(rng.IntN(2)), 1+rng.Int64N([]int64{30, 250, 600}[rng.IntN(3)])
	for range 4 + rng.IntN(16) {
		if rng.Float64() < share {
			s.ship(permille)
		} else {
			s.ship(0)
		}
	}
	s.shipWithoutLabels()
	s.findEqualLevies()
	for n, i := range s.invoices {
		s.correct[n] = i.statement
	}
	for range 1 + rng.IntN(3) {
		s.repeat(false)
	}
	if s.itemised && s.oneIn(2) {
		for range len(s.purchases) / 2 {
			s.repeat(true)
		}
	}
	return s
}

func (s *specimen) oneIn(n int) bool { return s.rng.IntN(n) == 0 }

func (s *specimen) newNumber() string {
	s.serial++
	return fmt.Sprintf("77%06d%04d", s.id, s.serial)
}

// bill adds an item with its tax to the nth invoice.
func (s *specimen) bill(n int, tracking string, shipped day, charges ...charge) {
	if s.taxRate > 0 && tracking != "" && charges[0].name != duty {
		charges = append(slices.Clone(charges), charge{vat, taxOn(sumCharges(charges), s.taxRate)})
	}
	s.add(n, item{tracking, shipped, charges})
}

func (s *specimen) add(n int, i item) {
	if s.feed {
		i.day = s.invoices[n].date
	}
	s.invoices[n].items = append(s.invoices[n].items, i)
}

// priced adds fuel to charges, if the format lists it.
func (s *specimen) priced(charges ...charge) []charge {
	if s.itemised {
		return withFuel(s.fuelRate, charges...)
	}
	return charges
}

// quote returns a parcel's charges before fuel. A third of the parcels cost less than the smallest allowance.
func (s *specimen) quote() []charge {
	charges := []charge{{baseRate, 3_00 + s.rng.Int64N([]int64{1_00, 20_00, 300_00}[s.rng.IntN(3)])}}
	for _, c := range []charge{{residential, 3_05}, {deliveryArea, 2_80}} {
		if s.itemised && s.oneIn(4) {
			charges = append(charges, c)
		}
	}
	return charges
}

// ship buys a label and bills it on the first invoice, with its base rate raised.
func (s *specimen) ship(permille int64) {
	first, charges := s.invoices[0], s.quote()
	p := purchase{entry: s.carrier, account: s.account, tracking: s.newNumber(), bought: first.date - 1}
	if s.carrier != "acme" && s.carrier != "post" && s.oneIn(3) {
		p.entry += "-east" // It shares the billing account.
	}
	numbers := []string{p.tracking}
	if !s.feed && s.oneIn(6) {
		p.pieces = []string{s.newNumber(), s.newNumber()}
		numbers = append(numbers, p.pieces...)
	}
	p.cost = sumCharges(s.priced(charges...)) * int64(len(numbers))
	s.purchases = append(s.purchases, p)
	charges[0].cents += prorate(charges[0].cents, permille, 1000)
	if !s.feed && p.pieces == nil && s.oneIn(25) { // The line is misdated, and so matches no label.
		s.bill(0, p.tracking, p.bought-day(3+s.rng.IntN(400)), s.priced(charges...)...)
		return
	}
	printed := s.priced(charges...)
	if last := len(printed) - 1; last > 1 && s.oneIn(2) { // The fuel is printed before the surcharges.
		printed[1], printed[last] = printed[last], printed[1]
	}
	for _, number := range numbers {
		s.bill(0, number, p.bought, printed...)
	}
	first.quoted += p.cost
	first.excess[p.tracking] += sumCharges(s.priced(charges...))*int64(len(numbers)) - p.cost
	s.addLaterCharges(p, numbers, charges)
}

// addLaterCharges adds legitimate charges that resemble repeats. All pieces get the same ones.
func (s *specimen) addLaterCharges(p purchase, numbers []string, price []charge) {
	correct := func(n int, charges []charge) {
		for _, number := range numbers {
			s.bill(n, number, p.bought, charges...)
			s.invoices[n].excess[p.tracking] += sumCharges(charges)
		}
	}
	weight := s.priced(charge{reweighed, 50 + s.rng.Int64N(6_00)})
	wayBack := func(name chargeName) []charge { // It costs as much as the way out.
		charges := []charge{{name, price[0].cents}}
		for _, c := range price[1:] {
			charges = append(charges, charge{c.name.beside(name), c.cents})
		}
		return s.priced(charges...)
	}
	switch kind := s.rng.IntN(16); {
	case kind < 3:
		correct(s.rng.IntN(2), weight)
	case kind == 3 && s.itemised: // Its fuel and tax equal those of the price.
		correct(s.rng.IntN(2), s.priced(charge{readdressed, sumCharges(price)}))
	case kind == 4 && s.taxed:
		for _, number := range numbers {
			s.bill(1, number, p.bought, charge{duty, 18_00}, charge{importService, 0}, charge{importFee, 2_50})
			s.invoices[1].unquoted += 18_00
			if s.carrier == fedex || s.carrier == "dhl" { // Their unknown fee beside duty is brokerage.
				s.invoices[1].unquoted += 2_50
			} else {
				s.invoices[1].excess[p.tracking] += 2_50
			}
		}
	case kind == 6 && !s.feed:
		correct(s.rng.IntN(2), wayBack(undeliverable))
	case kind == 7 && s.name == "ups":
		correct(s.rng.IntN(2), append(wayBack(intercepted), charge{interceptFee, 25_00}))
	case kind == 8 && !s.feed && s.carrier != "dhl": // DHL's name for this refund is not known.
		correct(1, []charge{{lateRefund, -price[0].cents}})
		s.rebilled = append(s.rebilled, numbers...)
	case kind == 5 && s.carrier != easypost:
		credit := slices.Clone(weight)
		for i := range credit {
			credit[i].cents = -credit[i].cents
		}
		correct(0, weight)
		correct(1+s.rng.IntN(2), credit)
		correct(2, weight)
		s.rebilled = append(s.rebilled, numbers...)
	}
}

func isLevy(c charge) bool { return c.name.text == fuel.text || c.name == vat }

// findEqualLevies fills equalLevies. The levies on a return or an intercept have their own direction, but the generator prints all of
// UPS's tax in the section for shipments.
func (s *specimen) findEqualLevies() {
	seen := map[string]bool{}
	for _, v := range s.invoices {
		for _, i := range v.items {
			isReturn := i.charges[0].name == undeliverable || i.charges[0].name == intercepted
			for _, c := range only(i.charges, func(c charge) bool { return isLevy(c) && c.cents > 0 }) {
				key := fmt.Sprint(i.tracking, c.name.text, c.cents, isReturn && (c.name != vat || s.name != "ups"))
				if s.name == "ups" {
					key += c.name.atUPS()
				}
				if seen[key] {
					s.equalLevies.add(c.cents, v.date.String(), i.tracking)
				}
				seen[key] = true
			}
		}
	}
}

// shipWithoutLabels bills a foreign parcel, one from before firstDay, and one that is only dated so.
func (s *specimen) shipWithoutLabels() {
	if s.oneIn(2) {
		s.bill(0, s.newNumber(), firstDay+1, s.priced(s.quote()...)...)
	}
	if charges := s.priced(s.quote()...); !s.feed && s.oneIn(2) {
		s.bill(0, s.newNumber(), firstDay-2, charges...)
		if cents := sumCharges(charges); cents <= unpricedLimit {
			s.invoices[0].unquoted += cents
		}
	}
	if !s.feed && s.oneIn(3) {
		s.bill(0, s.newNumber(), firstDay-day(201+s.rng.IntN(400)), s.priced(s.quote()...)...)
	}
}

// repeat bills an item, or one of its charges, again on the same or a later invoice. With levy, it repeats fuel or tax on
// the same invoice, which is the hardest to tell from a legitimate charge.
func (s *specimen) repeat(levy bool) {
	from := []int{0, 0, 1}[s.rng.IntN(3)]
	candidates := only(s.invoices[from].items, func(i item) bool {
		return !slices.Contains(s.rebilled, i.tracking) && !slices.ContainsFunc(s.invoices[:], func(v *specimenInvoice) bool {
			return s.repeats[fmt.Sprint(v.date, " ", i.tracking)] > 0
		})
	})
	if len(candidates) == 0 {
		return
	}
	again, to := candidates[s.rng.IntN(len(candidates))], from+s.rng.IntN(len(s.invoices)-from)
	cents := sumCharges(again.charges) - again.amountOf(vat)
	if levies := only(again.charges, isLevy); levy && len(levies) > 0 {
		again.charges, to = levies, from
	}
	if levy || s.oneIn(2) {
		charged := only(again.charges, func(c charge) bool { return c.cents > 0 })
		again.charges = []charge{charged[s.rng.IntN(len(charged))]}
		cents = again.charges[0].cents
	}
	s.add(to, again)
	s.repeats.add(cents, s.invoices[to].date.String(), again.tracking)
}
