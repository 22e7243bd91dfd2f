package console

import (
	"maps"
	"slices"
	"time"

	"waybill/order/records"
	"waybill/reconcile"
)

// period is the time axis of the charts. A bar covers a number of hours on the user's clock.
type period struct {
	bars, hours int
	layout      string
}

var periods = map[string]period{
	"":      {24, 1, "Jan 2, 15:04 MST"},
	"week":  {28, 6, "Jan 2, 15:04 MST"},
	"month": {30, 24, "Jan 2"},
}

// edges returns the start of each bar and the end of the last, which contains now. They are in now's zone.
func (p period) edges(now time.Time) []time.Time {
	edges := make([]time.Time, p.bars+1)
	for i := range edges {
		hours := (i - p.bars + 1) * p.hours
		if p.hours == 1 { // An hour that the clock skips has no bar, and one that it repeats has two.
			edges[i] = now.Truncate(time.Minute).Add(time.Duration(hours*60-now.Minute()) * time.Minute)
		} else {
			edges[i] = time.Date(now.Year(), now.Month(), now.Day(), now.Hour()/p.hours*p.hours+hours, 0, 0, 0, now.Location())
		}
	}
	return edges
}

// chart is a bar chart. Peak is empty if all values are zero.
type chart struct {
	Title, Tone, Total, Peak string
	Bars                     []bar
}

// bar has a Height from 0 to 100.
type bar struct {
	Label, Value string
	Height       float64
}

// charts draws labels, spend in each currency, failures and the mean time to label.
func (p period) charts(edges []time.Time, totals []records.Total) []chart {
	// A series has a value per bar, followed by the value for the whole period.
	series := func(value func(records.Total) float64) []float64 {
		values := make([]float64, p.bars+1)
		for _, t := range totals {
			values[t.Interval] += value(t)
			values[p.bars] += value(t)
		}
		return values
	}
	whole := func(v float64) string { return number(int64(v)) }
	labels := series(func(t records.Total) float64 { return t.Purchased })
	all := []chart{p.draw(chart{Title: "Labels bought"}, edges, labels, whole)}
	for _, currency := range currencies(totals) {
		spend := series(func(t records.Total) float64 {
			if t.Currency != currency {
				return 0
			}
			return t.Cents
		})
		all = append(all, p.draw(chart{Title: "Spend", Tone: "good"}, edges, spend, func(v float64) string { return money(int64(v), currency) }))
	}
	seconds := series(func(t records.Total) float64 { return t.Seconds })
	for i := range seconds {
		seconds[i] /= max(labels[i], 1)
	}
	return append(all,
		p.draw(chart{Title: "Ended without a label", Tone: "bad"}, edges, series(func(t records.Total) float64 { return t.Unsuccessful }), whole),
		p.draw(chart{Title: "Mean time to label", Tone: "info"}, edges, seconds, duration))
}

// currencies lists the currencies with any spend, or one empty name for an empty chart.
func currencies(totals []records.Total) []string {
	found := make(map[string]bool)
	for _, t := range totals {
		if t.Cents > 0 {
			found[t.Currency] = true
		}
	}
	if len(found) == 0 {
		return []string{""}
	}
	return slices.Sorted(maps.Keys(found))
}

func (p period) draw(c chart, edges []time.Time, series []float64, format func(float64) string) chart {
	peak := slices.Max(series[:p.bars])
	c.Total = format(series[p.bars])
	for i, v := range series[:p.bars] {
		b := bar{Label: edges[i].Format(p.layout), Value: format(v)}
		if v > 0 {
			b.Height, c.Peak = max(100*v/peak, 2), format(peak)
		}
		c.Bars = append(c.Bars, b)
	}
	return c
}

// causeBar is a horizontal bar on an axis from 0 to 100. A negative amount extends to the left of the others.
type causeBar struct {
	reconcile.CauseTotal
	X, Width float64
}

// Approved returns the part of the cause that is not withheld.
func (b causeBar) Approved() int64 { return b.Cents - b.Withheld }

func causeBars(causes []reconcile.CauseTotal) (bars []causeBar) {
	var low, high int64
	for _, c := range causes {
		low, high = min(low, c.Cents), max(high, c.Cents)
	}
	scale := 100 / float64(max(high-low, 1))
	for _, c := range causes {
		bars = append(bars, causeBar{c, scale * float64(min(c.Cents, 0)-low), scale * float64(max(c.Cents, -c.Cents))})
	}
	return bars
}
