package client_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"time"

	"waybill/client"
)

// standIn answers in Waybill's place, so that the examples print the same wherever they run. With the service itself the
// package is tested in e2e.
func standIn(answer http.HandlerFunc) (waybill *client.Client, end func()) {
	service := httptest.NewServer(answer)
	waybill, err := client.New(client.Config{URL: service.URL, APIKey: "wb_live_example"})
	if err != nil {
		panic(err)
	}
	return waybill, service.Close
}

// The answer to an order is lost. The client asks again with the same key, which is the parcel's, and is told what the
// first request has bought.
func Example() {
	orders := 0
	waybill, end := standIn(func(w http.ResponseWriter, r *http.Request) {
		fmt.Println("ordered:", r.Header.Get("Idempotency-Key"))
		if orders++; orders == 1 {
			panic(http.ErrAbortHandler) // The label is bought, and the connection breaks.
		}
		w.Header().Set("Idempotent-Replayed", "true")
		w.WriteHeader(http.StatusCreated)
		fmt.Fprint(w, `{"label_id": "0198c0de", "tracking_no": "SIM000000000017", "cost_cents": 725, "currency": "USD"}`)
	})
	defer end()

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	label, err := waybill.Buy(ctx, client.LabelRequest{
		Shop: "example", OrderID: 1001, ParcelNo: 1, Service: "ground", WeightG: 1450,
		ShipTo: client.Address{Name: "Ada Jones", Street1: "12 Elm Street", City: "Portland", State: "OR", PostalCode: "97205", Country: "US"},
	})
	fmt.Println("bought:", label.TrackingNo, err)
	// Output:
	// ordered: label:example/1001:1:v1
	// ordered: label:example/1001:1:v1
	// bought: SIM000000000017 <nil>
}

// What the carrier has refused is corrected, and ordered as the next version of the parcel's label.
func ExampleLabelRequest_NextVersion() {
	waybill, end := standIn(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprint(w, `{"code": "carrier_rejected", "status": 422, "detail": "The carrier refused the shipment.",
			"carrier_code": "ADDRESS", "carrier_message": "no such street"}`)
	})
	defer end()

	order := client.LabelRequest{Shop: "example", OrderID: 1001, ParcelNo: 1, Service: "ground", WeightG: 1450}
	_, err := waybill.Buy(context.Background(), order)
	fmt.Println(err)
	if errors.Is(err, client.CarrierRejected) {
		corrected := order.NextVersion()
		corrected.ShipTo.Street1 = "12 Elm Street"
		fmt.Println("next:", corrected.IdempotencyKey())
	}
	// Output:
	// buying label:example/1001:1:v1: carrier_rejected: The carrier refused the shipment.; the carrier said ADDRESS no such street
	// next: label:example/1001:1:v2
}

// A list is fetched page by page, as far as the loop goes.
func ExampleClient_Labels() {
	waybill, end := standIn(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("cursor") == "" {
			fmt.Fprint(w, `{"labels": [{"tracking_no": "SIM000000000017"}], "next_cursor": "c1"}`)
		} else {
			fmt.Fprint(w, `{"labels": [{"tracking_no": "SIM000000000025"}]}`)
		}
	})
	defer end()

	for label, err := range waybill.Labels(context.Background(), client.LabelFilter{Shop: "example", OrderID: 1001}) {
		if err != nil {
			fmt.Println(err)
			break
		}
		fmt.Println(label.TrackingNo)
	}
	// Output:
	// SIM000000000017
	// SIM000000000025
}

// A label is changed by what was read of it. Whoever is overtaken reads it again, and decides again.
func ExampleClient_Revise() {
	revision := 7
	waybill, end := standIn(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPatch && revision == 7 {
			revision++ // Somebody else was faster.
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusPreconditionFailed)
			fmt.Fprint(w, `{"code": "precondition_failed"}`)
			return
		}
		if r.Method == http.MethodPatch {
			fmt.Println("changed:", r.Header.Get("If-Match"))
		}
		fmt.Fprintf(w, `{"label_id": "0198c0de", "revision": %d}`, revision)
	})
	defer end()

	for {
		label, err := waybill.Label(context.Background(), "0198c0de")
		if err == nil {
			_, err = waybill.Revise(context.Background(), label, client.Change{Note: new("ring twice")})
		}
		if !errors.Is(err, client.PreconditionFailed) {
			fmt.Println(err)
			break
		}
	}
	// Output:
	// changed: "v8"
	// <nil>
}
