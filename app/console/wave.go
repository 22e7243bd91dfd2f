package console

import (
	"cmp"
	"fmt"
	"slices"

	"waybill/carrier"
	"waybill/order/records"
	"waybill/order/wave"
	"waybill/storage/audit"
)

// waveRest is what becomes of some unprinted pieces of a wave.
type waveRest struct {
	// Now are in the next download, and Fetched are offered separately. Stopped counts the labels that must stay back.
	Now, Fetched wave.Pieces
	Stopped      int
}

func restOf(w wave.Wave, unprinted wave.Pieces) (rest waveRest) {
	rest.Now, rest.Fetched = unprinted.Divide(w.Fetched)
	rest.Stopped = len(slices.DeleteFunc(slices.Clone(unprinted), func(p wave.Piece) bool { return p.MayLeave || p.Scanned }).Intents())
	return rest
}

// afterJam chooses the pieces that follow the last good one, which the fields after and piece name.
func (r *request) afterJam(all wave.Pieces) wave.Pieces {
	return all.After(r.integer("after"), max(r.integer("piece"), 1))
}

func (c *Console) showWave(r *request) error {
	w, err := c.Waves.Get(r.Context(), r.pathNumber("no"))
	if err != nil {
		return err
	}
	parcels, parcelsErr := c.Records.Load(r.Context(), w.Intents, false)
	pieces, err := c.Waves.Pieces(r.Context(), w.Intents)
	if err := cmp.Or(parcelsErr, err); err != nil {
		return err
	}
	jammed := r.afterJam(pieces)
	return c.render(r, "wave", fmt.Sprintf("Wave %d", w.No), data{
		"W": w, "Parcels": parcels, "Query": r.filterQuery(), "Printed": len(pieces.Unprinted()) < len(pieces), "Rest": restOf(w, pieces.Unprinted()),
		"WithForms": slices.DeleteFunc(slices.Clone(parcels), func(p records.Parcel) bool { return !p.HasForms }),
		"After":     r.integer("after"), "Piece": r.integer("piece"), "Jammed": len(jammed) > 0, "AfterJam": restOf(w, jammed),
	})
}

// printWave prints what is left of a range of the wave's labels, or of the orders that the request lists. A reprint first discards
// the earlier printouts of that range, or those after a paper jam.
func (c *Console) printWave(r *request) error {
	w, waveErr := c.Waves.Get(r.Context(), r.pathNumber("no"))
	ids, err := r.selectedIDs()
	if err := cmp.Or(waveErr, err); err != nil {
		return err
	}
	slices.Reverse(ids)
	job := r.printJob(ids)
	job.Format, job.Wave, job.Fetched = w.Format, true, job.Fetched || w.Fetched
	job.Warned = true // The wave's page shows the cautions.
	switch first, last := r.integer("first"), r.integer("last"); {
	case len(ids) > 0:
	case r.field("resume") != "":
		job.Reprint = true
		jammed, err := c.Waves.Discard(r.Context(), w, job.Actor, r.afterJam)
		if err != nil {
			return err
		}
		if job.Intents = jammed.Intents(); len(jammed) > 0 && len(restOf(w, jammed).Now) == 0 {
			notice := "Marked " + count(len(job.Intents), "label") + " as not printed."
			if err := c.Sessions.SetNotice(r.Context(), r.token, notice); err != nil {
				return err
			}
			return r.redirect(fmt.Sprintf("%s/waves/%d?%s", root, w.No, r.filterQuery().Encode()))
		}
	case first < 1 || first > last || last > len(w.Intents):
		return invalid("Enter a range of labels from 1 to %d.", len(w.Intents))
	case job.Reprint:
		job.Intents, job.Fetched = w.Intents[first-1:last], true // The advice to destroy the first copy covers fetched labels too.
		if _, err := c.Waves.Discard(r.Context(), w, job.Actor, func(all wave.Pieces) wave.Pieces { return all.Between(first, last) }); err != nil {
			return err
		}
	default:
		job.Intents = w.Intents[first-1 : last]
	}
	if job.OnlyForms = r.field("only_forms") != ""; job.OnlyForms {
		job.Format = carrier.PDF
		return c.print(r, job, fmt.Sprintf("wave-%d-forms", w.No))
	}
	return c.print(r, job, fmt.Sprintf("wave-%d", w.No))
}

func (c *Console) skipRestOfWave(r *request) (string, error) {
	why, whyErr := r.reason()
	w, err := c.Waves.Get(r.Context(), r.pathNumber("no"))
	if err := cmp.Or(whyErr, err); err != nil {
		return "", err
	}
	n, err := c.Waves.SkipRest(audit.WithReason(r.Context(), why), w, r.field("fetched") != "", r.user.Actor)
	return "Marked " + count(n, "label") + " as printed.", err
}
