package fedex

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/test/adapterinput"
)

// newSearchStand returns an adapter with tracking credentials whose clock shows 2 March 2026.
func newSearchStand(t *testing.T, track http.HandlerFunc) *Adapter {
	t.Helper()
	plain, _ := newStand(t, track)
	cfg := plain.cfg
	cfg.TrackingClientID, cfg.TrackingSecret = "track", "hunter3"
	a, err := New(cfg)
	require.NoError(t, err)
	a.tracking.Now = func() time.Time { return time.Date(2026, 3, 2, 15, 0, 0, 0, time.UTC) }
	t.Cleanup(a.Close)
	return a
}

func row(number, status, more string) string {
	return fmt.Sprintf(`{"trackingNumberInfo": {"trackingNumber": %q}, "latestStatusDetail": {"code": %q}%s}`, number, status, more)
}

func trackingBody(rows ...string) string {
	return `{"output": {"completeTrackResults": [{"trackResults": [` + strings.Join(rows, ",") + `]}]}}`
}

func TestSearchResponses(t *testing.T) {
	t.Parallel()
	identifier := func(kind, value string) string {
		return fmt.Sprintf(`, "additionalTrackingInfo": {"packageIdentifiers": [{"type": %q, "values": [%q]}]}`, kind, value)
	}
	rowError := func(code string) string { return row("REF1", "", `, "error": {"code": "`+code+`"}`) }
	const failed, refused, inconclusive = "failed", "refused", "inconclusive"
	for name, tt := range map[string]struct {
		status          int
		body, want, err string
	}{
		"Ground":            {200, trackingBody(row("1", "OC", identifier("CUSTOMER_REFERENCE", "REF1"))), "1", ""},
		"Express":           {200, trackingBody(row("1", "OC", identifier("STANDARD_MPS", "1"))), "1", ""},
		"Replaced":          {200, trackingBody(row("1", "CA", ""), row("2", "OC", "")), "1 voided 2", ""},
		"RowsDisagree":      {200, trackingBody(row("1", "CA", ""), row("1", "OC", "")), "1", ""},
		"Miss":              {200, trackingBody(rowError("TRACKING.REFERENCENUMBER.NOTFOUND")), "", ""},
		"MissAsStatus":      {404, failure("TRACKING.REFERENCENUMBER.NOTFOUND"), "", ""},
		"EchoWithoutError":  {200, trackingBody(row("ref1", "", "")), "", ""},
		"LongerReference":   {200, trackingBody(row("1", "OC", identifier("CUSTOMER_REFERENCE", "REF12"))), "", ""},
		"OursAsOrderNumber": {200, trackingBody(row("1", "OC", identifier("PURCHASE_ORDER", "REF1"))), "", ""},
		"OtherCountry":      {200, trackingBody(row("1", "OC", `, "recipientInformation": {"address": {"countryCode": "FR"}}`)), "", ""},
		"Delivered":         {200, trackingBody(row("1", "DL", "")), "1", inconclusive},
		"EarlierPickup":     {200, trackingBody(row("1", "OC", `, "scanEvents": [{"eventType": "OC"}, {"eventType": "PU"}]`)), "1", inconclusive},
		"PickupDate":        {200, trackingBody(row("1", "OC", `, "dateAndTimes": [{"type": "ACTUAL_PICKUP"}]`)), "1", inconclusive},
		"CancelledButMoved": {200, trackingBody(row("1", "CA", `, "scanEvents": [{"eventType": "AR"}]`)), "1 voided", inconclusive},
		"NotUnique":         {200, trackingBody(rowError(codeNotUnique)), "", inconclusive},
		"NotUniqueAsStatus": {400, failure(codeNotUnique), "", inconclusive},
		"OtherRowError":     {200, trackingBody(rowError("INTERNAL.SERVER.ERROR")), "", failed},
		"NoOutput":          {200, `{}`, "", failed},
		"Unauthorized":      {401, ``, "", refused},
		"NotLicensed":       {403, failure("FORBIDDEN.ERROR"), "", refused},
		"Throttled":         {429, failure("TOO.MANY.REQUESTS"), "", failed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newSearchStand(t, func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(tt.status)
				_, _ = io.WriteString(w, tt.body)
			})
			labels, err := a.Search(t.Context(), carrier.Query{Reference: "REF1", Shipment: carrier.Shipment{ShipTo: carrier.Address{Country: "US"}}})
			var got []string
			for _, l := range labels {
				if got = append(got, l.ID); l.Voided {
					got = append(got, "voided")
				}
			}
			require.Equal(t, tt.want, strings.Join(got, " "))
			require.Equal(t, tt.err != "", err != nil, err)
			require.Equal(t, tt.err == inconclusive, errors.Is(err, carrier.ErrInconclusive))
			require.Equal(t, tt.err == refused, errors.Is(err, carrier.ErrSearchRefused))
			require.Equal(t, tt.status == http.StatusTooManyRequests, errors.Is(err, carrier.ErrSearchThrottled))
			require.NotErrorAs(t, err, new(*carrier.AccountError))
		})
	}
}

func TestWrongTrackingCredentials(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.FormValue("client_id") == "track" {
			w.WriteHeader(http.StatusUnauthorized)
			_, _ = io.WriteString(w, failure("NOT.AUTHORIZED.ERROR"))
			return
		}
		_, _ = io.WriteString(w, `{"access_token": "t", "token_type": "bearer", "expires_in": 3599}`)
	}))
	t.Cleanup(server.Close)
	cfg := goodConfig()
	cfg.BaseURL, cfg.TrackingClientID, cfg.TrackingSecret = server.URL, "track", "wrong"
	a := adapterinput.Open(t, New, cfg)

	require.ErrorContains(t, a.Probe(t.Context()), "check tracking_client_id")
	_, err := a.Search(t.Context(), carrier.Query{Reference: "REF1"})
	require.ErrorIs(t, err, carrier.ErrSearchRefused)
}

func TestSearchRange(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 2, 15, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		since          time.Time
		shipDate, want string
	}{
		"Today":          {now, "2026-03-02", "2026-03-01 2026-03-03"},
		"FutureShipDate": {now, "2026-03-09", "2026-03-01 2026-03-10"},
		"PastShipDate":   {now.AddDate(0, 0, -3), "2026-02-27", "2026-02-26 2026-03-03"},
		"UnknownStart":   {time.Time{}, "", "2026-02-02 2026-03-03"},
		"OldPurchase":    {now.AddDate(0, -2, 0), "2026-01-02", "2026-02-02 2026-03-03 2026-01-03 2026-02-01 2026-01-01 2026-01-02"},
	} {
		ranges, complete := searchRanges(carrier.Query{Since: tt.since, Shipment: carrier.Shipment{ShipDate: tt.shipDate}}, now)
		var dates []string
		for _, r := range ranges {
			dates = append(dates, r.begin, r.end)
		}
		require.Equal(t, tt.want, strings.Join(dates, " "), name)
		require.True(t, complete, name)
	}
}

func TestSearchEndsTodayIfFedExRefusesTheFuture(t *testing.T) {
	t.Parallel()
	a := newSearchStand(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if gjson.GetBytes(body, "referencesInformation.shipDateEnd").Str > "2026-03-02" {
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, failure(codeFutureRange))
			return
		}
		_, _ = io.WriteString(w, trackingBody(row("1", "OC", "")))
	})
	labels, err := a.Search(t.Context(), carrier.Query{Reference: "REF1", Since: a.tracking.Now()})
	require.NoError(t, err)
	require.Len(t, labels, 1)
}

// FedEx refuses a range of more than 30 days, so a label that was bought long after Since is in a later one.
func TestSearchCoversEveryDayUpToNow(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		days, labels int
		shipDate     string
		fails        bool
	}{
		"BoughtToday":     {70, 1, "2026-03-02", false},
		"BoughtBetween":   {70, 1, "2026-01-25", false},
		"BoughtAtOnce":    {70, 1, "2025-12-22", false},
		"NotBought":       {70, 0, "", false},
		"TooLongToSearch": {4000, 0, "", true},
		"TooLongButFound": {4000, 1, "2026-03-02", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newSearchStand(t, func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				var rows []string
				if q := gjson.GetBytes(body, "referencesInformation"); q.Get("shipDateBegin").Str <= tt.shipDate && tt.shipDate <= q.Get("shipDateEnd").Str {
					rows = append(rows, row("1", "OC", ""))
				}
				_, _ = io.WriteString(w, trackingBody(append(rows, row("REF1", "", `, "error": {"code": "TRACKING.REFERENCENUMBER.NOTFOUND"}`))...))
			})
			labels, err := a.Search(t.Context(), carrier.Query{Reference: "REF1", Since: a.tracking.Now().AddDate(0, 0, -tt.days)})
			require.Len(t, labels, tt.labels)
			require.Equal(t, tt.fails, err != nil, err)
			require.NotErrorIs(t, err, carrier.ErrInconclusive, "that would mean that a label exists")
		})
	}
}
