package fedex

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/internal/timezone"
)

// searchTypes are the types under which tracking may file a purchase's CUSTOMER_REFERENCE.
var searchTypes = []string{"CUSTOMER_REFERENCE", "SHIPPER_REFERENCE"}

const (
	// maxSearchDays keeps a range within FedEx's limit of 30 days, whether or not it counts both ends.
	maxSearchDays = 29

	// maxSearchRanges bounds the requests of one search. The ranges cover about a year.
	maxSearchRanges = 12

	// fedexZone is the time zone of FedEx's head office.
	fedexZone = "America/Chicago"
)

// Search implements [carrier.Searcher] with tracking by reference. If a parcel has been scanned, or FedEx
// has several matches and does not name them, it returns the labels found and [carrier.ErrInconclusive].
//
// No error is a [carrier.AccountError], because tracking has its own credentials and quota.
func (a *Adapter) Search(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if a.tracking == nil {
		return nil, carrier.ErrNoLookup
	}
	rows, failure := a.trackRanges(ctx, q)
	labels, err := a.matches(q, rows)
	if len(labels) > 0 || err != nil {
		return labels, err // A match stands even if another request failed.
	}
	return nil, failure
}

// trackRanges searches every range under every type. With an error, it returns the rows that it has received.
func (a *Adapter) trackRanges(ctx context.Context, q carrier.Query) (rows []trackResult, _ error) {
	now := a.tracking.Now()
	ranges, complete := searchRanges(q, now)
	for _, r := range ranges {
		for _, referenceType := range searchTypes {
			found, err := a.track(ctx, q.Reference, referenceType, r.begin, r.end)
			if errors.Is(err, errFutureRange) {
				// FedEx lists this error, although its own default range ends tomorrow.
				r.end = timezone.In(now, fedexZone).Format(time.DateOnly)
				found, err = a.track(ctx, q.Reference, referenceType, min(r.begin, r.end), r.end)
			}
			if rows = append(rows, found...); err != nil {
				return rows, err
			}
		}
	}
	if !complete {
		return rows, errors.New("the purchase may be older than the year of ship dates that was searched")
	}
	return rows, nil
}

// dateRange includes both of its dates.
type dateRange struct{ begin, end string }

// searchRanges returns the ship dates that a label can have, newest first, with a day's margin for time zones. FedEx
// replaces a past ship date with the day of the purchase, which may be any day up to today.
func searchRanges(q carrier.Query, now time.Time) (ranges []dateRange, complete bool) {
	last := now.UTC()
	if planned, err := time.Parse(time.DateOnly, q.Shipment.ShipDate); err == nil && planned.After(last) {
		last = planned
	}
	last = last.AddDate(0, 0, 1)
	first := last.AddDate(0, 0, -maxSearchDays).Format(time.DateOnly)
	if !q.Since.IsZero() && q.Since.Before(last) {
		first = q.Since.UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	}
	for ; !complete && len(ranges) < maxSearchRanges; last = last.AddDate(0, 0, -maxSearchDays-1) {
		begin := max(first, last.AddDate(0, 0, -maxSearchDays).Format(time.DateOnly))
		ranges, complete = append(ranges, dateRange{begin, last.Format(time.DateOnly)}), begin == first
	}
	return ranges, complete
}

// track makes one request and returns its rows, except those that report a miss.
func (a *Adapter) track(ctx context.Context, reference, referenceType, begin, end string) ([]trackResult, error) {
	answer, err := a.askTracking(ctx, "referencenumbers", object{
		"includeDetailedScans": true,
		"referencesInformation": object{
			"type": referenceType, "value": reference, "accountNumber": a.cfg.Account, "shipDateBegin": begin,
			"shipDateEndDate": end, // the name in the schema
			"shipDateEnd":     end, // the name in the example and the descriptions
		},
	})
	if err != nil {
		return nil, fmt.Errorf("tracking by reference: %w", err)
	}
	if answer.Status == http.StatusTooManyRequests {
		return nil, carrier.ErrSearchThrottled
	}
	return readTracking(answer)
}

// askTracking calls the Track API. No error is a [carrier.AccountError].
func (a *Adapter) askTracking(ctx context.Context, route string, body object) (carrierhttp.Answer, error) {
	answer, err := a.tracking.Do(ctx, http.MethodPost, body, "track", "v1", route)
	if err == nil && (answer.Status == http.StatusUnauthorized || answer.Status == http.StatusForbidden) {
		code := answer.Code()
		if listed := readErrors(answer); len(listed) > 0 {
			code = carrier.Sanitise(listed[0].Code)
		}
		return answer, fmt.Errorf("%w (%s): tracking_client_id must name a project with the Track API", carrier.ErrSearchRefused, code)
	}
	return answer, trackingTokenError(err)
}

// trackingTokenError hides an account fault, because the tracking project's credentials say nothing about purchases.
func trackingTokenError(err error) error {
	refusal, ok := errors.AsType[*carrier.AccountError](err)
	switch {
	case !ok:
		return err
	case refusal.Fault == carrier.BadCredentials:
		return fmt.Errorf("%w: FedEx gave no token for tracking: check tracking_client_id and its secret: %s", carrier.ErrSearchRefused, err.Error())
	default:
		return fmt.Errorf("FedEx gave no token for tracking (%s): %s", refusal.Fault, err.Error())
	}
}

// matches returns the labels among the rows that belong to the query, each once.
func (a *Adapter) matches(q carrier.Query, rows []trackResult) ([]carrier.Label, error) {
	var labels []carrier.Label
	var doubt error
	slices.SortStableFunc(rows, func(a, b trackResult) int { return cmp.Compare(a.sequence(), b.sequence()) })
	for _, row := range rows {
		if row.Error.Code == codeNotUnique {
			doubt = fmt.Errorf("%w: FedEx has several shipments with the reference", carrier.ErrInconclusive)
		}
		if !row.belongsTo(q) {
			continue
		}
		own := !carrier.OtherRecipient(carrier.Label{ShipTo: row.recipient()}, q.Shipment)
		if own && row.scanned() {
			doubt = fmt.Errorf("%w: FedEx has scanned the parcel %s", carrier.ErrInconclusive, row.Info.Number)
		}
		if own && q.Shipment.Service == groundEconomy && len(labels) > 0 && len(labels[0].TrackingNo) != len(row.Info.Number) {
			doubt = fmt.Errorf("%w: FedEx's number and a postal number may belong to the same Ground Economy label", carrier.ErrInconclusive)
		}
		// One number can have several rows. It counts as cancelled only if all of them say so.
		if i := slices.IndexFunc(labels, func(l carrier.Label) bool { return l.TrackingNo == row.Info.Number }); i >= 0 {
			labels[i].Voided = labels[i].Voided && row.cancelled()
			continue
		}
		labels = append(labels, carrier.Label{
			ID: row.master(q, rows), TrackingNo: row.Info.Number, Reference: q.Reference,
			Service: cmp.Or(q.Shipment.Service, carrier.Sanitise(row.Service.Type)),
			Cost:    carrier.Money{Currency: a.cfg.Currency}, CostUnknown: true, Voided: row.cancelled(), Test: a.Sandbox(),
			ShipTo: row.recipient(),
		})
	}
	return carrierhttp.JoinPieces(labels), doubt
}

// newTrackingClient returns a client with the tracking project's secret, or nil if there is none.
func newTrackingClient(cfg Config) (*carrierhttp.Client, error) {
	switch {
	case (cfg.TrackingClientID == "") != (cfg.TrackingSecret == ""):
		return nil, errors.New("tracking needs both the option tracking_client_id and tracking_secret_env or tracking_secret_file")
	case cfg.TrackingClientID != "":
		return carrierhttp.New(carrierhttp.Config{
			BaseURL: cfg.BaseURL, Network: cfg.Network, Secret: cfg.TrackingSecret, SecretFile: cfg.TrackingSecretFile,
		})
	case cfg.ReplaceLostLabels:
		return nil, errors.New("replace_lost_labels needs tracking credentials: set tracking_client_id and its secret")
	}
	return nil, nil //nolint:nilnil // Tracking is optional.
}
