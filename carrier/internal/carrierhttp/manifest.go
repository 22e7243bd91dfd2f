package carrierhttp

import (
	"cmp"
	"encoding/json/v2"
	"net/http"
	"slices"
	"strings"

	"waybill/carrier"
)

// Quota says whether an API's rate limit also applies to the account's purchases.
type Quota bool

// The kinds of quotas. Only a shared one throttles the account.
const (
	SharedQuota Quota = true
	OwnQuota    Quota = false
)

// OriginGroup is a [carrier.Manifester.ManifestGroup] by ship date and origin address. Returns are not manifested.
func OriginGroup(s carrier.Shipment) (key string, ok bool) {
	from := s.ShipFrom
	parts := []string{s.ShipDate, from.Name, from.Company, from.Street1, from.Street2, from.City, from.State, from.PostalCode, from.Country}
	return strings.Join(parts, "\n"), !s.Return
}

// SendManifest sends a JSON manifest request at most once. Without a response, it returns the result.
func (c *Client) SendManifest(req *http.Request, body any) (Answer, *carrier.ManifestResult) {
	content, err := json.Marshal(body)
	if err != nil {
		return Answer{}, &carrier.ManifestResult{Outcome: carrier.ManifestRejected, Code: CodeUnencodable, Message: "the request contains text that is not UTF-8"}
	}
	answer, failed := c.SendOnce(req, JSON, content)
	if failed == nil {
		return answer, nil
	}
	r := carrier.ManifestResult{Outcome: carrier.ManifestUnknown, Code: failed.Code, Message: failed.Message}
	if failed.Outcome == carrier.NotBought {
		r.Outcome = carrier.ManifestNotCreated
	}
	return Answer{}, &r
}

// ManifestBlocked is the result of a manifest request that was not sent, such as for lack of a token.
func ManifestBlocked(err error) *carrier.ManifestResult {
	r := Blocked(err)
	return &carrier.ManifestResult{Outcome: carrier.ManifestNotCreated, Code: r.Code, Message: r.Message, AccountFault: r.AccountFault, RetryAfter: r.RetryAfter}
}

// ManifestFailure classifies a response to a manifest request that has no form. The code is empty unless the body
// is the carrier's own error, and the message must be redacted. Carriers grant access to manifests separately, so
// a refusal never reports bad credentials.
func (a Answer) ManifestFailure(quota Quota, code, message string) carrier.ManifestResult {
	r := a.ManifestUnknown(quota, code, message)
	switch a.Status {
	case http.StatusUnauthorized, http.StatusTooManyRequests:
		if r.Outcome = carrier.ManifestNotCreated; a.denied {
			r.Outcome = carrier.ManifestRejected
		}
	case http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusUnprocessableEntity:
		if code != "" {
			r.Outcome = carrier.ManifestRejected
		}
	}
	return r
}

// ManifestUnknown is the result of a response that does not show whether a form exists.
func (a Answer) ManifestUnknown(quota Quota, code, message string) carrier.ManifestResult {
	r := carrier.ManifestResult{
		Outcome:    carrier.ManifestUnknown,
		Code:       cmp.Or(carrier.Sanitise(code), a.Code()),
		Message:    cmp.Or(carrier.Sanitise(message), "the carrier's response shows no manifest"),
		RetryAfter: a.RetryAfter(),
	}
	if a.Status == http.StatusTooManyRequests && quota == SharedQuota {
		r.AccountFault = carrier.Throttled
	}
	return r
}

// ManifestLookupFailed is the result of a manifest lookup that got no response.
func ManifestLookupFailed(err error) carrier.ManifestResult {
	return carrier.ManifestResult{Outcome: carrier.ManifestUnknown, Code: CodeNoAnswer, Message: carrier.Sanitise(err.Error())}
}

// ManifestFound is the result of a lookup that has read all forms with any of the request's parcels.
func ManifestFound(forms []carrier.ManifestForm) carrier.ManifestResult {
	if len(forms) == 0 {
		return carrier.ManifestResult{Outcome: carrier.ManifestNotCreated, Code: "not_found", Message: "the carrier shows no manifest with these parcels"}
	}
	return carrier.ManifestResult{Outcome: carrier.ManifestCreated, Forms: forms}
}

// Requested returns the tracking numbers of the parcels that are listed, in the parcels' order.
func Requested(parcels []carrier.ParcelRef, listed []string) []string {
	return Only(TrackingNumbers(parcels), listed)
}

// Only returns the numbers that are also listed, in their order.
func Only(numbers, listed []string) []string {
	sorted := slices.Sorted(slices.Values(listed))
	return slices.DeleteFunc(slices.Clone(numbers), func(no string) bool {
		_, found := slices.BinarySearch(sorted, no)
		return !found
	})
}
