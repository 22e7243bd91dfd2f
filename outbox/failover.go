package outbox

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"math"
	"slices"
	"sync"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/txn"
)

// Fallbacks are the choices that an order tries after its first. The outbox moves to the next choice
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

// choices is the content of label_intents.choices.
type choices struct {
	List     []storedChoice `json:"list"`
	Current  int            `json:"current"`
	Unranked bool           `json:"unranked"`
}

// storedChoice keeps the shipment encoded, so that fields from a newer release survive a rewrite.
type storedChoice struct {
	Carrier string `json:"carrier"`
	Request string `json:"request"`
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
		all.List = append(all.List, storedChoice{c.Carrier, string(request)})
	}
	encoded, err := json.Marshal(all)
	return string(encoded), err
}

// current is 0 for an order without fallbacks.
func (c *choices) current() int {
	if c == nil {
		return 0
	}
	return c.Current
}

// rank quotes the remaining choices in parallel and sorts them by price. Choices without a quote, or
// in another currency than the first quote, keep their order at the end.
func (a *attempt) rank(ctx context.Context) *choices {
	ctx, cancel := context.WithTimeout(ctx, a.timeLeft())
	defer cancel()
	ranked := choices{List: slices.Clone(a.order.choices.List), Current: a.order.choices.Current}
	rest := ranked.List[ranked.Current:]
	quotes := make([]carrier.Money, len(rest))
	var quoting sync.WaitGroup
	for i, c := range rest {
		var ship carrier.Shipment
		if account, known := a.accounts[c.Carrier]; known && json.Unmarshal([]byte(c.Request), &ship) == nil {
			if account.down() {
				continue
			}
			account.Gate = nil // The attempt has passed one gate already; the shared limit still applies.
			quoting.Go(func() {
				rates, _ := a.outbox.Rates(ctx, account, ship) // A failed quote only ranks the choice last.
				quotes[i], _ = priceOf(rates, ship.Service)
			})
		}
	}
	quoting.Wait()
	currency := cmp.Or(quotes...).Currency
	prices := make(map[storedChoice]int64, len(rest))
	for i, c := range rest {
		prices[c] = math.MaxInt64
		if quotes[i].Currency == currency {
			prices[c] = quotes[i].Cents
		}
	}
	slices.SortStableFunc(rest, func(x, y storedChoice) int { return cmp.Compare(prices[x], prices[y]) })
	return &ranked
}

// queueChoice commits the intent's new choice, if any, with a new carrier key and a new call budget.
func queueChoice(batch *pgx.Batch, it *completeItem) {
	next := it.ranked
	if it.conclusion.FailOver {
		next = new(*it.order.choices)
		next.Current++
	}
	if next == nil {
		return
	}
	choice := next.List[next.Current]
	batch.Queue(`
		UPDATE label_intents
		SET choices = $2, carrier = $3, request = $4, remote_id = NULL, not_before = NULL,
			key_generation = key_generation + 1, deferrals = calls - unbegun
		WHERE intent_id = $1 AND open_calls = 0`, it.lease.intentID, next, choice.Carrier, choice.Request,
	).Exec(txn.Exactly("changing the carrier", 1))
}
