// Package chart draws a day's waiting times and spend as a self-contained SVG image.
package chart

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"time"

	"waybill/test/day/record"
)

// The layout, in pixels.
const (
	width, height = 1000, 720
	left, right   = 70, 830
	panelHeight   = 250
)

// colours is the Okabe-Ito palette, which suits colour-blind readers.
var colours = []string{"#d55e00", "#0072b2", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000000"}

// SVG returns the image.
func SVG(d *record.Day) []byte {
	end := d.Close
	for _, o := range d.Orders {
		if o.Intent.Finished.After(end) {
			end = o.Intent.Finished
		}
	}
	c := &canvas{day: d, seconds: max(1, end.Sub(d.Start).Seconds())}
	c.printf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">`, width, height)
	c.printf(`<title>A warehouse day, seed %d</title><rect width="100%%" height="100%%" fill="white"/>`, d.Seed)
	c.drawWaits()
	c.drawSpend()
	c.printf(`</svg>`)
	return c.out.Bytes()
}

// Series is the purchased orders of one activity and caller.
type Series struct {
	Name   string
	Orders []*record.Order
}

// Waits returns the orders whose waiting times are compared: the packers', then each caller's waves.
func Waits(d *record.Day) []Series {
	series := []Series{{Name: "packers"}}
	index := map[string]int{"packers": 0}
	for _, o := range d.Orders {
		name := o.Activity
		if o.Intent.State != record.Purchased || name != "packers" && name != "waves" {
			continue
		}
		if name == "waves" {
			name += " of " + o.Caller
		}
		if _, ok := index[name]; !ok {
			index[name], series = len(series), append(series, Series{Name: name})
		}
		series[index[name]].Orders = append(series[index[name]].Orders, o)
	}
	return series
}

// Wait returns the seconds from an order's acceptance to its label.
func Wait(o *record.Order) float64 { return o.Intent.Finished.Sub(o.Intent.Created).Seconds() }

func (c *canvas) drawWaits() {
	series, longest := Waits(c.day), 0.0
	for _, s := range series {
		for _, o := range s.Orders {
			longest = max(longest, Wait(o))
		}
	}
	c.panel(70, "Seconds that each order waited, at the time of its label", longest)
	for n, s := range series {
		colour := c.legend(n, s.Name)
		for _, o := range s.Orders {
			c.printf(`<circle cx="%.1f" cy="%.1f" r="2.5" fill="%s" fill-opacity="0.75"/>`, c.x(o.Intent.Finished), c.y(Wait(o)), colour)
		}
	}
}

func (c *canvas) drawSpend() {
	var most int64
	for _, a := range c.day.Accounts {
		most = max(most, a.SpendLimit, a.Charged(c.day.Start.AddDate(1, 0, 0)))
	}
	c.panel(420, "Net spend in each carrier's ledger (USD)", float64(most)/100)
	for n, a := range c.day.Accounts {
		colour := c.legend(n, a.Name+" "+record.Money(a.Net()))
		path, spent := fmt.Sprintf("M%d %.1f", left, c.y(0)), 0.0
		for _, e := range a.Ledger {
			if e.Kind == record.Void {
				spent -= float64(e.Cents) / 100
			} else {
				spent += float64(e.Cents) / 100
			}
			path += fmt.Sprintf("H%.1fV%.1f", c.x(e.At), c.y(spent))
		}
		c.printf(`<path d="%sH%d" fill="none" stroke="%s" stroke-width="1.5"/>`, path, right, colour)
		if a.SpendLimit > 0 {
			y := c.y(float64(a.SpendLimit) / 100)
			c.printf(`<path d="M%d %.1fH%.1f" stroke="%s" stroke-dasharray="4 3"/>`, left, y, c.x(a.LimitRaised), colour)
			c.text(c.x(a.LimitRaised), y-4, "end", "limit of "+a.Name)
		}
	}
}

// canvas draws into the current panel, whose vertical axis runs from 0 to scale.
type canvas struct {
	out        bytes.Buffer
	day        *record.Day
	seconds    float64
	top, scale float64
}

func (c *canvas) printf(format string, args ...any) { fmt.Fprintf(&c.out, format+"\n", args...) }

func (c *canvas) text(x, y float64, anchor, text string) {
	c.printf(`<text x="%.1f" y="%.1f" text-anchor="%s">%s</text>`, x, y, anchor, html.EscapeString(text))
}

// x maps the zero time to the right edge.
func (c *canvas) x(t time.Time) float64 {
	if t.IsZero() {
		return right
	}
	return left + (right-left)*min(1, t.Sub(c.day.Start).Seconds()/c.seconds)
}

func (c *canvas) y(value float64) float64 { return c.top + panelHeight*(1-value/c.scale) }

// panel starts a panel, and draws its axes and the day's events.
func (c *canvas) panel(top float64, title string, largest float64) {
	step := tick(largest)
	c.top, c.scale = top, step*max(1, math.Ceil(largest/step))
	c.printf(`<text x="%d" y="%.0f" font-size="15" font-weight="bold">%s</text>`, left, top-28, html.EscapeString(title))
	for value := 0.0; value <= c.scale; value += step {
		c.printf(`<path d="M%d %.1fH%d" stroke="#ddd"/>`, left, c.y(value), right)
		c.text(left-8, c.y(value)+4, "end", fmt.Sprint(value))
	}
	for s := 0.0; s <= c.seconds; s += tick(c.seconds) {
		c.text(left+(right-left)*s/c.seconds, c.y(0)+18, "middle", fmt.Sprint(s, " s"))
	}
	for _, a := range c.day.Accounts {
		for _, i := range a.Incidents {
			c.printf(`<rect x="%.1f" y="%.0f" width="%.1f" height="%d" fill-opacity="0.06"/>`, c.x(i.From), top, c.x(i.To)-c.x(i.From), panelHeight)
			c.printf(`<text transform="translate(%.1f %.0f) rotate(90)" fill="#555">%s</text>`, c.x(i.From)+4, top+4, html.EscapeString(a.Name+": "+i.Name))
		}
	}
	for _, at := range c.day.Kills {
		c.mark(at, "worker killed")
	}
	c.mark(c.day.Close, "close")
}

func (c *canvas) mark(at time.Time, name string) {
	c.printf(`<path d="M%.1f %.0fv%d" stroke="#666" stroke-dasharray="2 3"/>`, c.x(at), c.top, panelHeight)
	c.text(c.x(at), c.top-6, "middle", name)
}

// legend draws the nth entry of the panel's legend and returns its colour.
func (c *canvas) legend(n int, name string) string {
	colour, y := colours[n%len(colours)], c.top+10+20*float64(n)
	c.printf(`<circle cx="%d" cy="%.0f" r="5" fill="%s"/>`, right+20, y, colour)
	c.text(right+30, y+4, "start", name)
	return colour
}

// tick returns a round step that divides an axis into at most eight parts.
func tick(length float64) float64 {
	for power := 1.0; ; power *= 10 {
		for _, step := range []float64{power, 2 * power, 5 * power} {
			if length <= 8*step {
				return step
			}
		}
	}
}
