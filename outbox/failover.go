package outbox

import (
	"encoding/json/v2"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/platform/columns"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/txn"
)

// Fallbacks are the choices that an order may use instead of its first. The outbox changes the choice
// only when the current one is proved not to have sold a label.
type Fallbacks struct {
	Choices []Choice

	// Cheapest sorts all choices, including the first, by quoted price before the first purchase.
	Cheapest bool
}

// Choice is a carrier account and the shipment, validated and normalised for it.
type Choice struct {
	Carrier  string           `json:"carrier"`
	Shipment carrier.Shipment `json:"shipment"`
}

// choices is the content of label_intents.choices. The list never changes its order after the first
// call, because late labels are matched by index.
type choices struct {
	List     []storedChoice `json:"list"`
	Current  int            `json:"current"`
	Unranked bool           `json:"unranked"`

	// Ranked is true if List has been sorted by price.
	Ranked bool `json:"ranked,omitzero"`
}

// storedChoice keeps the shipment encoded, so that fields from a newer release survive a rewrite.
type storedChoice struct {
	Carrier string `json:"carrier"`
	Request string `json:"request"`

	// Cents and Currency are the choice's quote, and Unquoted says why it has none.
	Cents    int64  `json:"cents,omitzero"`
	Currency string `json:"currency,omitzero"`
	Unquoted Reason `json:"unquoted,omitzero"`

	// These count the quotes that the carrier has throttled and failed. The next is due at RequoteAt.
	Throttles int       `json:"throttles,omitzero"`
	Failures  int       `json:"failures,omitzero"`
	RequoteAt time.Time `json:"requote_at,omitzero"`

	// Spent is the part of the choice's call budget that was used when the order last left it.
	Spent   int    `json:"spent,omitzero"`
	Strikes int    `json:"strikes,omitzero"`
	Dropped Reason `json:"dropped,omitzero"`
}

// encodeChoices returns "" for an order without fallbacks.
func encodeChoices(s Submission) (string, error) {
	if s.Fallbacks == nil || len(s.Fallbacks.Choices) == 0 {
		return "", nil
	}
	all := choices{Unranked: s.Fallbacks.Cheapest}
	for _, c := range append([]Choice{{s.Carrier, s.Shipment}}, s.Fallbacks.Choices...) {
		request, err := json.Marshal(c.Shipment, json.Deterministic(true))
		if err != nil {
			return "", err
		}
		all.List = append(all.List, storedChoice{Carrier: c.Carrier, Request: string(request)})
	}
	encoded, err := json.Marshal(all)
	return string(encoded), err
}

// serviceOf returns the service of an encoded shipment, or "" if it cannot be read.
func serviceOf(request []byte) string {
	var ship struct {
		Service string `json:"service"`
	}
	_ = json.Unmarshal(request, &ship)
	return ship.Service
}

func (c *storedChoice) choice() machine.Choice {
	return machine.Choice{
		Carrier: c.Carrier, Service: serviceOf([]byte(c.Request)), Price: carrier.Money{Cents: c.Cents, Currency: c.Currency},
		Strikes: c.Strikes, Dropped: c.Dropped,
	}
}

// current is 0 for an order without fallbacks.
func (c *choices) current() int {
	if c == nil {
		return 0
	}
	return c.Current
}

// route returns the indexes of the eligible choices, in order of preference.
func (c *choices) route() []int {
	return machine.Route(columns.Values(c.List, func(s *storedChoice) machine.Choice { return machine.Choice{Strikes: s.Strikes, Dropped: s.Dropped} }))
}

// hasFallback reports whether a choice other than the current one is eligible.
func (c *choices) hasFallback() bool {
	return slices.ContainsFunc(c.route(), func(i int) bool { return i != c.Current })
}

// atFirst reports whether the order would stay with its current choice whatever the others' accounts do.
func (c *choices) atFirst(p machine.Progress) bool {
	return c == nil || !c.Unranked && len(c.unpriced(p)) == 0 && slices.Index(c.route(), c.Current) == 0
}

// dropped reports whether the current choice is no longer eligible.
func (c *choices) dropped() bool { return c != nil && c.List[c.Current].Dropped != "" }

func (c *choices) clone() *choices {
	clone := *c
	clone.List = slices.Clone(c.List)
	return &clone
}

// moved returns the choices after a move that leaves the given number of calls spent.
func (c *choices) moved(to, spent int) *choices {
	next := c.clone()
	next.List[c.Current].Spent, next.Current = spent, to
	return next
}

// queueChoice commits the changes to an intent's choices. A new current choice gets a new carrier key,
// and its own call budget.
func queueChoice(batch *pgx.Batch, it *completeItem) {
	c, next := &it.conclusion, it.choices
	if c.Strike || c.Drop != "" {
		next = it.order.choices.clone()
		current := &next.List[next.Current]
		if current.Dropped = c.Drop; c.Strike {
			current.Strikes++
		}
	}
	switch {
	case it.relocation != nil:
		it.relocation.queue(batch, it)
	case next == nil:
	case c.Move || c.Reason == machine.ChoicesRanked:
		choice := next.List[next.Current]
		batch.Queue(`
			UPDATE label_intents
			SET choices = $2, carrier = $3, request = $4, remote_id = NULL, not_before = NULL,
				key_generation = key_generation + 1, deferrals = greatest(0, calls - unbegun - $5)
			WHERE intent_id = $1 AND open_calls = 0`, it.lease.intentID, next, choice.Carrier, choice.Request, choice.Spent,
		).Exec(txn.Exactly("changing the carrier", 1))
	default:
		batch.Queue(`UPDATE label_intents SET choices = $2 WHERE intent_id = $1`, it.lease.intentID, next)
	}
}
