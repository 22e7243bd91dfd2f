// Package usps simulates the USPS Labels API, version 3: domestic, return and international labels.
package usps

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const (
	name      = "usps"
	keyHeader = "X-Idempotency-Key"

	// keyParameter is how errors name the key.
	keyParameter = "Header: " + keyHeader

	// jsonMediaType selects a JSON response. The default at USPS is multipart, which is not simulated.
	jsonMediaType = "application/vnd.usps.labels+json"
)

type server struct {
	*core.Carrier

	mu        sync.Mutex
	reprints  map[string]int         // by label id; reset by a restart
	payers    map[string]paymentRole // by payment token
	processed map[string]bool        // by label id, for labels on a SCAN form
}

// Register adds the dialect's routes to mux.
func Register(mux *http.ServeMux, c *core.Carrier) {
	s := &server{Carrier: c, reprints: map[string]int{}, payers: map[string]paymentRole{}, processed: map[string]bool{}}
	mux.HandleFunc("POST /usps/oauth2/v3/token", s.token)
	wire.Routes{
		"POST /usps/payments/v3/payment-authorization": s.authorizePayment,
		"POST /usps/shipments/v3/options/search":       s.Rating(failures, s.rates),
		"POST /usps/scan-forms/v3/scan-form":           s.scanForm,
		"POST /usps/tracking/v3r2/tracking":            s.track,
	}.Require(s.HasBearer(name), noAccessToken).Register(mux)
	wire.Routes{
		"POST /usps/labels/v3/label":                          s.buy,
		"DELETE /usps/labels/v3/label":                        s.byKey(s.cancel),
		"DELETE /usps/labels/v3/label/{trackingNumber}":       s.byTrackingNo(s.cancel),
		"POST /usps/labels/v3/label-reprint":                  s.byKey(s.reprint),
		"POST /usps/labels/v3/label-reprint/{trackingNumber}": s.byTrackingNo(s.reprint),
		"POST /usps/labels/v3/return-label":                   s.buy,

		"POST /usps/international-labels/v3/international-label":                          s.buy,
		"DELETE /usps/international-labels/v3/international-label":                        s.byKey(s.cancel),
		"DELETE /usps/international-labels/v3/international-label/{trackingNumber}":       s.byTrackingNo(s.cancel),
		"POST /usps/international-labels/v3/international-label-reprint":                  s.byKey(s.reprint),
		"POST /usps/international-labels/v3/international-label-reprint/{trackingNumber}": s.byTrackingNo(s.reprint),
	}.Require(available, unavailableInSandbox).Require(s.hasPaymentToken, noPaymentToken).Require(s.HasBearer(name), noAccessToken).Register(mux)
}

var dialect = core.Dialect{
	Name:      name,
	Status:    http.StatusOK,
	Label:     func(_ *http.Request, charge ledger.Record) any { return newLabel(charge, charge.Order.Format) },
	Failures:  failures,
	AssignIDs: core.TrackingNoAsID,
	Paths: &core.Paths{
		From:    "fromAddress",
		To:      "toAddress",
		Address: "[firstName,lastName] firm streetAddress secondaryAddress city [state,province] [ZIPCode,postalCode] countryISOAlpha2Code",
		Return:  "returnAddress",
		Goods:   `packageDescription.extraServices.#(<900)#`,
		Printed: "packageDescription.customerReference.#.referenceNumber",
		Customs: "customsForm",

		Unchecked: "toAddress.ignoreBadAddress",
	},
}

// readKey returns the idempotency key, or responds with an error. In keyed mode a repeated key returns
// the same label. In lookup mode it sells another, but finds the label. Blind mode ignores it.
func (s *server) readKey(w http.ResponseWriter, r *http.Request) (key string, ok bool) {
	key = r.Header.Get(keyHeader)
	if key != "" && !s.Blind() && !wire.IsUUID(key) {
		refuse(w, http.StatusBadRequest, "", keyHeader, "The key must be a UUID.")
		return "", false
	}
	return key, true
}

func (s *server) buy(w http.ResponseWriter, r *http.Request) {
	key, ok := s.readKey(w, r)
	if !ok {
		return
	}
	if r.Header.Get("Accept") != jsonMediaType {
		refuse(w, http.StatusNotAcceptable, "", "Accept", "The simulator answers in "+jsonMediaType+" only.")
		return
	}
	var body orderRequest
	raw, err := wire.ReadJSON(w, r, &body)
	if err != nil {
		refuse(w, http.StatusBadRequest, "", "body", err.Error())
		return
	}
	route, d := r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:], dialect
	switch {
	case route == internationalRoute:
		d.Status, d.AssignIDs = http.StatusCreated, func(r *ledger.Record) {
			r.TrackingNo = fmt.Sprintf("CS%09dUS", (r.At.Unix()+r.Seq)%1e9)
			r.LabelID = r.TrackingNo
		}
	case route == returnRoute && body.Package != nil: // a return has neither field
		body.Package.MailingDate, body.Package.DestinationEntry = s.Now().Format(time.DateOnly), "NONE"
	}
	if parameter, detail := body.validate(s.Now(), route); parameter != "" {
		refuse(w, http.StatusBadRequest, "", parameter, detail)
		return
	}
	f := readFacts(route, raw)
	if broken := f.brokenRule(); broken != nil {
		refuse(w, http.StatusBadRequest, broken.code, broken.parameter, broken.detail)
		return
	}
	o := ledger.Order{
		Service: body.Package.MailClass,
		WeightG: wire.Grams(body.Package.Weight, wire.Pound),
		Format:  formats[body.ImageInfo.ImageType],
	}
	// By default, a domestic label shares a letter-size page with its receipt.
	if classes[o.Service] == "label" && o.Format != "zpl" && cmp.Or(body.ImageInfo.ReceiptOption, "SAME_PAGE") == "SAME_PAGE" {
		o.Paper = ledger.Letter
	}
	if references := body.Package.CustomerReference; len(references) > 0 {
		o.Reference = references[0].ReferenceNumber
	}
	payer := s.payer(r)
	s.Sell(w, r, inEnvironment(r, core.Purchase{
		Dialect: d, Order: o, Key: key, Digest: core.Digest(raw), Request: wire.Encode(body), Payer: payer.AccountNumber,
		AdjustCents: f.prepaid().total() - payer.discount(route) - f.cubicDiscount(),
	}))
}
