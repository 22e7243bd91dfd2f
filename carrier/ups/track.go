package ups

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/calendar"
	"waybill/carrier/internal/carrierhttp"
)

// codeNotTracked is the warning with which a 200 reports a miss.
const codeNotTracked = "TW0001"

type trackingResponse struct {
	Response struct {
		Shipments []trackedShipment `json:"shipment"`
	} `json:"trackResponse"`
}

type trackedShipment struct {
	Packages []trackedPackage `json:"package"`
	Warnings []wireError      `json:"warnings"`
}

type trackedPackage struct {
	TrackingNo string             `json:"trackingNumber"`
	References []trackedReference `json:"referenceNumber"`
	Status     trackedStatus      `json:"currentStatus"`

	// Activity has the latest event first.
	Activity []struct {
		Status trackedStatus `json:"status"`
	} `json:"activity"`

	// Count is the number of packages in the shipment.
	Count int `json:"packageCount"`

	Addresses carrierhttp.Optional[[]packageAddress] `json:"packageAddress"`
}

type trackedReference struct {
	Number string `json:"number"`
}

type trackedStatus struct {
	Type       string `json:"type"`
	Code       string `json:"code"`
	StatusCode string `json:"statusCode"`
}

// voided checks the activity type, the manifest code and the status code, each of which can show a void.
func (s trackedStatus) voided() bool {
	return s.Type == "MV" || s.Code == "VP" || s.Code == "007" || s.StatusCode == "007"
}

// matches reports whether the package can be ours. UPS does not always show a package's references.
func (p trackedPackage) matches(reference string) bool {
	ours := func(r trackedReference) bool { return strings.EqualFold(clean(r.Number), reference) }
	return strings.HasPrefix(p.TrackingNo, "1Z") && trackingPattern.MatchString(p.TrackingNo) &&
		(len(p.References) == 0 || slices.ContainsFunc(p.References, ours))
}

// track returns the packages that the Tracking API shows under the reference, without documents.
func (a *Adapter) track(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	answer, err := a.askTracking(ctx, q)
	var body trackingResponse
	switch code := readError(answer).Code; {
	case err != nil:
		return nil, fmt.Errorf("tracking by reference: %w", err)
	case answer.Status == http.StatusNotFound && code != "":
		return nil, nil
	case answer.Status == http.StatusUnauthorized, answer.Status == http.StatusForbidden:
		return nil, fmt.Errorf("tracking by reference was refused (%s); add the Tracking API to the UPS application", cmp.Or(code, answer.Code()))
	case answer.Status != http.StatusOK:
		return nil, fmt.Errorf("tracking error %s: %w", cmp.Or(code, answer.Code()), answer.Err())
	case !answer.Decode(&body) || body.Response.Shipments == nil:
		return nil, errors.New("the tracking response is not readable")
	}
	return a.trackedLabels(body.Response.Shipments, q.Reference)
}

func (a *Adapter) trackedLabels(shipments []trackedShipment, reference string) ([]carrier.Label, error) {
	var labels []carrier.Label
	var warning error
	for _, shipment := range shipments {
		for _, p := range shipment.Packages {
			if p.matches(reference) {
				l := a.foundLabel(p.TrackingNo, reference)
				if first := shipment.Packages[0]; p.Count > 1 && first.matches(reference) {
					l.ID = first.TrackingNo
				}
				l.Voided = p.Status.voided() || len(p.Activity) > 0 && p.Activity[0].Status.voided()
				l.ShipTo = p.recipient()
				labels = append(labels, l)
			}
		}
		for _, w := range shipment.Warnings {
			if w.Code != codeNotTracked {
				warning = fmt.Errorf("tracking warning %s", carrier.Sanitise(w.Code))
			}
		}
	}
	if len(labels) == 0 {
		return nil, warning
	}
	return labels, nil
}

// askTracking keeps the token after a 401, which an application without the Tracking API always gets.
func (a *Adapter) askTracking(ctx context.Context, q carrier.Query) (carrierhttp.Answer, error) {
	token, err := a.tokens.Token(ctx)
	if err != nil {
		return carrierhttp.Answer{}, err
	}
	from, to := pickupRange(q, time.Now()) //nolint:forbidigo // UPS uses the real calendar.
	req := a.client.Request(ctx, http.MethodGet, "api", "track", "v1", "reference", "details", q.Reference)
	req.URL.RawQuery = url.Values{"shipperNum": {a.cfg.Account}, "fromPickUpDate": {from}, "toPickUpDate": {to}}.Encode()
	req.Header.Set("Authorization", "Bearer "+token)
	return a.sendTracking(req)
}

func (a *Adapter) sendTracking(req *http.Request) (carrierhttp.Answer, error) {
	req.Header.Set("transId", rand.Text())
	req.Header.Set("transactionSrc", "waybill")
	return a.client.Do(req)
}

// pickupRange widens UPS's default, the past 14 days, to cover the purchase and the ship date in any
// time zone.
func pickupRange(q carrier.Query, now time.Time) (from, to string) {
	days := []time.Time{now.AddDate(0, 0, -13), now}
	if !q.Since.IsZero() {
		days = append(days, q.Since)
	}
	if shipDate, err := time.Parse(time.DateOnly, q.Shipment.ShipDate); err == nil {
		days = append(days, shipDate)
	} else {
		days = append(days, now.AddDate(0, 0, calendar.MaxDaysAhead))
	}
	slices.SortFunc(days, time.Time.Compare)
	const layout = "20060102"
	return days[0].UTC().AddDate(0, 0, -1).Format(layout), days[len(days)-1].UTC().AddDate(0, 0, 1).Format(layout)
}
