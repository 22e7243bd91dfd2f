package connector

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/simulator"
)

func isPurchase(req *http.Request) bool { return strings.Contains(req.URL.Path, "/labels/shipment/") }

func TestFaultAfterTheChargeIsUnknown(t *testing.T) {
	t.Parallel()
	r := start(t)
	r.sim.Drain() // A hang ends at once, with a closed connection.
	for _, fault := range []simulator.Fault{
		simulator.ErrorAfterCharge, simulator.ResetAfterCharge, simulator.HangAfterCharge, simulator.Malformed,
		simulator.Truncated, simulator.WrongReference, simulator.NoTracking, simulator.OverPrice,
	} {
		p := newPurchase()
		p.Shipment.MaxCostCents = new(int64(1000))
		r.failNext(t, fault)
		require.Equal(t, carrier.Unknown, r.account.Buy(t.Context(), p).Outcome, fault)
		require.Equal(t, 1, r.charges(p), fault)
		found, err := r.find(t, p)
		require.NoError(t, err, fault)
		require.Len(t, found, 1, fault)
	}
}

func TestFaultBeforeTheCharge(t *testing.T) {
	t.Parallel()
	r := start(t)
	for fault, want := range map[simulator.Fault]struct {
		outcome carrier.Outcome
		account carrier.AccountFault
	}{
		simulator.Refuse:         {carrier.Rejected, ""},
		simulator.RefuseGeneric:  {carrier.Rejected, ""},
		simulator.OutOfFunds:     {carrier.NotBought, carrier.OutOfFunds},
		simulator.AccountRefused: {carrier.NotBought, carrier.BadCredentials},
		simulator.RateLimited:    {carrier.NotBought, carrier.Throttled},

		// The connector cannot tell these from a failure after the charge.
		simulator.UpstreamOutage:    {carrier.Unknown, ""},
		simulator.ErrorBeforeCharge: {carrier.Unknown, ""},
		simulator.ResetBeforeCharge: {carrier.Unknown, ""},
	} {
		p := newPurchase()
		r.failNext(t, fault)
		result := r.account.Buy(t.Context(), p)
		require.Equal(t, want.outcome, result.Outcome, fault)
		require.Equal(t, want.account, result.AccountFault, fault)
		require.Equal(t, fault == simulator.RateLimited, result.RetryAfter > 0, fault)
		require.Zero(t, r.charges(p), "%s: the connector repeated the purchase", fault)
		found, err := r.find(t, p)
		require.NoError(t, err, fault)
		require.Empty(t, found, fault)

		// The order's next choice keeps its reference, for which the carrier already has a shipment.
		p.Shipment.Service = "usps_priority_mail"
		require.Equal(t, carrier.Bought, r.account.Buy(t.Context(), p).Outcome, fault)
		require.Equal(t, 1, r.charges(p), fault)
	}
}

func TestUnrecognisedResponseToAPurchaseIsUnknown(t *testing.T) {
	t.Parallel()
	r := start(t)
	const refusal = `{"error_code": "invalid_address", "message": "Ada Jones has moved."}`
	for status, body := range map[int]string{
		http.StatusTemporaryRedirect:   `{}`,
		http.StatusBadRequest:          `{"errors": [` + refusal + `, {"error_code": "timeout", "message": ""}]}`,
		http.StatusUnauthorized:        `{"errors": []}`,
		http.StatusForbidden:           `<html>Ada Jones is blocked</html>`,
		http.StatusInternalServerError: `{"errors": [` + refusal + `]}`,
		http.StatusGatewayTimeout:      `{"errors": [{"error_code": "unspecified", "message": ""}]}`,
		http.StatusOK:                  `{"status": "processing"}`,
	} {
		var calls atomic.Int32
		r.before(func(w http.ResponseWriter, req *http.Request) bool {
			if isPurchase(req) {
				calls.Add(1)
				w.Header().Set("Location", req.URL.Path)
				w.WriteHeader(status)
				_, _ = io.WriteString(w, body)
			}
			return isPurchase(req)
		})
		require.Equal(t, carrier.Unknown, r.account.Buy(t.Context(), newPurchase()).Outcome, status)
		require.EqualValues(t, 1, calls.Load(), status)
	}
}

func TestShipmentErrorsRejectTheOrderUnlessTheyReportAnOutage(t *testing.T) {
	t.Parallel()
	r := start(t)
	for message, want := range map[string]carrier.Outcome{"No last name": carrier.Rejected, "USPS is not responding": carrier.NotBought} {
		r.before(func(w http.ResponseWriter, req *http.Request) bool {
			creates := strings.HasSuffix(req.URL.Path, "/shipments")
			if creates {
				_, _ = io.WriteString(w, `{"shipments": [{"errors": ["`+message+`"]}]}`)
			}
			return creates
		})
		require.Equal(t, want, r.account.Buy(t.Context(), newPurchase()).Outcome, message)
	}
}

func TestRelayedRefusalIsFinalOnlyIfNothingWasSold(t *testing.T) {
	t.Parallel()
	r := start(t)
	for name, tt := range map[string]struct {
		message           string
		sold, lookupFails bool
		want              carrier.Outcome
	}{
		"Refused":     {message: "No last name", want: carrier.Rejected},
		"Outage":      {message: "The request timed out", want: carrier.Unknown},
		"Sold":        {message: "No last name", sold: true, want: carrier.Unknown},
		"LookupFails": {message: "No last name", lookupFails: true, want: carrier.Unknown},
	} {
		r.before(func(w http.ResponseWriter, req *http.Request) bool {
			switch {
			case isPurchase(req):
				if tt.sold {
					r.sim.ServeHTTP(httptest.NewRecorder(), req)
				}
				http.Error(w, `{"errors": [{"error_code": "invalid_address", "field_name": "ship_to.phone", "message": "is blank"},
					{"error_source": "carrier", "error_type": "business_rules", "error_code": "unspecified", "message": "`+tt.message+`"}]}`, http.StatusBadRequest)
			case tt.lookupFails && strings.HasSuffix(req.URL.Path, "/labels"):
				http.Error(w, `{"errors": [{"error_code": "rate_limit_exceeded", "message": "Wait."}]}`, http.StatusTooManyRequests)
			default:
				return false
			}
			return true
		})
		result := r.account.Buy(t.Context(), newPurchase())
		require.Equal(t, tt.want, result.Outcome, name)
		require.Equal(t, "ship_to.phone: is blank; "+tt.message, result.Message, name)
	}
}

func TestShipmentWithErrorsIsRejected(t *testing.T) {
	t.Parallel()
	r := start(t)
	r.before(func(w http.ResponseWriter, req *http.Request) bool {
		if req.Method == http.MethodPost {
			_, _ = io.WriteString(w, `{"has_errors": true, "shipments": [{"shipment_id": null, "errors": ["Too heavy", "Too long"]}]}`)
		}
		return req.Method == http.MethodPost
	})
	result := r.account.Buy(t.Context(), newPurchase())
	require.Equal(t, carrier.Rejected, result.Outcome)
	require.Equal(t, "Too heavy; Too long", result.Message)
}

func TestCarrierOutageSellsNothingAndProvesNoMiss(t *testing.T) {
	t.Parallel()
	r, p := start(t), newPurchase()
	for _, status := range []int{http.StatusNotFound, http.StatusBadGateway} {
		r.before(func(w http.ResponseWriter, _ *http.Request) bool {
			http.Error(w, "a gateway's page", status)
			return true
		})
		require.Equal(t, carrier.NotBought, r.account.Buy(t.Context(), p).Outcome, status)
		_, err := r.find(t, p)
		require.Error(t, err, status)
	}
}

func TestLabelWithoutItsDocumentIsBought(t *testing.T) {
	t.Parallel()
	r, p := start(t), newPurchase()
	r.before(func(w http.ResponseWriter, req *http.Request) bool {
		if isPurchase(req) {
			response := httptest.NewRecorder()
			r.sim.ServeHTTP(response, req)
			_, _ = w.Write(bytes.ReplaceAll(response.Body.Bytes(), []byte("label_download"), []byte("lost")))
		}
		return isPurchase(req)
	})
	result := r.account.Buy(t.Context(), p)
	require.Equal(t, carrier.Bought, result.Outcome)
	require.Zero(t, result.Label.Document)

	document, err := r.account.(carrier.Documents).Document(t.Context(), carrier.DocumentRequest{LabelID: result.Label.ID, Format: carrier.PDF})
	require.NoError(t, err)
	require.Equal(t, carrier.PDF, document.Format)
}
