package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/reconcile"
)

// barCharts makes a chart for each currency of the items, which are sorted by currency.
func barCharts[T any](items []T, barOf func(T) (currency string, b bar)) (charts []barChart) {
	for _, item := range items {
		currency, b := barOf(item)
		if len(charts) == 0 || charts[len(charts)-1].Currency != currency {
			charts = append(charts, barChart{Currency: currency})
		}
		last := &charts[len(charts)-1]
		last.Bars = append(last.Bars, b)
	}
	for i := range charts {
		charts[i].Bars = lay(charts[i].Bars)
	}
	return charts
}

func stakeBar(stake summaryStake) (currency string, b bar) {
	b = bar{
		Label: guideTo(stake.Kind).title, Count: grouped(stake.Count), Amount: printed(stake.Amount),
		Tone: "over", value: stake.Amount.Minor,
	}
	if b.value < 0 {
		b.Tone = "under"
	}
	return stake.Currency, b
}

func bucketBars(buckets []summaryBucket) (bars []bar) {
	for _, b := range buckets {
		if b.Lines > 0 || b.Amount.Minor != 0 {
			bars = append(bars, bar{
				Label: sentence(bucketTitle(b.Bucket)), Count: grouped(b.Lines), Amount: printed(b.Amount),
				Tone: bucketTone(b.Bucket), value: b.Amount.Minor,
			})
		}
	}
	return lay(bars)
}

// bucketTone shows money that is as it should be quietly.
func bucketTone(bucket string) string {
	switch bucket {
	case reconcile.Matched.String(), reconcile.Tolerated.String():
		return "fine"
	case reconcile.Taxes.String(), reconcile.InvoiceLevel.String(), reconcile.Cancelled.String(), reconcile.Rounding.String():
		return "quiet"
	default:
		return "over"
	}
}

// pageInvoices shows what does not foot first, then the largest holds, then the newest.
func pageInvoices(all []summaryInvoice) []summaryInvoice {
	sorted := slices.SortedStableFunc(slices.Values(all), func(a, b summaryInvoice) int {
		return cmp.Or(cmp.Compare(footed(a), footed(b)), cmp.Compare(a.Currency, b.Currency),
			cmp.Compare(b.Hold.Minor, a.Hold.Minor), cmp.Compare(b.Date, a.Date), cmp.Compare(b.Sum.Minor, a.Sum.Minor))
	})
	return sorted[:min(len(sorted), maxPageInvoices)]
}

func paidOrOffset(i summaryInvoice) summaryMoney {
	return money(i.Paid.Minor+i.CreditApplied.Minor, i.Currency)
}

func footed(i summaryInvoice) int {
	if i.Foots {
		return 1
	}
	return 0
}

func stateSegments(states []rollforwardRow) (segments []segment) {
	for _, s := range states {
		segments = append(segments, segment{
			Label: sentence(string(s.State)), Count: grouped(s.Labels), Cost: printed(s.Cost),
			Tone: stateTone(s.State), value: s.Labels,
		})
	}
	return stack(segments)
}

func stateTone(s reconcile.LabelState) string {
	switch s {
	case reconcile.Billed, reconcile.BilledBefore:
		return "fine"
	case reconcile.Waiting:
		return "wait"
	case reconcile.Unbilled:
		return "under"
	case reconcile.VoidedClean, reconcile.Refunded:
		return "quiet"
	default:
		return "over"
	}
}

func ageBar(due summaryVoidCredit) (currency string, b bar) {
	label := fmt.Sprintf("%d to %d days", due.FromDays, due.ToDays)
	if due.ToDays == 0 {
		label = fmt.Sprintf("%d days and more", due.FromDays)
	}
	return due.Currency, bar{
		Label: label, Count: grouped(due.Count), Amount: printed(due.Amount), Tone: "over", value: due.Amount.Minor,
	}
}

func pageMoney(m carrier.Money) string {
	if m.Currency == "" {
		return ""
	}
	return printed(money(m.Cents, m.Currency)) + " " + m.Currency
}

// fileTrouble says what could not be read of a file, or returns "".
func fileTrouble(f summaryFile) string {
	if f.Rejected == 0 {
		return clean(f.Refused)
	}
	return strings.TrimSpace(plural(f.Rejected, "row", "rows") + " rejected. " + clean(f.Refused))
}

// outputNames are the files beside the page.
func (s *summary) outputNames() []string {
	return slices.Concat([]string{ExceptionsName, WorkbookName, InvoicesName, AccrualsName, SummaryName}, claimFiles(s.Claims))
}
