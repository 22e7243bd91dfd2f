package conformance

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

// readsAfterRefusal lists the kinds that may refuse a repeated void like any other, so that only the label tells the two apart.
var readsAfterRefusal = map[string]bool{"easypost": true, "shipengine": true, "easyship": true}

// readFailure is how the carrier responds to reads. Without a status, the call ends while it waits for the response.
type readFailure struct {
	status int
	body   string
	fault  carrier.AccountFault
}

var readFailures = []readFailure{
	{status: 503},
	{status: 408},
	{status: 400},
	{},
	{status: 200, body: "{"},
	{status: 200, body: "{}"},
	{status: 429, fault: carrier.Throttled},
	{status: 403, fault: carrier.BadCredentials},
}

// voidWhileReadsFail voids the label while every read fails. If refuse is true, the void is refused without a cause.
func (v voidTrial) voidWhileReadsFail(t *testing.T, f readFailure, refuse bool) carrier.VoidResult {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	defer v.set.Intercept(nil)
	v.set.Intercept(func(r *http.Request) (int, []byte) {
		switch refusal := voidRefusals[v.kind]; {
		case r.Method == http.MethodGet:
			if f.status == 0 {
				cancel()
			}
			return cmp.Or(f.status, http.StatusGatewayTimeout), []byte(f.body)
		case refuse && isVoid(r):
			return refusal.status, fmt.Appendf(nil, refusal.body, refusal.code, "No.")
		}
		return 0, nil
	})
	return v.set.Adapter(v.kind).Void(ctx, carrier.VoidRequest{LabelID: v.label.ID})
}

func TestLostVoidIsNotRefusedWhileReadsFail(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		trial, reads := newVoidTrial(t, set, kind), readsAfterRefusal[kind]
		require.Equal(t, carrier.Voided, set.Adapter(kind).Void(t.Context(), carrier.VoidRequest{LabelID: trial.label.ID}).State)
		for _, f := range readFailures {
			r := trial.voidWhileReadsFail(t, f, reads)
			if !reads {
				require.Equal(t, carrier.Voided, r.State, f)
				continue
			}
			require.Equal(t, carrier.VoidResult{State: carrier.VoidUnknown, Code: "refusal_unconfirmed", Message: r.Message, AccountFault: f.fault}, r, f)
			require.Contains(t, r.Message, voidRefusals[kind].code)
		}
		if reads {
			trial.require(t, carrier.Voided, voidRefusals[kind].status, voidRefusals[kind].code, "No.")
		}
	})
}

func TestRefusalOfAMissingLabelIsFinal(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		r := newVoidTrial(t, set, kind).voidWhileReadsFail(t, readFailure{status: http.StatusNotFound}, true)
		require.Equal(t, carrier.VoidRefused, r.State)
		require.Equal(t, voidRefusals[kind].code, r.Code)
	})
}

// Easyship's list of errors has this code for a route that does not exist, which says nothing about the label.
func TestEasyshipVoidIsNotRefusedByAMissingRoute(t *testing.T) {
	t.Parallel()
	newVoidTrial(t, accounts.Start(t), "easyship").require(t, carrier.VoidUnknown, http.StatusNotFound, "invalid_endpoint", "")
}

// The outbox accepts an unconfirmed refusal after its last attempt. An order with a refunded piece must not end that way.
func TestEasyPostOrderHasAnUnconfirmedRefusalOnlyWhileItIsWhole(t *testing.T) {
	t.Parallel()
	for piece, want := range []string{"refusal_unconfirmed", "partly_voided"} {
		set := accounts.Start(t)
		label := bought(t, set.Buy(t.Context(), "easypost", inPieces("easypost", 2)))
		id := label.Pieces[piece].ID
		set.Intercept(func(r *http.Request) (int, []byte) {
			switch {
			case !strings.Contains(r.URL.Path, id):
				return 0, nil
			case isVoid(r):
				return http.StatusUnprocessableEntity, []byte(`{"error": {"code": "SHIPMENT.REFUND.UNAVAILABLE"}}`)
			}
			return http.StatusServiceUnavailable, nil
		})
		r := set.Adapter("easypost").Void(t.Context(), carrier.VoidRequest{LabelID: label.ID})
		require.Equal(t, carrier.VoidUnknown, r.State)
		require.Equal(t, want, r.Code)
	}
}
