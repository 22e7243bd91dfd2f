package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"waybill/carrier"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/order/wave"
	"waybill/storage/audit"
)

// localMinute is the layout of a datetime-local input.
const localMinute = "2006-01-02T15:04"

func (r *request) waveFilter() wave.Filter {
	return wave.Filter{Account: r.field("carrier"), Shop: r.field("shop")}
}

func (c *Console) showQueue(r *request) error {
	f := r.waveFilter()
	groups, total, queueErr := c.Waves.Queue(r.Context(), f)
	waves, err := c.Waves.Recent(r.Context())
	unreliable, unreliableErr := c.Waves.Unreliable(r.Context())
	if err := cmp.Or(queueErr, unreliableErr, err); err != nil {
		return err
	}
	return c.render(r, "waves", "Print the next labels", data{
		"Groups": groups, "Capped": total == wave.MaxCounted, "Waves": waves, "Max": printing.MaxLabels, "Days": records.RecentDays,
		"Accounts": c.accountOptions(f.Account), "Query": r.filterQuery(), "Unreliable": unreliable,
	})
}

// takeWave takes its key from the form, so every submission leads to the same wave.
func (c *Console) takeWave(r *request) error {
	dpi, err := strconv.ParseInt(r.field("dpi"), 10, 16)
	if err != nil || r.field("nonce") == "" {
		return errMalformed
	}
	kind := wave.Kind{Format: carrier.Format(r.field("format")), DPI: int(dpi)}
	no, err := c.Waves.Take(r.Context(), r.waveFilter(), kind, derive(r.submission(), r.token), r.user.Actor)
	if err != nil {
		return err
	}
	return r.redirect(fmt.Sprintf("%s/waves/%d?%s", root, no, r.filterQuery().Encode()))
}

func (c *Console) showWave(r *request) error {
	w, err := c.Waves.Get(r.Context(), r.pathNumber("no"))
	if err != nil {
		return err
	}
	parcels, err := c.Records.Load(r.Context(), w.Intents, false)
	if err != nil {
		return err
	}
	withForms := slices.DeleteFunc(slices.Clone(parcels), func(p records.Parcel) bool { return !p.HasForms })
	slices.Reverse(withForms) // A form lists its items in the reverse order of printing, as the list of orders does.
	return c.render(r, "wave", fmt.Sprintf("Wave %d", w.No), data{
		"W": w, "Parcels": parcels, "Query": r.filterQuery(), "Reprint": w.Outstanding == 0 && slices.ContainsFunc(parcels, records.Parcel.Printed),
		"WithForms": withForms, "First": min(max(r.integer("first"), 1), len(parcels)),
	})
}

// printWave prints a range of the wave's labels, or the labels or forms of the orders that the request lists.
func (c *Console) printWave(r *request) error {
	w, waveErr := c.Waves.Get(r.Context(), r.pathNumber("no"))
	ids, err := r.selectedIDs()
	if err := cmp.Or(waveErr, err); err != nil {
		return err
	}
	slices.Reverse(ids)
	if len(ids) == 0 {
		first, last := r.integer("first"), r.integer("last")
		if first < 1 || first > last || last > len(w.Intents) {
			return invalid("Enter a range of labels from 1 to %d.", len(w.Intents))
		}
		ids = w.Intents[first-1 : last]
	}
	job := r.printJob(ids)
	job.Format, job.Wave, job.Warned = w.Format, true, true // The wave's page shows the cautions.
	if job.OnlyForms = r.field("only_forms") != ""; job.OnlyForms {
		job.Format = carrier.PDF
		return c.print(r, job, fmt.Sprintf("wave-%d-forms", w.No))
	}
	return c.print(r, job, fmt.Sprintf("wave-%d", w.No))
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
	n, err := c.Waves.Skip(audit.WithReason(r.Context(), why), r.waveFilter(), before, r.user.Actor)
	switch n {
	case 0:
		return "No label was marked, because none of them was bought before that time. Choose a later time.", err
	case wave.MaxSkipped:
		return "Marked the oldest " + count(n, "label") + " as printed. Repeat this for the rest.", err
	}
	return "Marked " + count(n, "label") + " as printed.", err
}

func (c *Console) skipRestOfWave(r *request) (string, error) {
	why, err := r.reason()
	if err != nil {
		return "", err
	}
	n, err := c.Waves.SkipRest(audit.WithReason(r.Context(), why), r.pathNumber("no"), r.user.Actor)
	return "Marked " + count(n, "label") + " as printed.", err
}
