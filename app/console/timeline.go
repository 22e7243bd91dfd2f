package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/outbox/query"
)

// step is an entry of an order's timeline, in words.
type step struct {
	query.TimelineEntry
	Title, Tone string
	// Details are sentences about the cause and the effect.
	Details []string
	// Times is the number of identical entries in a row that the step stands for, and LastAt the time of the last.
	Times  int
	LastAt time.Time
}

// fullTimeline is the length from which the outbox may have omitted the oldest entries.
const fullTimeline = 199

// movesChoice lists the outcomes after which the order uses the entry's carrier.
var movesChoice = []string{"failed_over", "returned", "ranked", "looking_up"}

// isSearch tells, for the reasons that reveal it, whether the queries that follow are searches or lookups. Both are
// stored as the kind "find".
var isSearch = map[string]bool{
	"search_first": true, "search_found_none": true, "search_found_label": true, "search_postponed": true, "cancelling_lost_label": true,
	"look_up_first": false, "look_up_later": false, "lookup_found_none": false, "look_at_another_choice": false,
}

// Steps tells what happened to the order, oldest first. Each request names the carrier that the order was using.
func (p *parcel) Steps() []step {
	var steps []step
	carriers := p.carriersOfEntries()
	var searching bool
	for i, e := range p.Timeline {
		if search, known := isSearch[e.Reason]; known || slices.Contains(movesChoice, e.Outcome) {
			searching = search
		}
		event := e.Kind + "." + e.Outcome
		if e.Kind == "find" && searching {
			event = "search." + e.Outcome
		}
		s := step{TimelineEntry: e, Tone: tones[e.Outcome], Title: cmp.Or(eventTitles[event], words(event))}
		if e.Reason != "" {
			s.Details = []string{p.Explain(e.Reason)}
		}
		switch {
		case e.Kind == "buy" && e.Outcome == "bought" && e.Reason == "" && slices.ContainsFunc(p.Timeline, p.discardsLabel):
			continue // The response's own entry tells of this sale.
		case e.Kind == "buy":
			p.explainResponse(&s)
		case e.Outcome == "failed_over", e.Outcome == "returned":
			steps = explainMove(&s, steps, carriers[i])
		case e.Outcome == "cancel_requested", e.Outcome == "void_requested":
			p.addDecision(&s)
		}
		from, to := cmp.Or(carriers[i], "the carrier"), cmp.Or(e.Carrier, carriers[i+1], "another carrier")
		if from == to && slices.Contains(movesChoice, e.Outcome) && e.Service != "" {
			to += ", " + p.services.ServiceName(e.Carrier, e.Service)
		}
		// Names keep their case.
		if s.Title = strings.NewReplacer("{carrier}", from, "{choice}", to).Replace(s.Title); carriers[i] == "" {
			s.Title = capitalize(s.Title)
		}
		steps = append(steps, s)
	}
	steps = append(steps, p.labelSteps()...)
	slices.SortStableFunc(steps, func(a, b step) int { return a.At.Compare(b.At) })
	return fold(steps)
}

// fold merges each run of identical steps into its first. If a step recurs later, it is not explained again.
func fold(steps []step) (folded []step) {
	explained := map[string]bool{}
	for _, s := range steps {
		if last := len(folded) - 1; last >= 0 && folded[last].repeatedBy(s) {
			folded[last].Times++
			folded[last].LastAt = s.At
			continue
		}
		explanation := s.Title + "\n" + strings.Join(s.Details, "\n")
		if explained[explanation] {
			s.Details = nil
		}
		explained[explanation], s.Times = true, 1
		folded = append(folded, s)
	}
	return folded
}

// repeatedBy reports whether next differs from the step only in its time.
func (s step) repeatedBy(next step) bool {
	next.At = s.At
	return s.Title == next.Title && s.TimelineEntry == next.TimelineEntry
}

// carriersOfEntries returns the carrier in use before each entry, followed by the current one. A name is empty
// if it is unknown, as after an erasure or for a move that an earlier release recorded.
func (p *parcel) carriersOfEntries() []string {
	carriers := make([]string, len(p.Timeline)+1)
	var current string
	if len(p.Choices) > 0 && len(p.Timeline) < fullTimeline {
		current = p.Choices[0].Carrier
	}
	lastMove := -1
	for i, e := range p.Timeline {
		if carriers[i] = current; slices.Contains(movesChoice, e.Outcome) {
			current, lastMove = e.Carrier, i
		}
	}
	for i := lastMove + 1; i < len(carriers); i++ {
		carriers[i] = p.Carrier
	}
	return carriers
}

// Explain returns the sentence for a reason code. One code covers all ways to withdraw an order.
func (p *parcel) Explain(reason string) string {
	if reason == "withdrawn" {
		if p.CancelRequested {
			return withdrawals["cancelled"]
		}
		return cmp.Or(withdrawals[string(p.End)], reasons[reason])
	}
	return cmp.Or(reasons[reason], words(reason))
}

// discardsLabel reports whether the entry is the response that made Waybill reject the order and void its label.
func (p *parcel) discardsLabel(e query.TimelineEntry) bool {
	return e.Kind == "buy" && e.Outcome == "unknown" && e.CarrierCode == string(p.End) && e.CarrierLabelID != ""
}

// explainResponse describes a response that is stored as unknown or rejected, but whose cause is known.
func (p *parcel) explainResponse(s *step) {
	title, known := responses[s.Outcome+"."+s.CarrierCode]
	if !known {
		return
	}
	s.Title = title
	if s.Reason == "bought_otherwise_than_ordered" || s.Reason == "refused_for_good" || s.Reason == "outcome_unknown" && s.TrackingNo != "" {
		s.Details = nil
	}
	if limit := p.Shipment.MaxCostCents; s.CarrierCode == carrier.CodeOverPrice && limit != nil && s.Currency != "" {
		s.Details = append(s.Details, "The order allows at most "+money(*limit, s.Currency)+".")
	}
	if p.discardsLabel(s.TimelineEntry) {
		s.Tone, s.Details = "bad", append(s.Details, "Waybill rejected the order and discarded the label.")
	}
}

// explainMove takes the cause of a move from the entry that skipped the previous carrier, and returns the
// steps without that entry.
func explainMove(s *step, before []step, from string) []step {
	var skipped []int
	for i := len(before) - 1; i >= 0 && before[i].Outcome == "skipped"; i-- {
		if before[i].Carrier == from {
			skipped = append(skipped, i)
		}
	}
	if len(skipped) != 1 { // Several services of one account keep their own entries.
		return before
	}
	s.Details = []string{"Cause at " + from + ": " + strings.Join(before[skipped[0]].Details, " ")}
	return slices.Delete(before, skipped[0], skipped[0]+1)
}

// addDecision adds the actor and the reason from the audit log.
func (p *parcel) addDecision(s *step) {
	if s.Outcome == "cancel_requested" && s.Reason != "scanned" {
		s.Details = nil
	}
	for _, change := range p.Changes {
		if change.At.Equal(s.At) {
			s.Actor, s.Words = cmp.Or(s.Actor, change.Actor), cmp.Or(s.Words, change.Reason)
		}
	}
}

// labelSteps returns the label's changes, such as holds and its first print, unless the timeline has an entry for them.
func (p *parcel) labelSteps() (steps []step) {
	for _, change := range p.Changes {
		told := slices.ContainsFunc(p.Timeline, func(e query.TimelineEntry) bool {
			return (e.Outcome == "void_requested" || e.Outcome == "void_withdrawn") && e.At.Equal(change.At)
		})
		if title := changeTitles[change.Kind]; title != "" && !told {
			steps = append(steps, step{TimelineEntry: query.TimelineEntry{At: change.At, Actor: change.Actor, Words: change.Reason}, Title: title})
		}
	}
	return steps
}
