// Command example buys one label. Running it again, even after a crash, prints the same label.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"waybill/client"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	err := buy(ctx)
	cancel()
	if err != nil {
		fmt.Fprintln(os.Stderr, "example:", err)
		os.Exit(1)
	}
}

func buy(ctx context.Context) error {
	waybill, err := client.New(client.Config{URL: os.Getenv("WAYBILL_URL"), APIKey: os.Getenv("WAYBILL_API_KEY")})
	if err != nil {
		return err
	}
	label, err := waybill.Buy(ctx, client.LabelRequest{
		Shop: "example", OrderID: 1001, ParcelNo: 1, Service: "ground", WeightG: 1450,
		ShipTo: client.Address{Name: "Ada Jones", Street1: "12 Elm Street", City: "Portland", State: "OR", PostalCode: "97205", Country: "US"},
	})
	if err != nil {
		return err // Unless it is client.ErrRefused, retry the same call later.
	}
	fmt.Println("bought:", label.TrackingNo)
	return nil
}
