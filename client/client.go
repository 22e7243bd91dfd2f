// Package client buys shipping labels through Waybill, from Go, each of them exactly once:
//
//	waybill, err := client.New(client.Config{URL: os.Getenv("WAYBILL_URL"), APIKey: os.Getenv("WAYBILL_API_KEY")})
//	if err != nil {
//		return err
//	}
//	label, err := waybill.Buy(ctx, client.LabelRequest{
//		Shop: "example", OrderID: 1001, ParcelNo: 1, Service: "ground", WeightG: 1450,
//		ShipTo: client.Address{Name: "Ada Jones", Street1: "12 Elm Street", City: "Portland", State: "OR", PostalCode: "97205", Country: "US"},
//	})
//	if err != nil {
//		return err // Unless it is client.ErrRefused, retry the same call later.
//	}
//	fmt.Println("bought:", label.TrackingNo)
//
// The idempotency key is derived from the shop, order, parcel and version. Retries from any process
// therefore return the same label, and the caller stores nothing between them.
//
// After the purchase, [Client.ShopOrder] says which parcels may ship, [ShopOrder.Replacement] and [ShopOrder.Return] prepare
// further labels, and [Client.Stop] cancels everything. [Client.Check] validates an order without buying it.
//
// Every method is safe to repeat. Methods retry network errors and temporary failures until their
// context ends, so give it a deadline. Every error is one of [ErrRefused], [ErrInDoubt] and [ErrAgain].
package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
)

// Config configures a Client.
type Config struct {
	// URL is the API's base URL, such as http://127.0.0.1:8080. It may include a path prefix.
	URL string

	// APIKey is the caller's key, wb_live_…, with the scopes labels:write and labels:read.
	APIKey string

	// WaitOutDoubt makes Buy keep waiting while a purchase is in doubt. By default Buy returns
	// ErrInDoubt, because a manual review can take hours.
	WaitOutDoubt bool

	// Transport defaults to http.DefaultTransport, which keeps two idle connections. Raise
	// MaxIdleConnsPerHost for more concurrent purchases.
	Transport http.RoundTripper
}

// Client calls the Waybill API as one caller. It is safe for concurrent use.
type Client struct {
	cfg  Config
	base string
	http *http.Client
}

// New validates cfg and returns a Client. It opens no connection.
func New(cfg Config) (*Client, error) {
	u, err := url.Parse(cfg.URL)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Host == "", u.RawQuery != "", u.Fragment != "":
		// The error omits the URL, which may contain a password.
		return nil, errors.New("the URL of Waybill must be like http://127.0.0.1:8080")
	case cfg.APIKey == "":
		return nil, errors.New("the API key is missing")
	}
	return &Client{
		cfg:  cfg,
		base: strings.TrimSuffix(cfg.URL, "/"),
		http: &http.Client{
			Transport: cfg.Transport,
			// Waybill never redirects, and following a redirect could disclose the order and the API key.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

// labelPath returns the path of a label, or of a resource below it.
func labelPath(id string, of ...string) string {
	return strings.Join(append([]string{"/v1/labels", url.PathEscape(id)}, of...), "/")
}

// ask sends a request, with retries, and decodes its JSON response.
func ask[T answer](ctx context.Context, c *Client, r request) (T, error) {
	var told T
	r.read = readJSON(&told)
	if err := c.do(ctx, r); err != nil {
		var none T
		return none, err
	}
	return told, nil
}
