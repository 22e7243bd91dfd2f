package console

import (
	"maps"
	"slices"
	"time"

	"waybill/internal/console/records"
)

// period is the time axis of the charts.
type period struct {
	bars   int
	step   time.Duration
	layout string
}

var periods = map[string]period{
	"":      {24, time.Hour, "Jan 2, 15:04"},
	"week":  {28, 6 * time.Hour, "Jan 2, 15:04"},
	"month": {30, 24 * time.Hour, "Jan 2"},
}

// bounds returns the range whose last bar contains now.
func (p period) bounds(now time.Time) (from, to time.Time) {
	to = now.UTC().Truncate(p.step).Add(p.step)
	return to.Add(-time.Duration(p.bars) * p.step), to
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
func (p period) charts(from time.Time, totals []records.Total) []chart {
	// A series has a value per bar, followed by the value for the whole period.
	series := func(value func(records.Total) float64) []float64 {
		values := make([]float64, p.bars+1)
		for _, t := range totals {
			values[t.Hour.Sub(from)/p.step] += value(t)
			values[p.bars] += value(t)
		}
		return values
	}
	whole := func(v float64) string { return number(int64(v)) }
	labels := series(func(t records.Total) float64 { return t.Purchased })
	all := []chart{p.draw(chart{Title: "Labels bought"}, from, labels, whole)}
	for _, currency := range currencies(totals) {
		spend := series(func(t records.Total) float64 {
			if t.Currency != currency {
				return 0
			}
			return t.Cents
		})
		all = append(all, p.draw(chart{Title: "Spend", Tone: "good"}, from, spend, func(v float64) string { return money(int64(v), currency) }))
	}
	seconds := series(func(t records.Total) float64 { return t.Seconds })
	for i := range seconds {
		seconds[i] /= max(labels[i], 1)
	}
	return append(all,
		p.draw(chart{Title: "Failed or cancelled", Tone: "bad"}, from, series(func(t records.Total) float64 { return t.Unsuccessful }), whole),
		p.draw(chart{Title: "Mean time to label", Tone: "info"}, from, seconds, duration))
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

func (p period) draw(c chart, from time.Time, series []float64, format func(float64) string) chart {
	peak := slices.Max(series[:p.bars])
	c.Total = format(series[p.bars])
	for i, v := range series[:p.bars] {
		b := bar{Label: from.Add(time.Duration(i) * p.step).Format(p.layout), Value: format(v)}
		if v > 0 {
			b.Height, c.Peak = max(100*v/peak, 2), format(peak)
		}
		c.Bars = append(c.Bars, b)
	}
	return c
}
