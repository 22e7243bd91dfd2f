package settlement

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
	"uuid"

	"waybill/outbox/settle"
)

var errTooMany = invalid("more than %d orders are selected: settle them in several runs", MaxOrders)

// Item names an order as the operator saw it. Its text is "intent id:attempts" or "intent id:attempts:digest".
type Item struct {
	IntentID uuid.UUID
	Attempts int

	// Digest identifies the settlement and the warnings that a preview showed. An item without one approves only
	// a settlement that has no warnings.
	Digest string
}

// ParseItems reads the texts of items. It keeps only the first item of each order.
func ParseItems(texts []string) (items []Item, err error) {
	seen := map[uuid.UUID]bool{}
	for _, text := range texts {
		id, rest, _ := strings.Cut(text, ":")
		attempts, digest, _ := strings.Cut(rest, ":")
		intentID, idErr := uuid.Parse(id)
		n, err := strconv.Atoi(attempts)
		if idErr != nil || err != nil || n < 0 {
			return nil, invalid("%.40q is not an order from a preview: make the preview again", text)
		}
		if !seen[intentID] {
			seen[intentID], items = true, append(items, Item{intentID, n, digest})
		}
		if len(items) > MaxOrders {
			return nil, errTooMany
		}
	}
	return items, nil
}

// String returns the item's text.
func (i Item) String() string { return fmt.Sprintf("%s:%d:%s", i.IntentID, i.Attempts, i.Digest) }

// Item returns the item that approves an entry's settlement.
func (e Entry) Item() Item {
	return Item{e.IntentID, e.Settlement.Attempts, digest(*e.Settlement, e.Warnings)}
}

// approves reports whether the operator saw the entry's settlement as it is now.
func (i Item) approves(e Entry) bool {
	now := e.Item()
	if i.Digest == "" && len(e.Warnings) == 0 {
		now.Digest = ""
	}
	return i == now
}

// digest identifies what a settlement would record and whether it has warnings. It omits their wording, because
// the prices that they quote change as the account buys labels.
func digest(s settle.Settlement, warnings []string) string {
	parts := []string{string(s.Verdict), s.Carrier, s.Account, strconv.Itoa(len(warnings))}
	if l := s.Label; l != nil {
		parts = append(parts, l.ID, l.TrackingNo, l.Service, l.Cost.Decimal(), l.Cost.Currency, strconv.FormatBool(l.CostUnknown))
	}
	// A browser changes the line breaks between the pieces' numbers.
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", parts, strings.Fields(s.OtherPieces)))
	return fmt.Sprintf("%x", sum[:6])
}
