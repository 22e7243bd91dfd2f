package console

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"waybill/carrier"
	"waybill/order/printing"
	"waybill/order/wave"
	"waybill/storage/audit"
)

// localMinute is the layout of a datetime-local input.
const localMinute = "2006-01-02T15:04"

func (c *Console) waveFilter(r *request) (f wave.Filter, err error) {
	f.Account = r.field("carrier")
	f.Shop, err = c.Records.Shop(r.Context(), r.field("shop"))
	return f, err
}

// queue is the labels that an application has fetched, or those that none has.
type queue struct {
	Groups []wave.Group
	Capped bool
}

func (c *Console) countQueue(r *request, f wave.Filter, fetched bool) (queue, error) {
	groups, total, err := c.Waves.Queue(r.Context(), f, fetched)
	return queue{groups, total == wave.MaxCounted}, err
}

func (c *Console) showQueue(r *request) error {
	f, err := c.waveFilter(r)
	if err != nil {
		return err
	}
	fresh, freshErr := c.countQueue(r, f, false)
	fetched, fetchedErr := c.countQueue(r, f, true)
	waves, err := c.Waves.Recent(r.Context())
	unreliable, unreliableErr := c.Waves.Unreliable(r.Context())
	if err := cmp.Or(freshErr, fetchedErr, unreliableErr, err); err != nil {
		return err
	}
	return c.render(r, "waves", "Print the next labels", data{
		"Fresh": fresh, "Fetched": fetched, "Waves": waves, "Max": printing.MaxLabels,
		"Accounts": c.accountOptions(f.Account), "Query": r.filterQuery(), "Unreliable": unreliable,
	})
}

// takeWave takes its key from the form, so every submission leads to the same wave.
func (c *Console) takeWave(r *request) error {
	dpi, err := strconv.ParseInt(r.field("dpi"), 10, 16)
	if err != nil || r.field("nonce") == "" {
		return errMalformed
	}
	f, err := c.waveFilter(r)
	if err != nil {
		return err
	}
	kind := wave.Kind{Format: carrier.Format(r.field("format")), DPI: int(dpi), Fetched: r.field("fetched") != ""}
	no, err := c.Waves.Take(r.Context(), f, kind, derive(r.submission(), r.token), r.user.Actor)
	if err != nil {
		return err
	}
	return r.redirect(fmt.Sprintf("%s/waves/%d?%s", root, no, r.filterQuery().Encode()))
}

// integer returns 0 for a field that is not a whole number.
func (r *request) integer(name string) int {
	n, _ := strconv.Atoi(r.field(name))
	return n
}

func (c *Console) skipQueued(r *request) (string, error) {
	why, err := r.reason()
	if err != nil {
		return "", err
	}
	before, err := time.ParseInLocation(localMinute, r.field("before"), r.now.Location())
	if err != nil || before.After(r.now) {
		return "", invalid("Enter a date and time in the past.")
	}
	f, err := c.waveFilter(r)
	if err != nil {
		return "", err
	}
	n, err := c.Waves.Skip(audit.WithReason(r.Context(), why), f, before, r.user.Actor)
	switch n {
	case 0:
		return "No label was marked, because none of them was bought before that time. Choose a later time.", err
	case wave.MaxSkipped:
		return "Marked the oldest " + count(n, "label") + " as printed. Repeat this for the rest.", err
	}
	return "Marked " + count(n, "label") + " as printed.", err
}
