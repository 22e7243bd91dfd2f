package protocol_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carrierkind"
	"waybill/carrier/carriertest"
	"waybill/carrier/connector"
	"waybill/carrier/internal/protocol"
	"waybill/simulator"
	"waybill/test/simbench"
)

const (
	keyedFields = `, "class": "keyed", "key_window_seconds": 0, "operations": ["lookup", "void"]`
	soldLabel   = `{"label_id": "L1", "reference": "REF1", "tracking_no": "T1", "service": "ground", "currency": "USD", "cost_cents": 645}`
)

func declarationText(fields string) string {
	return `{"protocol_version": 1, "services": ["ground"], "label_formats": ["pdf"]` + fields + `}`
}

func declaration(t *testing.T, fields string) *connector.Declaration {
	t.Helper()
	d, err := connector.Parse([]byte(declarationText(fields)))
	require.NoError(t, err)
	return d
}

// scripted is a connector whose responses a test sets.
type scripted struct {
	*protocol.Connector

	mu       sync.Mutex
	declares string
	gateway  int // If set, every request gets this status and no JSON.
	status   int
	responds string
	bodies   []string // of the requests other than for the declaration
}

func newScripted(t *testing.T, cfg protocol.Config, fields string) *scripted {
	t.Helper()
	s := &scripted{declares: declarationText(fields), status: http.StatusCreated, responds: soldLabel}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.gateway != 0 {
			w.WriteHeader(s.gateway)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/declaration" {
			_, _ = io.WriteString(w, s.declares)
			return
		}
		s.bodies = append(s.bodies, string(body))
		w.WriteHeader(s.status)
		_, _ = io.WriteString(w, s.responds)
	}))
	t.Cleanup(server.Close)
	cfg.BaseURL = server.URL
	s.Connector = newConnector(t, cfg)
	_, err := s.Refresh(t.Context())
	require.NoError(t, err)
	return s
}

func (s *scripted) declare(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.declares = text
}

func (s *scripted) respond(status int, body string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status, s.responds = status, body
}

func (s *scripted) received() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bodies
}

func plainPurchase() carrier.Purchase {
	ship := simbench.Shipment("ground")
	ship.MaxCostCents = nil
	return carrier.Purchase{CarrierKey: "carrier:shop:1", Reference: "REF1", Shipment: ship}
}

func TestOnlyAStatedOutcomeProvesThatNothingWasSold(t *testing.T) {
	t.Parallel()
	const silent, rejected, notBought = `{"code": "no"}`, `{"code": "no", "outcome": "rejected"}`, `{"code": "no", "outcome": "not_bought"}`
	s := newScripted(t, protocol.Config{}, "")
	check := func(status int, body string, want carrier.Outcome, fault carrier.AccountFault) {
		t.Helper()
		s.respond(status, body)
		r := s.Buy(t.Context(), plainPurchase())
		require.Equal(t, want, r.Outcome, "%d %.80s", status, body)
		require.Equal(t, fault, r.AccountFault, "%d %.80s", status, body)
	}
	for _, status := range []int{200, 201, 202, 302, 400, 401, 402, 403, 404, 408, 409, 422, 429, 500, 502, 503, 504} {
		for _, body := range []string{
			"", silent, `{"code": "busy"}`, `{"outcome": "unknown"}`, `{"outcome": "REJECTED"}`, `{"outcome": true}`, `{"outcome": "bought"}`,
			`{"outcome": "rejected", "tracking_no": "T1"}`, `{"outcome": "not_bought", "label_id": 7}`, `{"outcome": "rejected", "code": "key_mismatch"}`,
			`{"outcome": "rejected", "outcome": "unknown"}`, rejected[:len(rejected)-1], `{"error": ` + rejected + `}`,
		} {
			check(status, body, carrier.Unknown, "")
		}
	}
	for _, status := range []int{200, 201, 302, 409} {
		check(status, rejected, carrier.Unknown, "")
		check(status, notBought, carrier.Unknown, "")
	}
	check(422, rejected+strings.Repeat(" ", 5<<20), carrier.Unknown, "")
	check(400, rejected, carrier.Rejected, "")
	check(422, `{"outcome": "rejected", "tracking_no": null, "label_id": ""}`, carrier.Rejected, "")
	check(422, notBought, carrier.NotBought, "")
	check(503, notBought, carrier.NotBought, "")
	check(500, rejected, carrier.NotBought, "")
	check(401, rejected, carrier.NotBought, carrier.BadCredentials)
	check(402, notBought, carrier.NotBought, carrier.OutOfFunds)
	check(429, notBought, carrier.NotBought, carrier.Throttled)

	s.respond(422, `{"outcome": "rejected", "code": "KeyError: zoe@example.org", "message": "Zoë Müller is not at 12 Fable Street; got `+secret+`"}`)
	r := s.Buy(t.Context(), plainPurchase())
	require.Equal(t, "KeyError: (redacted)", r.Code)
	require.Equal(t, "(redacted) is not at (redacted); got (redacted)", r.Message)
}

// A proxy or an authentication layer states no outcome, so its response to a purchase would put the order in doubt.
func TestNoPurchaseIsSentThroughAFailingGateway(t *testing.T) {
	t.Parallel()
	s := newScripted(t, protocol.Config{}, "")
	for status, fault := range map[int]carrier.AccountFault{401: carrier.BadCredentials, 403: carrier.BadCredentials, 404: "", 502: ""} {
		s.mu.Lock()
		s.gateway = status
		s.mu.Unlock()
		r := s.Buy(t.Context(), plainPurchase())
		require.Equal(t, carrier.NotBought, r.Outcome, status)
		require.Equal(t, fault, r.AccountFault, status)
	}
}

func TestKeyInUseIsUnderstood(t *testing.T) {
	t.Parallel()
	s := newScripted(t, protocol.Config{Capabilities: classes()[simulator.Keyed]}, keyedFields)
	for code, want := range map[string]string{"in_flight": connector.CodeKeyInUse, "key_mismatch": carrier.CodeKeyMismatch} {
		s.respond(http.StatusConflict, `{"code": "`+code+`"}`)
		require.Equal(t, carrier.Result{Outcome: carrier.Unknown, Code: want}, s.Buy(t.Context(), plainPurchase()))
	}
}

func TestUnreadableLabelNamesItsMistake(t *testing.T) {
	t.Parallel()
	s := newScripted(t, protocol.Config{Capabilities: classes()[simulator.Lookup]}, keyedFields)
	for want, edit := range map[string][2]string{
		"cost_cents must be an integer":          {"645", "645.0"},
		"/label_id must be a string":             {`"L1"`, "1"},
		"/pieces must be an array":               {"645", `645, "pieces": 2`},
		"/pieces/0 must be an object":            {"645", `645, "pieces": ["T1"]`},
		"tracking_no must be a string":           {`"T1"`, "true"},
		"currency must be three capital letters": {"USD", "usd"},
		"label_id must be":                       {"L1", "a/b"},
		"incomplete or too large":                {"645", "645" + strings.Repeat(" ", 26<<20)},
	} {
		label := strings.Replace(soldLabel, edit[0], edit[1], 1)
		s.respond(http.StatusCreated, label)
		require.Contains(t, s.Buy(t.Context(), plainPurchase()).Message, want)
		s.respond(http.StatusOK, `{"labels": [`+label+`]}`)
		found, err := s.Find(t.Context(), carrier.Query{Reference: "REF1"})
		if strings.HasPrefix(want, "cost_cents") || strings.HasPrefix(want, "currency") {
			require.NoError(t, err)
			require.True(t, found[0].CostUnknown)
			continue
		}
		require.ErrorContains(t, err, want)
	}

	s.respond(http.StatusOK, `{"labels": [`+strings.Replace(soldLabel, "645", `645, "pieces": [{"tracking_no": "T1"}, {"tracking_no": "T1"}]`, 1)+`]}`)
	_, err := s.Find(t.Context(), carrier.Query{Reference: "REF1"})
	require.ErrorContains(t, err, "without all of its pieces")
}

func TestDocumentMustBeTheOneOrdered(t *testing.T) {
	t.Parallel()
	const zpl = `"document": {"format": "zpl", "base64": "XlhBXlha"}`
	s := newScripted(t, protocol.Config{}, `, "operations": ["documents"]`)
	s.respond(http.StatusCreated, strings.Replace(soldLabel, "645", "645, "+zpl, 1))
	r := s.Buy(t.Context(), plainPurchase())
	require.Equal(t, carrier.Bought, r.Outcome)
	require.Empty(t, r.Label.Document)
	require.Equal(t, []carrier.Form{
		{Kind: carrier.UnknownForm, Copies: 1, Document: carrier.Document{Format: carrier.ZPL, Content: []byte("^XA^XZ")}},
	}, r.Label.Forms)

	s.respond(http.StatusOK, `{"pieces": [{"tracking_no": "T1", `+zpl+`}]}`)
	_, err := s.Document(t.Context(), carrier.DocumentRequest{LabelID: "L1", TrackingNo: "T1", Format: carrier.PDF})
	require.ErrorContains(t, err, "in the ordered format")
	_, err = s.Document(t.Context(), carrier.DocumentRequest{LabelID: "L1", TrackingNo: "T2", Format: carrier.ZPL})
	require.ErrorContains(t, err, "another tracking number")
	_, err = s.Document(t.Context(), carrier.DocumentRequest{LabelID: "L1", TrackingNo: "T1", Format: carrier.ZPL})
	require.NoError(t, err)
}

func TestLabelOfAConnector(t *testing.T) {
	t.Parallel()
	s := newScripted(t, protocol.Config{}, `, "sandbox": true, "operations": ["void"]`)
	buy := func(price string) carrier.Result {
		s.respond(http.StatusCreated, strings.Replace(soldLabel, `"cost_cents": 645`, price, 1))
		return s.Buy(t.Context(), plainPurchase())
	}
	misspelled := buy(`"cost": 645`)
	require.Equal(t, carrier.Bought, misspelled.Outcome)
	require.True(t, misspelled.Label.CostUnknown)
	require.Contains(t, misspelled.Message, "cost_cents must be")
	limited := plainPurchase()
	limited.Shipment.MaxCostCents = new(int64(1000))
	require.Equal(t, carrier.CodeOverPrice, s.Buy(t.Context(), limited).Code, "the connector has no quotes to check the limit with")
	require.Equal(t, carrier.Unknown, buy(`"cost_cents": 645, "status": "voided"`).Outcome, "a void label cannot be shipped")
	s.respond(http.StatusOK, soldLabel)
	require.Equal(t, carrier.Bought, s.Buy(t.Context(), plainPurchase()).Outcome)
	unpriced := buy(`"cost_unknown": true`)
	require.Equal(t, carrier.Bought, unpriced.Outcome)
	require.True(t, unpriced.Label.CostUnknown)
	require.True(t, unpriced.Label.Test)

	withForms := buy(`"cost_cents": 1, "forms": [7, {"kind": "customs_form", "copies": 3, "document": {"base64": "JVBERi0="}},
		{"kind": "permit", "copies": "two", "document": {"base64": "XlhBXlha"}}, {"kind": "receipt"}]`)
	require.Equal(t, carrier.Bought, withForms.Outcome, "a malformed form does not lose the label")
	require.Equal(t, []carrier.Form{
		{Kind: carrier.CustomsForm, Copies: 3, Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF-")}},
		{Kind: carrier.UnknownForm, Copies: 1, Document: carrier.Document{Format: carrier.ZPL, Content: []byte("^XA^XZ")}},
	}, withForms.Label.Forms)
}

func TestOnlyWhatIsDeclaredIsAccepted(t *testing.T) {
	t.Parallel()
	s := newScripted(t, protocol.Config{}, `, "options": ["signature"], "limits": {"max_weight_g": 2000, "max_address_line": 40}`)
	for pointer, change := range map[string]func(*carrier.Shipment){
		"":                   func(s *carrier.Shipment) { s.Signature, s.ShipTo.Street1 = "adult", strings.Repeat("x", 40) },
		"/service":           func(s *carrier.Shipment) { s.Service = "express" },
		"/label_format":      func(s *carrier.Shipment) { s.Format = carrier.ZPL },
		"/label_size":        func(s *carrier.Shipment) { s.LabelSize = "a4" },
		"/weight_g":          func(s *carrier.Shipment) { s.WeightG = 2001 },
		"/ship_to/street1":   func(s *carrier.Shipment) { s.ShipTo.Street1 = strings.Repeat("x", 41) },
		"/saturday_delivery": func(s *carrier.Shipment) { s.SaturdayDelivery = true },
		"/insured_value":     func(s *carrier.Shipment) { s.InsuredValue = &carrier.Amount{Cents: 1, Currency: "USD"} },
		"/ship_date":         func(s *carrier.Shipment) { s.ShipDate = "2027-01-04" },
		"/return":            func(s *carrier.Shipment) { s.Return = true },
		"/customs":           func(s *carrier.Shipment) { s.Customs = new(carrier.Customs) },
		"/max_cost_cents":    func(s *carrier.Shipment) { s.MaxCostCents = new(int64(900)) },
		"/pieces": func(s *carrier.Shipment) {
			*s = s.WithPieces(carrier.Pieces{{WeightG: 1}, {WeightG: 1}})
			s.Dimensions = nil
		},
	} {
		ship := plainPurchase().Shipment
		change(&ship)
		if problems := s.Check(ship); pointer == "" {
			require.Empty(t, problems)
		} else {
			require.NotEmpty(t, problems, pointer)
			require.Equal(t, pointer, problems[0].Pointer)
		}
	}

	ctx := t.Context()
	_, err := s.Rates(ctx, plainPurchase().Shipment)
	require.ErrorIs(t, err, carrier.ErrNoRates)
	_, err = s.Document(ctx, carrier.DocumentRequest{LabelID: "L1"})
	require.ErrorIs(t, err, carrier.ErrNoDocument)
	_, err = s.Track(ctx, []carrier.ParcelRef{{TrackingNo: "T1"}})
	require.ErrorContains(t, err, "does not declare the operation tracking")
	require.Equal(t, carrier.VoidRefused, s.Void(ctx, carrier.VoidRequest{LabelID: "L1"}).State)
	require.Equal(t, carrier.ManifestRejected, s.Manifest(ctx, carrier.ManifestRequest{}).Outcome)
	_, manifests := connector.Manifester(s.Connector)
	require.False(t, manifests)
	require.Empty(t, s.received())
}

func TestDeclarationNeverRaisesTheClass(t *testing.T) {
	t.Parallel()
	s := newScripted(t, protocol.Config{}, keyedFields)
	require.Equal(t, carrier.Blind, s.Capabilities().Class(0))
	_, err := s.Find(t.Context(), carrier.Query{Reference: "REF1"})
	require.ErrorIs(t, err, carrier.ErrNoLookup)
	require.Equal(t, carrier.Keyed, s.AsDeclared().Capabilities().Class(0))
	require.Equal(t, carrier.Blind, s.Capabilities().Class(0))
}

func TestBrokenPromiseHoldsTheAccount(t *testing.T) {
	t.Parallel()
	keyed, lookup := classes()[simulator.Keyed], classes()[simulator.Lookup]
	forADay := carrier.Capabilities{Key: &carrier.Key{Window: 24 * time.Hour, Margin: time.Hour}}
	for want, tt := range map[string]struct {
		cfg    protocol.Config
		fields string
	}{
		"declares class lookup":        {protocol.Config{Capabilities: keyed}, `, "class": "lookup", "operations": ["lookup"]`},
		"remembers a key for 48h":      {protocol.Config{Capabilities: keyed}, `, "class": "keyed", "key_window_seconds": 172800, "operations": ["lookup"]`},
		"remembers a key for 1h":       {protocol.Config{Capabilities: forADay}, `, "class": "keyed", "key_window_seconds": 3600`},
		"declares class blind":         {protocol.Config{Capabilities: lookup}, `, "operations": ["lookup"]`},
		"declaration is invalid":       {protocol.Config{Capabilities: keyed}, keyedFields + `, "packaging": ["a b"]`},
		"label_sizes must be an array": {protocol.Config{Capabilities: lookup}, keyedFields + `, "label_sizes": 1`},
		"lacks the operation":          {protocol.Config{Capabilities: keyed}, `, "class": "keyed", "key_window_seconds": 0`},
		"that it is a sandbox":         {protocol.Config{Capabilities: keyed, Sandbox: true}, keyedFields},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			fitting := fmt.Sprint(keyedFields, `, "sandbox": `, tt.cfg.Sandbox)
			s := newScripted(t, tt.cfg, fitting)
			require.NoError(t, s.Mismatch())
			s.declare(declarationText(tt.fields))

			// The change has not been noticed yet when an open call is resolved.
			p := plainPurchase()
			if tt.cfg.Capabilities.Key == nil {
				_, err := s.Find(t.Context(), carrier.Query{Reference: p.Reference})
				_, held := errors.AsType[*carrier.AccountError](err)
				require.True(t, held, err)
			}
			for _, ctx := range []context.Context{connector.WithRepeat(t.Context()), t.Context()} {
				r := s.Buy(ctx, p)
				require.Equal(t, carrier.NotBought, r.Outcome)
				require.Equal(t, carrier.BadCredentials, r.AccountFault)
				require.Equal(t, protocol.CodeMismatch, r.Code)
				require.Contains(t, r.Message, want)
			}
			require.ErrorContains(t, s.Probe(t.Context()), want)
			require.Empty(t, s.received())

			s.declare(declarationText(fitting))
			require.Equal(t, carrier.Bought, s.Buy(t.Context(), p).Outcome)
		})
	}
}

func TestAChangeOfEnvironmentIsNoticedAtOnce(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		configured bool
		recorded   carrierkind.Environment
		want       string
	}{
		"ConfiguredSandbox": {true, carrierkind.InSandbox, "carriers.yaml says sandbox: true"},
		"Sandbox":           {false, carrierkind.InSandbox, "this is a test account; restart Waybill"},
		"Production":        {false, carrierkind.InProduction, "this is a production account; restart Waybill"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, sandbox := t.Context(), tt.recorded == carrierkind.InSandbox
			fitting := fmt.Sprint(keyedFields, `, "sandbox": `, sandbox)
			s := newScripted(t, protocol.Config{Capabilities: classes()[simulator.Keyed], Sandbox: tt.configured}, fitting)
			s.Bind("")
			early := s.Buy(ctx, plainPurchase())
			require.Equal(t, carrier.NotBought, early.Outcome)
			require.Empty(t, early.AccountFault, "waiting for the record does not hold the account")

			s.Bind(tt.recorded)
			s.declare(declarationText(fmt.Sprint(keyedFields, `, "sandbox": `, !sandbox)))
			r := s.Buy(ctx, plainPurchase())
			require.Equal(t, protocol.CodeMismatch, r.Code)
			require.Contains(t, r.Message, tt.want)
			_, err := s.Find(ctx, carrier.Query{Reference: "REF1"})
			require.ErrorContains(t, err, tt.want)
			require.Equal(t, carrier.VoidUnknown, s.Void(ctx, carrier.VoidRequest{LabelID: "L1"}).State)
			require.Empty(t, s.received())
			require.Equal(t, sandbox, s.Sandbox())

			s.declare(declarationText(fitting))
			require.Equal(t, sandbox, s.Buy(ctx, plainPurchase()).Label.Test)
		})
	}
}

func TestChangedOfferLeavesAnOpenCallAlone(t *testing.T) {
	t.Parallel()
	s := newScripted(t, protocol.Config{Capabilities: classes()[simulator.Keyed]}, keyedFields)
	p := plainPurchase()
	p.Shipment.Signature = "adult"

	s.declare(declarationText(keyedFields + `, "options": ["signature"]`)) // The API has seen this, but this process has not.
	require.Equal(t, carrier.Bought, s.Buy(t.Context(), p).Outcome)

	s.declare(declarationText(keyedFields + `, "limits": {"max_address_line": 10}`))
	require.Equal(t, carrier.Bought, s.Buy(connector.WithRepeat(t.Context()), p).Outcome)
	first := s.received()[0]
	require.Equal(t, []string{first, first}, s.received())

	r := s.Buy(t.Context(), p)
	require.Equal(t, carrier.Rejected, r.Outcome)
	require.Equal(t, protocol.CodeNoLongerOffered, r.Code)
	s.declare("<html>")
	require.Equal(t, carrier.NotBought, s.Buy(t.Context(), p).Outcome, "only a fresh declaration rejects an order")
	require.Len(t, s.received(), 2)
}

func TestBadDeclarationKeepsTheLastGoodOne(t *testing.T) {
	t.Parallel()
	s := newScripted(t, protocol.Config{}, "")
	good := s.Declared()
	for text, want := range map[string]string{
		``:                        "not a JSON object",
		`[]`:                      "not a JSON object",
		`null`:                    "protocol_version must be 1, but is 0",
		`{"protocol_version": 2}`: "protocol_version must be 1, but is 2",
		`{"protocol_version": 1, "services": "ground"}`: "/services must be an array",
		`{"sandbox": "yes"}`:                            "/sandbox must be true or false",
		`{"protocol_version": 1.5}`:                     "/protocol_version must be an integer",
		`{"key_window_seconds": "60"}`:                  "/key_window_seconds must be an integer",
		`{"class": 1}`:                                  "/class must be a string",
		`{"protocol_version": 1, "services": ["Ground"], "label_formats": ["pdf"]}`: `services has the code "Ground"`,
		`{"protocol_version": 1, "services": ["a"], "label_formats": ["gif"]}`:      "label_formats must list",
		declarationText(`, "class": "lookup"`):                                      "requires the operation lookup",
		declarationText(`, "class": "keyed", "key_window_secs": 60`):                "requires key_window_seconds",
		declarationText(`, "class": "keyed", "key_window_seconds": 99999999999`):    "requires key_window_seconds",
		declarationText(strings.Repeat(" ", connector.MaxDeclaration)):              "larger than 65536 bytes",
		declarationText(strings.Repeat(" ", 6<<20)):                                 "incomplete",
	} {
		s.declare(text)
		_, err := s.Refresh(t.Context())
		require.ErrorContains(t, err, want)
		require.Same(t, good, s.Declared())
	}
	d := declaration(t, `, "options": ["cod", "return", "return"], "limits": {"max_weight": 1}, "colour": 1`)
	require.Equal(t, []string{"options: cod", "colour", "limits.max_weight"}, d.Ignored)
	require.Equal(t, []carrier.Feature{carrier.FeatureReturn}, d.Options)
}

func TestDeclarationTakesNoRequestSlot(t *testing.T) {
	t.Parallel()
	s := newScripted(t, protocol.Config{Capabilities: classes()[simulator.Keyed]}, keyedFields)
	slots, p := 0, plainPurchase()
	ctx := carrier.WithRequestLimiter(t.Context(), func(context.Context) error { slots++; return nil })
	require.Equal(t, carrier.Bought, s.Buy(ctx, p).Outcome)
	require.Equal(t, 1, slots)
}

func TestNothingIsGivenUpWithoutADeclaration(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := newConnector(t, protocol.Config{BaseURL: "http://" + carriertest.Nowhere(t), Capabilities: classes()[simulator.Lookup]})
	require.True(t, connector.Undeclared(c))
	require.Equal(t, carrier.NotBought, c.Buy(ctx, plainPurchase()).Outcome)
	require.Equal(t, carrier.VoidUnknown, c.Void(ctx, carrier.VoidRequest{LabelID: "L1"}).State)
	require.Equal(t, carrier.ManifestNotCreated, c.Manifest(ctx, carrier.ManifestRequest{}).Outcome)
	_, err := c.Find(ctx, carrier.Query{Reference: "REF1"})
	require.ErrorContains(t, err, "declaration")
	_, err = c.Document(ctx, carrier.DocumentRequest{LabelID: "L1"})
	require.ErrorContains(t, err, "declaration")
	require.NotErrorIs(t, err, carrier.ErrNoDocument)
	require.ErrorContains(t, c.Probe(ctx), "declaration")
}

func TestGoodsAreSentOnlyIfDeclared(t *testing.T) {
	t.Parallel()
	p := plainPurchase()
	p.Shipment.DangerousGoods = carrier.LimitedQuantity
	for fields, want := range map[string]int{
		`, "ground_services": ["ground"]`:                                 0,
		`, "options": ["dangerous_goods"]`:                                0,
		`, "options": ["dangerous_goods"], "ground_services": ["ground"]`: 1,
	} {
		s := newScripted(t, protocol.Config{}, fields)
		s.Buy(t.Context(), p)
		require.Len(t, s.received(), want, fields)
	}
	_, err := connector.Parse([]byte(declarationText(`, "ground_services": ["road"]`)))
	require.ErrorContains(t, err, "ground_services")
}
