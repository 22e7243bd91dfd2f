package conformance

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

var withHub = []string{"012345670, COMMON, class: blind, options: {", "012345670, COMMON, class: blind, options: {ground_economy_hub: 5531, "}

type edit = func(*carrier.Shipment)

// orderCase is an order and the request or the refusal that it leads to.
type orderCase struct {
	// account is a kind. EasyPost's carrier may follow after a space.
	account, service string
	edits            []edit

	// sent is what the purchase must contain, or the pointers of the refusal. quoted is the same for the quote, if it differs.
	sent, quoted string
}

func ordering(account, service, sent string, edits ...edit) orderCase {
	return orderCase{account: account, service: service, sent: sent, edits: edits}
}

func (o orderCase) quoting(text string) orderCase { o.quoted = text; return o }

func (o orderCase) refused() bool { return strings.HasPrefix(o.sent, "/") }

func (o orderCase) kind() string { return strings.Fields(o.account)[0] }

func (o orderCase) start(t *testing.T) *accounts.Set {
	t.Helper()
	_, company, _ := strings.Cut(o.account, " ")
	return accounts.Start(t, withHub[0], withHub[1], "carrier: USPS", "carrier: "+cmp.Or(company, "USPS"),
		"account: A12345", `extra_services: ["75"], account: A12345`)
}

func (o orderCase) normalized(set *accounts.Set) (carrier.Shipment, string) {
	s := plain(o.kind())
	s.Service = o.service
	for _, change := range o.edits {
		change(&s)
	}
	s, _, problems := set.Normalize(o.kind(), s, "#1001", time.Now())
	return s, pointers(problems)
}

// runCases quotes and buys each order, and passes its label to check.
func runCases(t *testing.T, cases []orderCase, check func(*testing.T, carrier.Rater, carrier.Shipment, carrier.Label)) {
	t.Helper()
	for i, o := range cases {
		t.Run(fmt.Sprint(i, " ", o.account, " ", o.service), func(t *testing.T) {
			t.Parallel()
			set := o.start(t)
			s, problems := o.normalized(set)
			c := set.Adapter(o.kind())
			if o.refused() {
				require.Equal(t, o.sent, problems)
				require.False(t, isQuotedUnnamed(t, c, s))
				return
			}
			require.Empty(t, problems)
			rates, err := c.Rates(t.Context(), s)
			require.NoError(t, err)
			require.Len(t, rates, 1)
			require.Contains(t, set.Sent(), cmp.Or(o.quoted, o.sent))
			label := bought(t, set.Buy(t.Context(), o.kind(), s))
			require.Contains(t, set.Sent(), o.sent)
			require.Equal(t, rates[0].Cost, label.Cost)
			if c.Capabilities().Lookup != nil {
				found, err := c.Find(t.Context(), carrier.Query{Reference: label.Reference, CarrierKey: label.Reference, Shipment: s})
				require.NoError(t, err)
				require.Len(t, found, 1)
				require.Empty(t, carrier.Mismatch(found[0], s))
			}
			check(t, c, s, label)
		})
	}
}

// isQuotedUnnamed reports whether a quote for all services has the shipment's service.
func isQuotedUnnamed(t *testing.T, c carrier.Rater, s carrier.Shipment) bool {
	t.Helper()
	unnamed := s
	unnamed.Service = ""
	rates, _ := c.Rates(t.Context(), unnamed)
	return slices.ContainsFunc(rates, func(r carrier.Rate) bool { return r.Service == s.Service })
}

func weighs(ng int64) edit {
	return func(s *carrier.Shipment) { s.WeightG, s.Exact.Weight = (ng+carrier.Gram-1)/carrier.Gram, ng }
}

func goesTo(state, zip string) edit {
	return func(s *carrier.Shipment) { s.ShipTo.State, s.ShipTo.PostalCode = state, zip }
}

func packedIn(code string) edit       { return func(s *carrier.Shipment) { s.Packaging = code } }
func fromAlaska(s *carrier.Shipment)  { s.ShipFrom.State, s.ShipFrom.PostalCode = "AK", "99501" }
func asReturn(s *carrier.Shipment)    { s.Return = true }
func adultSigns(s *carrier.Shipment)  { s.Signature = carrier.SignatureAdult }
func withCustoms(s *carrier.Shipment) { s.Customs = declaration() }
func exported(s *carrier.Shipment)    { toFrance(s, "") }
func twoBoxes(s *carrier.Shipment) {
	s.Dimensions = nil
	*s = s.WithPieces([]carrier.Piece{{WeightG: 3000}, {WeightG: 4000}})
}
