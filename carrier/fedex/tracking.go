package fedex

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
)

// Error codes of the Track API. They come in a result row or as the error of the whole request.
const (
	codeNotUnique   = "TRACKING.DATA.NOTUNIQUE"
	codeFutureRange = "TRACKING.SHIPDATEEND.FUTURE"
)

const statusCancelled = "CA"

var (
	missCodes = []string{"TRACKING.REFERENCENUMBER.NOTFOUND", "TRACKING.TRACKINGNUMBER.NOTFOUND", "TRACKING.DATA.NOTFOUND"}

	// paperStatuses involve no parcel: label created (OC, IN), data sent to USPS (OX) and cancelled.
	// Every other code, including an unknown one, counts as a scan.
	paperStatuses = []string{"", "OC", "IN", "OX", statusCancelled}

	// otherReferenceTypes are the identifiers besides searchTypes that a shipper writes. FedEx assigns the rest.
	otherReferenceTypes = []string{
		"PURCHASE_ORDER", "DEPARTMENT", "INVOICE", "FREE_FORM_REFERENCE", "EXPRESS_ALTERNATE_REFERENCE",
		"RETURN_MATERIALS_AUTHORIZATION", "BILL_OF_LADING", "PART_NUMBER",
	}

	errFutureRange = errors.New("FedEx refuses a search that ends in the future")
)

// trackResult is one row of the response to a search by reference.
type trackResult struct {
	Error complaint `json:"error"`
	Info  struct {
		Number string `json:"trackingNumber"`
	} `json:"trackingNumberInfo"`
	Additional struct {
		Identifiers []struct {
			Type   string           `json:"type"`
			Values identifierValues `json:"values"` // the name in recorded responses
			Value  identifierValues `json:"value"`  // the name in the schema
		} `json:"packageIdentifiers"`
	} `json:"additionalTrackingInfo"`
	Recipient struct {
		Contact carrierhttp.Optional[struct {
			Name    string `json:"personName"`
			Company string `json:"companyName"`
		}] `json:"contact"`
		Address struct {
			Streets    carrierhttp.Optional[[]string] `json:"streetLines"`
			City       carrierhttp.Optional[string]   `json:"city"`
			State      carrierhttp.Optional[string]   `json:"stateOrProvinceCode"`
			PostalCode carrierhttp.Optional[string]   `json:"postalCode"`
			Country    string                         `json:"countryCode"`
		} `json:"address"`
	} `json:"recipientInformation"`
	Service struct {
		Type string `json:"type"`
	} `json:"serviceDetail"`
	Status struct {
		Code    string `json:"code"`
		Derived string `json:"derivedCode"`
	} `json:"latestStatusDetail"`
	Events []struct {
		Type string `json:"eventType"`
	} `json:"scanEvents"`
	Dates []struct {
		Type string `json:"type"`
	} `json:"dateAndTimes"`
	Package struct {
		Sequence carrierhttp.Lenient[string] `json:"sequenceNumber"`
		Count    carrierhttp.Lenient[string] `json:"count"`
	} `json:"packageDetails"`
}

// identifierValues is a list of strings. FedEx's specification also shows a single string in its place.
type identifierValues []string

// UnmarshalJSON implements [encoding/json/v2.Unmarshaler].
func (v *identifierValues) UnmarshalJSON(raw []byte) error {
	for _, value := range gjson.ParseBytes(raw).Array() {
		*v = append(*v, value.String())
	}
	return nil
}

// readTracking returns the rows that name a parcel or report several matches. A miss is left out, and any
// other complaint is an error.
func readTracking(a carrierhttp.Answer) ([]trackResult, error) {
	var body struct {
		Errors complaints `json:"errors"`
		Output *struct {
			Errors  complaints `json:"cxsErrors"`
			Results []struct {
				Rows []trackResult `json:"trackResults"`
			} `json:"completeTrackResults"`
		} `json:"output"`
	}
	readable := a.Decode(&body)
	var all, rows []trackResult
	switch {
	case readable && a.Status == http.StatusOK && body.Output != nil:
		body.Errors = append(body.Errors, body.Output.Errors...)
		for _, result := range body.Output.Results {
			all = append(all, result.Rows...)
		}
	case len(readErrors(a)) == 0:
		return nil, fmt.Errorf("tracking by reference: the response with status %d is not readable", a.Status)
	}
	for _, e := range body.Errors {
		all = append(all, trackResult{Error: e})
	}
	var err error
	for _, row := range all {
		switch code := row.Error.Code; {
		case row.Error == complaint{}, code == codeNotUnique:
			rows = append(rows, row)
		case code == codeFutureRange:
			err = errFutureRange
		case !slices.Contains(missCodes, code):
			err = fmt.Errorf("tracking by reference: FedEx responded with status %d and the error %q", a.Status, carrier.Sanitise(code))
		}
	}
	return rows, err
}

// belongsTo reports whether the row is a label of the query. It is strict, because a match may be
// cancelled automatically. An Express row lists no references, so their absence is accepted.
func (r trackResult) belongsTo(q carrier.Query) bool {
	echo := strings.EqualFold(r.Info.Number, q.Reference)
	if r.Error != (complaint{}) || echo || !trackingPattern.MatchString(r.Info.Number) {
		return false
	}
	to := q.Shipment.ShipTo
	if to.Country != "" && !slices.Contains([]string{"", to.Country, geo.CourierCountry(to)}, r.Recipient.Address.Country) {
		return false
	}
	listed := false
	for _, id := range r.Additional.Identifiers {
		searched := slices.Contains(searchTypes, id.Type)
		for _, text := range slices.Concat(id.Values, id.Value) {
			if searched && strings.EqualFold(strings.TrimSpace(text), q.Reference) {
				return true
			}
			listed = listed || searched || slices.Contains(otherReferenceTypes, id.Type)
		}
	}
	return !listed
}

// recipient is the address on the label, and not the one to which a parcel was redirected. Recorded responses have only
// the city, the state and the country.
func (r trackResult) recipient() *carrier.Address {
	contact, a := r.Recipient.Contact.Value, r.Recipient.Address
	return &carrier.Address{
		Name: contact.Name, Company: contact.Company, Street1: strings.Join(a.Streets.Value, " "),
		City: a.City.Value, State: a.State.Value, PostalCode: a.PostalCode.Value, Country: a.Country,
	}
}

func (r trackResult) cancelled() bool { return r.Status.Code == statusCancelled }

// scanned reports whether FedEx has ever handled the parcel. Events are not in order, so all are read.
func (r trackResult) scanned() bool {
	codes := []string{r.Status.Code, r.Status.Derived}
	for _, event := range r.Events {
		codes = append(codes, event.Type)
	}
	for _, date := range r.Dates {
		if strings.HasPrefix(date.Type, "ACTUAL_") {
			return true
		}
	}
	return slices.ContainsFunc(codes, func(code string) bool { return !slices.Contains(paperStatuses, code) })
}
