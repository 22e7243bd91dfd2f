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
	fuelRate  int64 // of the current parcel, in basis points
	purchases []purchase
	invoices  [3]*specimenInvoice
	serial    int

	// repeats has the repeated amounts, by invoice date and tracking number. Tax counts only if it is repeated alone.
	repeats amounts
	// rebilled has the numbers with a credit. They are not damaged, because a credit may be for either of two equal charges.
	rebilled []string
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
	s := &specimen{layout: l, rng: rng, id: id, account: fmt.Sprint(600000 + id), fuelRate: 1200 + 25*rng.Int64N(100), repeats: amounts{}}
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
	// Some accounts have a second service with half the fuel rate, whose repeated fuel adds up to the first one's rate.
	rates := []int64{s.fuelRate, s.fuelRate / 2}[:1+rng.IntN(2)]
	for range 4 + rng.IntN(16) {
		s.fuelRate = rates[rng.IntN(len(rates))]
		if rng.Float64() < share {
			s.ship(permille)
		} else {
			s.ship(0)
		}
	}
	s.shipWithoutLabels()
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
		tax := prorate(max(sumCharges(charges), -sumCharges(charges)), s.taxRate, 100)
		if sumCharges(charges) < 0 {
			tax = -tax
		}
		charges = append(slices.Clone(charges), charge{vat, tax})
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
	if len(charges) > 1 && s.oneIn(2) { // Repeated fuel or tax then looks like each half's own, at twice the rate.
		half := []int64{10_000, 10_000 * (10_000 + s.fuelRate) / (10_000 - s.fuelRate)}[s.rng.IntN(2)]
		charges[0].cents = prorate(sumCharges(charges[1:]), half, 10_000) + s.rng.Int64N(20)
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
	if s.itemised && s.oneIn(3) { // Its fuel and tax would also fit a surcharge.
		weight = s.priced(charge{reweighed, 2_80})
	}
	switch kind := s.rng.IntN(16); {
	case kind < 3:
		correct(s.rng.IntN(2), weight)
	case kind == 3 && s.itemised: // Its fuel and tax equal those of the price.
		correct(s.rng.IntN(2), s.priced(charge{readdressed, sumCharges(price)}))
	case kind == 4 && s.taxed:
		for _, number := range numbers {
			s.bill(1, number, p.bought, charge{duty, 18_00})
			s.invoices[1].unquoted += 18_00
		}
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

// shipWithoutLabels bills a foreign parcel, one from before firstDay, and one that is only dated so.
func (s *specimen) shipWithoutLabels() {
	if s.oneIn(2) {
		s.bill(0, s.newNumber(), firstDay+1, s.priced(s.quote()...)...)
	}
	if charges := s.priced(s.quote()...); !s.feed && s.oneIn(2) {
		s.bill(0, s.newNumber(), firstDay-2, charges...)
		s.invoices[0].unquoted += sumCharges(charges)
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
	if levies := only(again.charges, func(c charge) bool { return c.name.text == fuel.text || c.name == vat }); levy && len(levies) > 0 {
		again.charges, to = levies, from
	}
	if levy || s.oneIn(2) {
		again.charges = []charge{again.charges[s.rng.IntN(len(again.charges))]}
		cents = again.charges[0].cents
	}
	s.add(to, again)
	s.repeats.add(cents, s.invoices[to].date.String(), again.tracking)
}
