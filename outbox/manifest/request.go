package manifest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

// MaxLabelIDs is the number of labels that a request may name.
const MaxLabelIDs = 10_000

// Request asks for a manifest, either of an account's labels with a ship date or of the named labels.
type Request struct {
	// Key is the idempotency key. It never expires.
	Key string

	// ShipDate is YYYY-MM-DD.
	Carrier, ShipDate string
	LabelIDs          []uuid.UUID

	// IncludeStopped lists stopped labels that the close of a whole account may take. It is not part of the request's identity.
	IncludeStopped []uuid.UUID
}

// fingerprint ignores the order of the labels, and which of its names the account is given.
func (s *Service) fingerprint(scope query.Scope, r Request) []byte {
	ids := slices.SortedFunc(slices.Values(r.LabelIDs), func(a, b uuid.UUID) int { return bytes.Compare(a[:], b[:]) })
	sum := sha256.Sum256(fmt.Appendf(nil, "%t %q %q %s", scope.All, s.carriers.ID(r.Carrier), r.ShipDate, slices.Compact(ids)))
	return sum[:]
}

// manifesters returns the accounts that take manifests, by id.
func (s *Service) manifesters() map[string]carrier.Manifester {
	accounts := map[string]carrier.Manifester{}
	for _, name := range s.carriers.Names() {
		c, _ := s.carriers.Carrier(name)
		if m, ok := connector.Manifester(c); ok {
			accounts[s.carriers.ID(name)] = m
		}
	}
	return accounts
}

func (s *Service) validate(r Request) error {
	var found strictjson.Errors
	switch {
	case r.Key == "":
		return problem.Refuse(problem.IdempotencyKeyMissing, "A manifest needs an idempotency key.")
	case len(r.LabelIDs) == 0:
		s.checkCarrier(&found, r.Carrier)
		checkDate(&found, r.ShipDate)
	case len(r.LabelIDs) > MaxLabelIDs:
		found.Add("/label_ids", fmt.Sprintf("must have at most %d ids", MaxLabelIDs))
	case r.Carrier != "" || r.ShipDate != "":
		found.Add("/label_ids", "must not be combined with carrier or ship_date")
	}
	return found.Err()
}

func (s *Service) checkCarrier(found *strictjson.Errors, name string) {
	accounts := s.manifesters()
	if accounts[s.carriers.ID(name)] != nil {
		return
	}
	names := slices.DeleteFunc(s.carriers.Names(), func(name string) bool { return accounts[s.carriers.ID(name)] == nil })
	if len(names) == 0 {
		names = []string{"none is configured"}
	}
	found.Add("/carrier", "must be an account that takes manifests: "+strings.Join(names, ", "))
}

func checkDate(found *strictjson.Errors, date string) {
	if day, err := time.Parse(time.DateOnly, date); err != nil || day.Year() < 2000 {
		found.Add("/ship_date", "must be a date such as 2027-03-01")
	}
}

// selectLabels reads the labels that a valid request concerns.
func (s *Service) selectLabels(ctx context.Context, scope query.Scope, r Request) (sel selection, err error) {
	reader := newLabelReader(s.txn.DB, s.manifesters())
	sel.scope = scope
	if len(r.LabelIDs) == 0 {
		id := s.carriers.ID(r.Carrier)
		if reader.accounts[id].ManifestRules().WholeAccount {
			sel.labels, err = reader.wholeDay(ctx, id, r.ShipDate)
		} else {
			sel.labels, err = reader.ofDay(ctx, scope, id, r.ShipDate, MaxLabels)
		}
		return sel, err
	}
	sel.named = map[uuid.UUID]bool{}
	ids := slices.DeleteFunc(slices.Clone(r.LabelIDs), func(id uuid.UUID) bool {
		repeated := sel.named[id]
		sel.named[id] = true
		return repeated
	})
	if sel.labels, err = reader.byID(ctx, scope, ids); err != nil {
		return sel, err
	}
	for _, members := range byGroup(sel.labels) {
		g, date := members[0].group, members[0].shipDate
		if !g.rules.WholeAccount {
			continue
		}
		day, err := reader.wholeDay(ctx, g.carrier, date)
		if err != nil {
			return sel, err
		}
		sel.labels = append(sel.labels, slices.DeleteFunc(day, func(l *label) bool { return l.group != g || sel.asked(l) })...)
	}
	return sel, nil
}
