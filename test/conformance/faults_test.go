package conformance

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/simulator"
	"waybill/test/accounts"
)

func buyWith(t *testing.T, set *accounts.Set, kind string, fault simulator.Fault) carrier.Result {
	t.Helper()
	require.NoError(t, set.Sim.SetFaults(simulator.Faults{Rules: []simulator.Rule{{Fault: fault, Count: 1}}}))
	return set.Buy(t.Context(), kind, plain(kind))
}

func TestAccountFaultsNeverRejectTheOrder(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		for fault, want := range map[simulator.Fault]carrier.AccountFault{
			simulator.OutOfFunds: carrier.OutOfFunds, simulator.AccountRefused: carrier.BadCredentials, simulator.RateLimited: carrier.Throttled,
		} {
			r := buyWith(t, set, kind, fault)
			require.Equal(t, carrier.NotBought, r.Outcome, fault)
			require.Equal(t, want, r.AccountFault)
			require.False(t, r.AboutOrder)
			validation := fault == simulator.AccountRefused && slices.Contains([]string{"ups", "fedex", "shipengine"}, kind)
			require.Equal(t, validation, r.FaultMayBeOrder, fault)
		}
	})
}

func TestGenericRefusalsAreAboutTheOrder(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		r := buyWith(t, set, kind, simulator.RefuseGeneric)
		require.Equal(t, carrier.Rejected, r.Outcome)
		require.Contains(t, r.Message, "phone number")
	})
}

func TestSimulatedRefusalsNameTheirFields(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	require.Equal(t, "recipients[0].contact.phoneNumber: The phone number is invalid.", buyWith(t, set, "fedex", simulator.RefuseGeneric).Message)
	require.Equal(t, "[ERROR - [Path '/toAddress/phone'] The phone number is invalid.]", buyWith(t, set, "usps", simulator.RefuseGeneric).Message)
	require.Contains(t, buyWith(t, set, "easypost", simulator.Refuse).Message, "address: is not served")
}

func TestUpstreamOutageIsNoRefusal(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		r, want := buyWith(t, set, kind, simulator.UpstreamOutage), carrier.Unknown
		if kind == "easypost" {
			want = carrier.NotBought
			require.Equal(t, "rating_failed", r.Code)
		}
		require.Equal(t, want, r.Outcome)
		require.False(t, r.AboutOrder)
		require.Contains(t, r.Message, "not responding")
		require.Empty(t, set.Sim.Entries())
		bought(t, set.Buy(t.Context(), kind, plain(kind)))
	})
}

func TestUnreadableResponsesLeaveAnExcerpt(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		r := buyWith(t, set, kind, simulator.Malformed)
		require.NotNil(t, r.Unreadable)
		require.Contains(t, r.Unreadable.Excerpt, set.Sim.Entries()[0].TrackingNo)
		require.NotRegexp(t, `Müller|Fable|Springfield|\b62701\b|example\.org`, r.Unreadable.Excerpt)
		require.Nil(t, buyWith(t, set, kind, simulator.ErrorAfterCharge).Unreadable)
		require.Nil(t, buyWith(t, set, kind, simulator.ChargeLate).Unreadable)
	})
}

func TestRotatedSecretIsReadAgain(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		set.WriteSecret(t, "expired")
		set.Reload(t)
		require.Equal(t, carrier.BadCredentials, set.Buy(t.Context(), kind, plain(kind)).AccountFault)
		prober := set.Adapter(kind).(carrier.Prober)
		require.ErrorAs(t, prober.Probe(t.Context()), new(*carrier.AccountError))

		set.WriteSecret(t, accounts.Secret)
		_ = prober.Probe(t.Context()) // the refusal that triggers the read
		bought(t, set.Buy(t.Context(), kind, plain(kind)))
	})
}

func TestExpiredTokenIsNoAccountFault(t *testing.T) {
	t.Parallel()
	for kind, path := range map[string]string{"usps": "/v3/label", "ups": "/ship", "fedex": "/shipments"} {
		set := accounts.Start(t)
		bought(t, set.Buy(t.Context(), kind, plain(kind)))
		set.Respond(path, http.StatusUnauthorized, nil)
		require.Empty(t, set.Buy(t.Context(), kind, plain(kind)).AccountFault, kind)
		require.Equal(t, carrier.BadCredentials, set.Buy(t.Context(), kind, plain(kind)).AccountFault, "%s refused a new token too", kind)
	}
}

func TestEveryRequestAsksTheLimiter(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		var asked atomic.Int64
		ctx := carrier.WithRequestLimiter(t.Context(), func(context.Context) error { asked.Add(1); return nil })
		c, label := set.Adapter(kind), bought(t, set.Buy(ctx, kind, plain(kind)))
		_, _ = c.Find(ctx, carrier.Query{Reference: label.Reference})
		_, _ = c.Rates(ctx, plain(kind))
		c.Void(ctx, carrier.VoidRequest{LabelID: label.ID})
		requests := slices.DeleteFunc(set.Exchanges(), func(e accounts.Exchange) bool { return strings.HasSuffix(e.Path, "/token") })
		require.Len(t, requests, int(asked.Load()))
		require.Equal(t, "application/json", requests[len(requests)-1].Header.Get("Accept"), "of the void")

		ctx = carrier.WithRequestLimiter(t.Context(), func(context.Context) error { return context.DeadlineExceeded })
		require.Equal(t, carrier.NotBought, set.Buy(ctx, kind, plain(kind)).Outcome)
		require.Empty(t, set.Exchanges())
	})
}

func TestEasyshipPaidFailureIsFoundAndVoided(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	c, r := set.Adapter("easyship"), buyWith(t, set, "easyship", simulator.PaidButFailed)
	require.Equal(t, carrier.CodePaidButFailed, r.Code)
	require.Equal(t, "The house number is missing.", r.Label.Failure)
	for range 2 {
		found, err := c.Find(t.Context(), carrier.Query{Reference: r.Label.Reference})
		require.NoError(t, err)
		require.Equal(t, []carrier.Label{*r.Label}, found)
		require.Equal(t, carrier.Voided, c.Void(t.Context(), carrier.VoidRequest{LabelID: r.Label.ID}).State)
		r.Label.Voided = true
	}
}

func TestEasyPostRefundOfANewLabelIsRetried(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	set.Respond("/refund", http.StatusOK, []byte(`{"id": "shp_1", "refund_status": "rejected"}`))
	for age, want := range map[time.Duration]carrier.VoidState{time.Second: carrier.VoidUnknown, time.Hour: carrier.VoidRefused} {
		require.Equal(t, want, set.Adapter("easypost").Void(t.Context(), carrier.VoidRequest{LabelID: "shp_1", Age: age}).State)
	}
}

func TestEasyPostNamesTheCarriersThatRated(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, "carrier: USPS", "carrier: FedEx")
	require.Contains(t, set.Buy(t.Context(), "easypost", plain("easypost")).Message, "rates from UPS, USPS")
}

func TestSimulatorRefusesWhatCarriersRefuse(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for _, kind := range accounts.Kinds[1:] {
		for _, place := range [][3]string{{"ZZ", "97205", "US"}, {"MA", "2134", "US"}, {"AE", "09012", "US"}, {"GU", "96910", "US"}, {"ON", "K1A 0B1", "CA"}} {
			if kind == "ups" && place[0] == "GU" { // UPS's specification makes customs forms optional.
				continue
			}
			s := plain(kind)
			s.ShipTo.State, s.ShipTo.PostalCode, s.ShipTo.Country = place[0], place[1], place[2]
			require.Equal(t, carrier.Rejected, set.Buy(t.Context(), kind, s).Outcome, "%s %s", kind, place)
		}
	}
}

func TestBalanceInAMessageHoldsTheAccountUnlessItIsAnEcho(t *testing.T) {
	t.Parallel()
	for kind, response := range map[string][2]string{
		"usps":       {"/v3/label", `{"error": {"code": "400", "message": "Insufficient funds"}}`},
		"easypost":   {"/buy", `{"error": {"code": "SHIPMENT.POSTAGE.FAILURE", "message": "Insufficient funds"}}`},
		"easyship":   {"/shipments", `{"error": {"code": "invalid_request", "message": "Insufficient funds"}}`},
		"shipengine": {"/labels/shipment", `{"errors": [{"error_source": "carrier", "error_type": "business_rules", "error_code": "unspecified", "message": "Insufficient funds"}]}`},
	} {
		set, s := accounts.Start(t), plain(kind)
		set.Respond(response[0], http.StatusBadRequest, []byte(response[1]))
		require.Equal(t, carrier.OutOfFunds, set.Buy(t.Context(), kind, s).AccountFault, kind)
		s.ShipTo.Company = "Insufficient Funds"
		require.Empty(t, set.Buy(t.Context(), kind, s).AccountFault, kind)
	}
}
