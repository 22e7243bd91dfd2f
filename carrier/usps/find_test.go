package usps

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func lookup(c *Config) { c.Capabilities.Lookup = &carrier.Lookup{} }

func goodQuery() carrier.Query {
	p := goodPurchase()
	return carrier.Query{
		Reference: p.Reference, RemoteID: p.RemoteID, CarrierKey: p.CarrierKey, Shipment: p.Shipment,
		Since: goodConfig().Now().Add(-3 * time.Minute),
	}
}

func respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = w.Write([]byte(body))
	}
}

func refuseWith(status int, code string) http.HandlerFunc {
	return respond(status, fmt.Sprintf(`{"error": {"code": "%d", "errors": [{"code": %q}]}}`, status, code))
}

func TestCapabilities(t *testing.T) {
	t.Parallel()
	day, week := &carrier.Key{Window: 24 * time.Hour, Margin: time.Hour}, &carrier.Key{Window: 168 * time.Hour, Margin: time.Hour}
	defaults := &carrier.Lookup{Lag: 10 * time.Second, Processing: 2 * time.Minute, ByKey: true}
	for name, tt := range map[string]struct{ given, want carrier.Capabilities }{
		"Blind":  {},
		"Keyed":  {carrier.Capabilities{Key: day}, carrier.Capabilities{Key: day, Lookup: defaults}},
		"Lookup": {carrier.Capabilities{Lookup: &carrier.Lookup{}}, carrier.Capabilities{Key: week, Lookup: defaults}},
		"Configured": {
			carrier.Capabilities{Key: day, Lookup: &carrier.Lookup{Lag: 1, Processing: 2}},
			carrier.Capabilities{Key: day, Lookup: &carrier.Lookup{Lag: 1, Processing: 2, ByKey: true}},
		},
	} {
		cfg := goodConfig()
		cfg.Capabilities, cfg.HonoursKey, tt.want.Void = tt.given, tt.given.Key != nil, true
		if tt.want.Key != nil {
			tt.want.Search = &carrier.Search{Reprints: true}
		}
		a, err := New(cfg)
		require.NoError(t, err, name)
		require.Equal(t, tt.want, a.Capabilities(), name)
	}
}

func TestUnknownKeyIsProofOnlyForAWhile(t *testing.T) {
	t.Parallel()
	now := goodConfig().Now()
	for name, tt := range map[string]struct {
		config func(*Config)
		change func(*carrier.Query)
		proof  bool
	}{
		"Recent":            {keyed, func(*carrier.Query) {}, true},
		"InsideKeyWindow":   {keyed, func(q *carrier.Query) { q.Since = now.Add(-23*time.Hour + 1) }, true},
		"InKeyMargin":       {keyed, func(q *carrier.Query) { q.Since = now.Add(-23 * time.Hour) }, false},
		"SixDays":           {lookup, func(q *carrier.Query) { q.Since = now.AddDate(0, 0, -6) }, true},
		"SevenDays":         {lookup, func(q *carrier.Query) { q.Since = now.AddDate(0, 0, -7) }, false},
		"LongWindow":        {func(c *Config) { keyed(c); c.Capabilities.Key.Window *= 30 }, func(q *carrier.Query) { q.Since = now.AddDate(0, 0, -7) }, false},
		"AgeUnknown":        {lookup, func(q *carrier.Query) { q.Since = time.Time{} }, false},
		"Mailed":            {lookup, func(q *carrier.Query) { q.RemoteID = "2026-11-30" }, false},
		"ReturnOfToday":     {lookup, func(q *carrier.Query) { q.Shipment.Return = true }, true},
		"ReturnOfYesterday": {lookup, func(q *carrier.Query) { q.Shipment.Return, q.Since = true, now.AddDate(0, 0, -1) }, false},
	} {
		a, _ := newStand(t, tt.config, refuseWith(400, "160412"))
		q := goodQuery()
		tt.change(&q)
		labels, err := a.Find(t.Context(), q)
		require.Empty(t, labels, name)
		if tt.proof {
			require.NoError(t, err, name)
		} else {
			require.ErrorIs(t, err, carrier.ErrInconclusive, name)
		}
	}
}

func TestFindErrors(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		reply        http.HandlerFunc
		inconclusive bool
		fault        carrier.AccountFault
	}{
		"Disputed":         {reply: refuseWith(400, "160380"), inconclusive: true},
		"Mailed":           {reply: refuseWith(400, "160381"), inconclusive: true},
		"UsedUp":           {reply: refuseWith(400, "160382"), inconclusive: true},
		"NoTrackingNumber": {reply: respond(200, `{"labelMetadata": {"postage": 1}}`), inconclusive: true},
		"NotReadable":      {reply: respond(200, `{"labelMetadata": "?"}`), inconclusive: true},
		"OtherCode":        {reply: refuseWith(400, "160378")},
		"OtherStatus":      {reply: refuseWith(503, "160412")},
		"SecondError":      {reply: respond(400, `{"error": {"code": "400", "errors": [{"code": "160412"}, {"code": "160311"}]}}`)},
		"NoRoute":          {reply: http.NotFound},
		"CutOff": {reply: func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Length", "4096")
			respond(200, `{"labelMetadata"`)(w, r)
		}},
		"Forbidden": {reply: refuseWith(403, ""), fault: carrier.BadCredentials},
		"NoPayer":   {reply: refuseWith(400, "160369"), fault: carrier.BadCredentials},
		"Throttled": {reply: respond(429, ""), fault: carrier.Throttled},
	} {
		a, _ := newStand(t, lookup, tt.reply)
		labels, err := a.Find(t.Context(), goodQuery())
		require.Error(t, err, name)
		require.Empty(t, labels, name)
		require.Equal(t, tt.inconclusive, errors.Is(err, carrier.ErrInconclusive), name)
		var fault carrier.AccountFault
		if account, ok := errors.AsType[*carrier.AccountError](err); ok {
			fault = account.Fault
		}
		require.Equal(t, tt.fault, fault, name)
	}
}

func TestFindCancelled(t *testing.T) {
	t.Parallel()
	for _, code := range []string{"160979", "160379"} {
		a, _ := newStand(t, lookup, refuseWith(400, code))
		labels, err := a.Find(t.Context(), goodQuery())
		require.NoError(t, err)
		require.Equal(t, []carrier.Label{{Reference: "REF1", Voided: true, Cost: carrier.Money{Currency: "USD"}, CostUnknown: true}}, labels)
	}
}

func TestFindWithoutAShipmentSendsNothing(t *testing.T) {
	t.Parallel()
	a, s := newStand(t, lookup, http.NotFound)
	q := goodQuery()
	q.Shipment = carrier.Shipment{}
	_, err := a.Find(t.Context(), q)
	require.Error(t, err)
	require.Zero(t, s.access.Load())
}

func TestFindReadsTheReprint(t *testing.T) {
	t.Parallel()
	prepaid := func(s *carrier.Shipment) {
		s.ShipTo.Country, s.Customs = "DE", &carrier.Customs{DutiesPaidBy: carrier.Sender}
	}
	const (
		domesticPath, abroadPath = "/labels/v3/label-reprint", "/international-labels/v3/international-label-reprint"
		abroadLabel              = `{"labelImage": "JVBERi0=", "labelMetadata": {"internationalTrackingNumber": "N1", "postage": 79.61%s}}`
	)
	for name, tt := range map[string]struct {
		change     func(*carrier.Shipment)
		path, body string
		cents      int64 // 0 means unknown
		warning    string
	}{
		"Domestic": {
			func(*carrier.Shipment) {}, domesticPath,
			`{"labelImage": "JVBERi0=", "labelMetadata": {"trackingNumber": "N1", "postage": 4.10, "fees": [{"price": 2.35}]}}`, 645, "",
		},
		"Return": {
			func(s *carrier.Shipment) { s.Return = true }, domesticPath,
			`{"returnLabelImage": "JVBERi0=", "returnLabelMetadata": {"trackingNumber": "N1", "postage": 4.10}}`, 410, "",
		},
		"BadPrice": {
			func(*carrier.Shipment) {}, domesticPath,
			`{"labelImage": "JVBERi0=", "labelMetadata": {"trackingNumber": "N1", "postage": 4.10, "fees": [{}]}}`, 0, "",
		},
		"SignatureNotPriced": {
			func(s *carrier.Shipment) { s.Signature = carrier.SignatureAdult }, domesticPath,
			`{"labelImage": "JVBERi0=", "labelMetadata": {"trackingNumber": "N1", "postage": 4.10}}`, 0, "",
		},
		"Prepaid":          {prepaid, abroadPath, fmt.Sprintf(abroadLabel, `, "extraServices": [{"serviceID": "370", "price": 0}, {"serviceID": "371", "price": 31.16}]`), 11077, ""},
		"PrepaidNotPriced": {prepaid, abroadPath, fmt.Sprintf(abroadLabel, `, "extraServices": [{"serviceID": "370", "price": 0}]`), 0, ""},
		"PrepaidNotShown":  {prepaid, abroadPath, fmt.Sprintf(abroadLabel, ""), 0, ""},
		"NotPrepaid":       {prepaid, abroadPath, fmt.Sprintf(abroadLabel, `, "extraServices": []`), 7961, carrier.WarningDutiesNotPrepaid},
	} {
		q := goodQuery()
		tt.change(&q.Shipment)
		a, _ := newStand(t, lookup, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != tt.path || r.Header.Get(keyHeader) != wireKey(q.CarrierKey) {
				w.WriteHeader(http.StatusTeapot)
			}
			_, _ = w.Write([]byte(tt.body))
		})
		labels, err := a.Find(t.Context(), q)
		require.NoError(t, err, name)
		require.Equal(t, []carrier.Label{{
			ID: labelID(q.Shipment, "N1"), TrackingNo: "N1", Reference: "REF1", Service: q.Shipment.Service, WeightStepG: roundedUpG,
			Cost: carrier.Money{Cents: tt.cents, Currency: "USD"}, CostUnknown: tt.cents == 0, Warning: tt.warning,
			Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF-")},
			Fees:     map[int64][]carrier.Fee{645: {{Name: "an unnamed fee", Cents: 235}}, 11077: {{Name: "an unnamed fee", Cents: 3116}}}[tt.cents],
		}}, labels, name)
	}
}
