package conformance

import (
	"bytes"
	"encoding/base64"
	"encoding/json/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/test/accounts"
)

func inPieces(kind string, n int) carrier.Shipment {
	s := plain(kind)
	if kind == "shipengine" {
		s.Service = "ups_ground"
	}
	return carriertest.InPieces(s, n)
}

func parcelsOf(l carrier.Label) (parcels []carrier.ParcelRef) {
	for _, p := range l.Pieces {
		parcels = append(parcels, carrier.ParcelRef{LabelID: l.ID, PieceID: p.ID, TrackingNo: p.TrackingNo})
	}
	return parcels
}

// lastResponse returns the simulator's latest response, after edit has changed the object at a path of keys and indexes.
func lastResponse(t *testing.T, set *accounts.Set, edit func(node), keys ...any) []byte {
	t.Helper()
	exchanges := set.Exchanges()
	var root any
	require.NoError(t, json.Unmarshal(exchanges[len(exchanges)-1].Response, &root))
	at := root
	for _, key := range keys {
		if i, ok := key.(int); ok {
			at = at.([]any)[i]
		} else {
			at = at.(node)[key.(string)]
		}
	}
	edit(at.(node))
	body, err := json.Marshal(root)
	require.NoError(t, err)
	return body
}

func TestPiecesAreRefusedWhereTheyCannotBeHonoured(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	insured := func(s *carrier.Shipment, _ string) {
		(*s.Pieces)[1].InsuredValue = &carrier.Amount{Cents: 100_00, Currency: "USD"}
	}
	for name, tt := range map[string]struct {
		kind   string
		change func(*carrier.Shipment, string)
		want   string
	}{
		"USPS":                {"usps", func(*carrier.Shipment, string) {}, "/pieces"},
		"Easyship":            {"easyship", func(*carrier.Shipment, string) {}, "/pieces"},
		"ShipmentsOwnValue":   {"sim", options["Insurance"].change, "/insured_value"},
		"UPSReturn":           {"ups", options["Return"].change, "/pieces"},
		"UPSGroundSaver":      {"ups", func(s *carrier.Shipment, _ string) { s.Service = "93" }, "/pieces"},
		"FedExOverinsured":    {"fedex", func(s *carrier.Shipment, kind string) { toFrance(s, kind); insured(s, kind) }, "/pieces"},
		"EasyPostCustoms":     {"easypost", toFrance, "/pieces"},
		"EasyPostInsurance":   {"easypost", insured, "/pieces/1/insured_value"},
		"EasyPostReturn":      {"easypost", options["Return"].change, "/return"},
		"ShipEnginePostal":    {"shipengine", func(s *carrier.Shipment, _ string) { s.Service = "usps_priority_mail" }, "/pieces"},
		"ShipEnginePackaging": {"shipengine", options["Packaging"].change, "/packaging"},
	} {
		s := inPieces(tt.kind, 2)
		tt.change(&s, tt.kind)
		_, _, problems := set.Normalize(tt.kind, s, "", time.Now())
		require.Equal(t, tt.want, pointers(problems), name)
	}
}

func TestAPostalShipEngineAccountOffersNoPieces(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, "carrier_id: se-1", "carrier_id: se-1, services: [usps_ground_advantage]")
	require.Zero(t, set.Adapter("shipengine").(carrier.MultiPiece).MaxPieces())
}

func TestPiecesAreNormalized(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), plain("sim")
	s.Dimensions, s.WeightG = nil, 0
	s.Pieces = &carrier.Pieces{
		{WeightG: 454, Exact: carrier.Measures{Weight: carrier.Pound}},
		{WeightG: 60_000, InsuredValue: &carrier.Amount{Cents: 100, Currency: "usd"}},
		{WeightG: 60_000},
	}
	clean, changed, problems := set.Normalize("sim", s, "", time.Now())
	require.Empty(t, problems, "the weight limit applies to each piece")
	require.Contains(t, changed, "/pieces/1/insured_value/currency")
	require.Equal(t, "usd", (*s.Pieces)[1].InsuredValue.Currency, "the caller's pieces are not modified")
	require.EqualValues(t, 120_454, clean.WeightG)
	require.Equal(t, 120*carrier.Kilogram+carrier.Pound, clean.Measures().Weight)
	again, changed, _ := set.Normalize("sim", clean, "", time.Now())
	require.Equal(t, clean, again)
	require.Empty(t, changed)
}

func TestOptionsReachEveryPiece(t *testing.T) {
	t.Parallel()
	for kind, paths := range map[string]struct{ pieces, value, all string }{
		"ups":        {"ShipmentRequest.Shipment.Package", "PackageServiceOptions.DeclaredValue.MonetaryValue", "PackageServiceOptions.DeliveryConfirmation Packaging.Code ReferenceNumber.1 Dimensions"},
		"fedex":      {"requestedShipment.requestedPackageLineItems", "declaredValue.amount", "packageSpecialServices.signatureOptionType customerReferences.1 dimensions"},
		"easypost":   {"order.shipments", "", "options.delivery_confirmation options.print_custom_1 options.label_format parcel.length reference"},
		"shipengine": {"shipments.0.packages", "insured_value.amount", "label_messages.reference1 dimensions"},
	} {
		set, s := accounts.Start(t), inPieces(kind, 3)
		s.Signature, s.References[0] = carrier.SignatureAdult, "PO-1"
		if paths.value != "" {
			(*s.Pieces)[1].InsuredValue = &carrier.Amount{Cents: 250_00, Currency: "USD"}
		}
		bought(t, set.Buy(t.Context(), kind, s))
		var pieces []gjson.Result
		for _, e := range set.Exchanges() {
			pieces = append(pieces, gjson.GetBytes(e.Request, paths.pieces).Array()...)
		}
		require.Len(t, pieces, 3, kind)
		for i, piece := range pieces {
			for field := range strings.FieldsSeq(paths.all) {
				require.True(t, piece.Get(field).Exists(), "%s: piece %d lacks %s", kind, i, field)
			}
			require.Equal(t, i == 1 && paths.value != "", piece.Get(paths.value).Float() == 250, kind)
		}
	}
}

func TestFedExLineItemLimit(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), inPieces("fedex", carrier.MaxPieces)
	for i := range 30 {
		(*s.Pieces)[i].WeightG = 1000 + int64(i)
	}
	require.Equal(t, "/pieces", pointers(set.Adapter("fedex").Check(s)))
	(*s.Pieces)[1] = (*s.Pieces)[0]
	require.Empty(t, set.Adapter("fedex").Check(s))
	require.Len(t, bought(t, set.Buy(t.Context(), "fedex", s)).Pieces, carrier.MaxPieces)
}

func TestFedExPieceResponses(t *testing.T) {
	t.Parallel()
	buy := func(pieces int, edit func(shipment node, pieces []any)) (original carrier.Label, r carrier.Result) {
		set, p := accounts.Start(t), carrier.Purchase{Reference: "REF1", Shipment: inPieces("fedex", pieces)}
		original = bought(t, set.Adapter("fedex").Buy(t.Context(), p))
		set.Respond("/shipments", http.StatusOK, lastResponse(t, set, func(n node) { edit(n, n["pieceResponses"].([]any)) }, "output", "transactionShipments", 0))
		return original, set.Adapter("fedex").Buy(t.Context(), p)
	}
	original, r := buy(3, func(_ node, pieces []any) { slices.Reverse(pieces) })
	require.Equal(t, original, bought(t, r), "pieces are ordered by their sequence numbers")

	_, r = buy(3, func(shipment node, _ []any) { delete(shipment, "completedShipmentDetail") })
	require.True(t, bought(t, r).CostUnknown, "a piece's amount may be a share or the total")

	_, r = buy(3, func(_ node, pieces []any) { pieces[2].(node)["successful"] = false })
	require.Equal(t, carrier.CodeMissingPieces, r.Code)

	_, r = buy(3, func(_ node, pieces []any) { pieces[2] = pieces[1] })
	require.Equal(t, carrier.CodeMissingPieces, r.Code)

	large := base64.StdEncoding.EncodeToString(append([]byte("^XA"), bytes.Repeat([]byte{' '}, 200<<10)...))
	_, r = buy(carrier.MaxPieces, func(_ node, pieces []any) {
		for _, piece := range pieces {
			piece.(node)["packageDocuments"] = []node{{"encodedLabel": large}}
		}
	})
	require.Len(t, bought(t, r).Pieces[39].Document.Content, 3+200<<10, "the response exceeds the limit for one parcel")
}

func TestFedExSearchSeparatesReplacedShipments(t *testing.T) {
	t.Parallel()
	for _, service := range []string{"FEDEX_GROUND", "FEDEX_2_DAY"} {
		set, c := startFedExTracking(t)
		p := carrier.Purchase{Reference: "REF1", Shipment: inPieces("fedex", 3)}
		p.Shipment.Service = service
		first := bought(t, c.Buy(t.Context(), p))
		require.Equal(t, carrier.Voided, c.Void(t.Context(), carrier.VoidRequest{LabelID: first.ID}).State)
		second := bought(t, c.Buy(t.Context(), p))
		found, err := c.Search(t.Context(), carrier.Query{Reference: "REF1", Shipment: p.Shipment})
		require.NoError(t, err)
		require.Len(t, found, 2)
		require.Equal(t, []bool{true, false}, []bool{found[0].Voided, found[1].Voided})
		require.Equal(t, parcelsOf(first), parcelsOf(found[0]))
		require.Equal(t, parcelsOf(second), parcelsOf(found[1]))

		require.NoError(t, set.Sim.Scan(second.Pieces[2].TrackingNo))
		_, err = c.Search(t.Context(), carrier.Query{Reference: "REF1", Shipment: p.Shipment})
		require.ErrorIs(t, err, carrier.ErrInconclusive, "a shipment with a scanned piece must not be replaced")
	}
}

func TestUPSSearchJoinsTrackedPackages(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), inPieces("ups", 3)
	c := set.Adapter("ups")
	first := bought(t, c.Buy(t.Context(), carrier.Purchase{Reference: "REF1", Shipment: s}))
	require.Equal(t, carrier.Voided, c.Void(t.Context(), carrier.VoidRequest{LabelID: first.ID}).State)
	second := bought(t, c.Buy(t.Context(), carrier.Purchase{Reference: "REF1", Shipment: s})) // Recovery by reference is now ambiguous.

	found, err := searchUPS(t, set, "REF1", s)
	require.NoError(t, err)
	require.Len(t, found, 2)
	require.True(t, found[0].Voided)
	require.Equal(t, parcelsOf(first), parcelsOf(found[0]))
	require.Equal(t, second.Pieces, found[1].Pieces)

	set.Respond("/recovery", http.StatusServiceUnavailable, nil)
	found, err = searchUPS(t, set, "REF1", s)
	require.NoError(t, err)
	require.Len(t, found, 2)
	require.Equal(t, parcelsOf(second), parcelsOf(found[1]))
}

func TestUPSPartialVoidStaysOpen(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	set.Respond("/void", http.StatusOK, []byte(`{"VoidShipmentResponse": {"SummaryResult": {"Status": {"Code": "1"}},
		"PackageLevelResults": [{"Status": {"Code": "1"}}, {"Status": {"Code": "0"}}]}}`))
	require.Equal(t, carrier.VoidUnknown, set.Adapter("ups").Void(t.Context(), carrier.VoidRequest{LabelID: "1ZA123450300000011"}).State)
}

func TestEasyPostOrderHasOnePriceAtACourier(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t, "carrier: USPS", "carrier: UPS, carrier_account: ca_2"), inPieces("easypost", 3)
	s.Service = "Ground"
	label := bought(t, set.Buy(t.Context(), "easypost", s))
	require.Equal(t, set.Sim.Entries()[0].AmountCents, label.Cost.Cents)
	require.Contains(t, set.Sent(), `"carrier_accounts":[{"id":"ca_2"}]`)
}

func TestEasyPostPartlyBoughtOrder(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t, "lookup_processing: 1s", "lookup_processing: 1h"), inPieces("easypost", 3)
	c, label := set.Adapter("easypost"), bought(t, set.Buy(t.Context(), "easypost", s))
	partial := lastResponse(t, set, func(piece node) {
		piece["postage_label"], piece["tracking_code"], piece["selected_rate"] = nil, nil, nil
	}, "shipments", 2)
	set.Intercept(func(r *http.Request) (int, []byte) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/buy"):
			return http.StatusUnprocessableEntity, []byte(`{"error": {"code": "SHIPMENT.POSTAGE.FAILURE"}}`)
		case strings.HasSuffix(r.URL.Path, label.ID):
			return http.StatusOK, partial
		}
		return 0, nil
	})

	r := c.Buy(t.Context(), carrier.Purchase{Reference: label.Reference, RemoteID: label.ID, Shipment: s})
	require.Equal(t, carrier.Unknown, r.Outcome, "the refusal concerned only the last piece")
	require.Equal(t, carrier.CodeMissingPieces, r.Code)
	require.Len(t, r.Label.Pieces, 2)

	for _, remoteID := range []string{label.ID, ""} {
		q := carrier.Query{Reference: label.Reference, RemoteID: remoteID, Shipment: s, Since: time.Now()}
		_, err := c.Find(t.Context(), q)
		require.Error(t, err, "the purchase may still be running")

		q.Since = q.Since.Add(-2 * time.Hour)
		found, err := c.Find(t.Context(), q)
		require.NoError(t, err)
		require.Len(t, found, 1)
		require.Len(t, found[0].Pieces, 2)
		require.True(t, found[0].CostUnknown)
	}
}

func TestEasyPostPartlyRefundedOrder(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	c, label := set.Adapter("easypost"), bought(t, set.Buy(t.Context(), "easypost", inPieces("easypost", 3)))
	void := func(refused int) carrier.VoidResult {
		set.Intercept(func(r *http.Request) (int, []byte) {
			if refused >= 0 && strings.HasSuffix(r.URL.Path, label.Pieces[refused].ID+"/refund") {
				return http.StatusUnprocessableEntity, []byte(`{"error": {"code": "SHIPMENT.REFUND.UNAVAILABLE"}}`)
			}
			return 0, nil
		})
		return c.Void(t.Context(), carrier.VoidRequest{LabelID: label.ID})
	}
	shown := func() carrier.Label {
		found, err := c.Find(t.Context(), carrier.Query{Reference: label.Reference})
		require.NoError(t, err)
		require.Len(t, found, 1)
		return found[0]
	}
	require.Equal(t, carrier.VoidRefused, void(0).State)
	require.Len(t, shown().Pieces, 3, "a refusal of the first piece leaves the shipment whole")

	for range 2 {
		partly := void(1)
		require.Equal(t, carrier.VoidUnknown, partly.State)
		require.Equal(t, "partly_voided", partly.Code)
	}
	require.False(t, shown().Voided)
	require.Len(t, shown().Pieces, 1)

	require.Equal(t, carrier.Voided, void(-1).State)
	require.True(t, shown().Voided)
}

func TestEasyPostOrderIsFoundByThePieceOfASettlement(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	c, label := set.Adapter("easypost"), bought(t, set.Buy(t.Context(), "easypost", inPieces("easypost", 3)))
	pieces, err := c.(carrier.PieceFetcher).PieceDocuments(t.Context(), carrier.DocumentRequest{LabelID: label.Pieces[1].ID, Format: carrier.PDF})
	require.NoError(t, err)
	require.Len(t, pieces, 3)

	require.Equal(t, carrier.Voided, c.Void(t.Context(), carrier.VoidRequest{LabelID: label.Pieces[1].ID, MultiPiece: true}).State)
	found, err := c.Find(t.Context(), carrier.Query{Reference: label.Reference})
	require.NoError(t, err)
	require.True(t, found[0].Voided, "every piece is refunded")

	single := bought(t, set.Buy(t.Context(), "easypost", plain("easypost")))
	require.Equal(t, carrier.VoidUnknown, c.Void(t.Context(), carrier.VoidRequest{LabelID: single.ID, MultiPiece: true}).State)
}
