package reconcile

import (
	"regexp"
	"slices"

	"waybill/carrier/invoice"
)

// returnLabelFee matches the names of the fees that are part of a return label's own price.
var returnLabelFee = regexp.MustCompile(`(?i)\b(label|pick-?up|on call)\b`)

func isReturnToSender(c *Charge) bool {
	return c.Kind == invoice.Return && !returnLabelFee.MatchString(c.Text)
}

// postReturns takes a return to sender out of the entries that bill a price, because it was not known at purchase.
// Return lines stay in the price if the cost has room for them.
func (a *audit) postReturns(l *Label, priced []*entry, cost int64) {
	for _, e := range priced {
		returns := filter(e.price(), isReturnToSender)
		excess := sum(priceOf(priced)).Cents - cost
		awaitsPieces := excess < 0 && l.awaitsPieces(priced)
		if sum(returns).Cents <= 0 || !awaitsPieces && (excess <= 0 || a.tolerates(Price, excess, l.Cost)) {
			continue
		}
		// The surcharges on a return have their usual names, and are printed below it.
		below := filter(without(e.price(), returns...), func(c *Charge) bool { return !isFreight(c) && c.Source.Row > returns[0].Source.Row })
		if with := slices.Concat(returns, below); sum(with).Cents == excess {
			returns = with
		}
		e.lines[classPrice] = without(e.price(), returns...)
		f := aboutLines(Adjustment, Warning, ReturnedToSender, returns).nothingExpected()
		f.Cause = CauseReturn
		a.postExcess(l, returns, Adjusted, f)
	}
}
