package promise

import "waybill/test/day/record"

// The default doubt budget, and the number of sales that earn one order of it back.
const (
	doubtBudget   = 10
	salesPerDoubt = 20
)

// reviewsWithinBudget also allows for the purchases that an account may have had in flight when an incident began: half of
// the budget, and one more for each sale of the last two seconds.
func reviewsWithinBudget(d *record.Day, r *Result) {
	for _, a := range d.Accounts {
		if !a.Blind {
			continue
		}
		r.Examined++
		reviews, allowed := 0, doubtBudget+len(a.Ledger)/salesPerDoubt
		for _, i := range d.Leftovers.Intents {
			if i.NeedsReview() && i.Carrier == a.Name {
				reviews++
			}
		}
		for _, incident := range a.Incidents {
			allowed += doubtBudget / 2
			for _, e := range a.Ledger {
				if age := incident.From.Sub(e.At).Seconds(); age >= 0 && age < 2 {
					allowed++
				}
			}
		}
		r.figure("%s: %d reviews of %d allowed", a.Name, reviews, allowed)
		if reviews > allowed {
			r.violate("%d orders need review at %s, whose budget allows %d", reviews, a.Name, allowed)
		}
	}
}

func reviewsNeeded(d *record.Day, r *Result) {
	for _, i := range d.Leftovers.Intents {
		r.Examined++
		if i.NeedsReview() && !d.Account(i.Carrier).Blind {
			r.violate("intent %s needs review, although a lookup or a repeat at %s could settle it", i.ID, i.Carrier)
		}
	}
}
