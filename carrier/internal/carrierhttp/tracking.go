package carrierhttp

import (
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/tidwall/gjson"

	"waybill/carrier"
)

// Day is the unit of refund windows.
const Day = 24 * time.Hour

// ErrUnreadableTracking is returned for a successful response that holds no tracking results.
var ErrUnreadableTracking = errors.New("the carrier's response is not a tracking result")

// CheckBatch returns an error unless there are 1 to size parcels.
func CheckBatch(parcels []carrier.ParcelRef, size int) error {
	switch {
	case size == 0:
		return errors.New("the account has no tracking credentials")
	case len(parcels) == 0 || len(parcels) > size:
		return fmt.Errorf("a tracking request takes 1 to %d parcels, not %d", size, len(parcels))
	}
	return nil
}

// TrackingError describes a refused tracking request. Carriers grant access to tracking separately, so it wraps
// a [*carrier.AccountError] only for a rate limit that purchases share.
func (a Answer) TrackingError(quota Quota) error {
	if a.Status == http.StatusTooManyRequests && quota == SharedQuota {
		return a.Err()
	}
	text := fmt.Sprintf("the carrier responded to a tracking request with status %d", a.Status)
	if a.Status == http.StatusUnauthorized || a.Status == http.StatusForbidden {
		text = join(text, ": ", a.AccountReason())
	}
	return errors.New(text)
}

// TrackingBody returns the body of the response, or a value that does not exist if the body is not complete JSON.
// It is read by path and not decoded into a struct, so that one field of an unexpected type cannot fail a whole batch.
func (a Answer) TrackingBody() gjson.Result {
	if !a.Whole || !a.IsJSON() || !jsontext.Value(a.Body).IsValid(jsontext.AllowInvalidUTF8(true)) {
		return gjson.Result{}
	}
	return gjson.ParseBytes(a.Body)
}

// ByNumber groups the elements of an array by the tracking number in one of their fields, so that a batch is scanned only once.
func ByNumber(array gjson.Result, field string) map[string][]gjson.Result {
	groups := map[string][]gjson.Result{}
	for _, element := range array.Array() {
		number := element.Get(field).Str
		groups[number] = append(groups[number], element)
	}
	return groups
}
