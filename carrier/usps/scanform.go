package usps

import (
	"context"
	"encoding/json/v2"
	"net/http"
	"regexp"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

var _ carrier.Manifester = (*Adapter)(nil)

// ManifestRules implements [carrier.Manifester]. USPS manifests the remaining labels itself at 00:30 Central Time after
// their mailing date, and a manifested label cannot go on a SCAN form.
func (*Adapter) ManifestRules() carrier.ManifestRules {
	return carrier.ManifestRules{
		MaxParcels: 40_000,
		Deadline:   carrier.ManifestDeadline{Time: 24*time.Hour + 30*time.Minute, TimeZone: "America/Chicago"},
	}
}

// ManifestGroup implements [carrier.Manifester]. A SCAN form has one mailing date and one entry ZIP Code.
func (*Adapter) ManifestGroup(s carrier.Shipment) (string, bool) {
	return s.ShipDate + " " + newAddress(s.ShipFrom).ZIP, !s.Return
}

// maxFormCalls bounds the requests of one call to Manifest.
const maxFormCalls = 5

// Manifest implements [carrier.Manifester]. USPS has no lookup, but returns a form again if its request is repeated.
// If another request has put a label on a form, USPS refuses the label and names that form, whose image is then lost.
//
// USPS does not say whether a refusal names all such labels or only the first. The rest are therefore sent
// again in reverse order. If a single error then names the same form, the labels in between are on it too.
func (a *Adapter) Manifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	all := carrierhttp.TrackingNumbers(r.Parcels)
	left := slices.Clone(all)
	var forms []carrier.ManifestForm
	for range maxFormCalls {
		res, listed := a.sendScanForm(ctx, r.Shipment, a.mailingDate(r.Shipment), left)
		for _, l := range listed {
			i := slices.IndexFunc(forms, func(f carrier.ManifestForm) bool { return f.ID == l.form })
			numbers := []string{l.number}
			if i < 0 {
				i, forms = len(forms), append(forms, carrier.ManifestForm{ID: l.form, DocumentLost: true})
			} else if len(listed) == 1 {
				numbers = carrierhttp.Only(between(all, forms[i].TrackingNos[0], l.number), left)
			}
			forms[i].TrackingNos, res.Refused = append(forms[i].TrackingNos, numbers...), append(res.Refused, numbers...)
		}
		if len(forms) == 0 {
			return res
		}
		if res.Outcome != carrier.ManifestCreated && res.Outcome != carrier.ManifestRejected {
			res.Outcome = carrier.ManifestUnknown // The forms found so far will be found again.
			return res
		}
		done := setOf(res.Refused)
		forms, left = append(forms, res.Forms...), slices.DeleteFunc(left, func(n string) bool { return done[n] })
		if len(left) == 0 || len(done) == 0 {
			break
		}
		slices.Reverse(left)
	}
	return carrier.ManifestResult{Outcome: carrier.ManifestCreated, Forms: forms}
}

// FindManifest implements [carrier.Manifester] by repeating the request. If the mailing date has changed since the first
// call, the request with the earlier date goes first.
func (a *Adapter) FindManifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	var res carrier.ManifestResult
	if earlier := a.mailingDateAt(r.Since, r.Shipment); !r.Since.IsZero() && earlier != a.mailingDate(r.Shipment) {
		res, _ = a.sendScanForm(ctx, r.Shipment, earlier, carrierhttp.TrackingNumbers(r.Parcels))
	}
	if res.Outcome == "" || res.Outcome == carrier.ManifestRejected {
		res = a.Manifest(ctx, r)
	}
	if res.Outcome == carrier.ManifestNotCreated { // This says nothing about the earlier call.
		res.Outcome = carrier.ManifestUnknown
	}
	return res
}

// between returns the part of numbers from one to the other, inclusive.
func between(numbers []string, one, other string) []string {
	i, j := slices.Index(numbers, one), slices.Index(numbers, other)
	return numbers[min(i, j) : max(i, j)+1]
}

func setOf(numbers []string) map[string]bool {
	set := make(map[string]bool, len(numbers))
	for _, n := range numbers {
		set[n] = true
	}
	return set
}

// listing is a label that is already on a form.
type listing struct{ number, form string }

func (a *Adapter) sendScanForm(ctx context.Context, s carrier.Shipment, mailingDate string, numbers []string) (carrier.ManifestResult, []listing) {
	from := newAddress(s.ShipFrom)
	from.Unchecked = true // The labels were bought with the same waiver.
	answer, failed := a.postScanForm(ctx, carrierhttp.Object{
		"imageInfo":   image{Type: "PDF", Label: "8.5X11LABEL"},
		"mailingDate": mailingDate,
		// A label that was bought after its ship date has a later mailing date.
		"overwriteMailingDate":         true,
		"entryFacilityZIPCode":         from.ZIP,
		"destinationEntryFacilityType": "NONE",
		"shipment":                     carrierhttp.Object{"trackingNumbers": numbers},
		"fromAddress":                  from,
	})
	if failed != nil {
		return *failed, nil
	}
	if answer.Status == http.StatusOK {
		return judgeScanForm(flattenScanForm(answer), numbers), nil
	}
	c, documented := readComplaint(answer)
	var code string
	if documented {
		code = c.code(answer.Status)
	}
	res := answer.ManifestFailure(carrierhttp.OwnQuota, code, answer.Reason(s))
	var listed []listing
	switch {
	case c.has(transientCodes):
		res.Outcome = carrier.ManifestUnknown
	case res.Outcome != carrier.ManifestRejected:
	case c.has([]string{codeMixedMIDs}):
		res.Groups = slices.Collect(slices.Chunk(numbers, (len(numbers)+1)/2))
	default:
		res.Refused, listed = readRefused(c, numbers)
	}
	return res, listed
}

// postScanForm sends a request, and returns a result if it gets no response. The key is derived from the body, so that a
// repeat gets the same form and a changed request never reuses a key. If USPS refuses the key, the request goes without one.
func (a *Adapter) postScanForm(ctx context.Context, request carrierhttp.Object) (answer carrierhttp.Answer, failed *carrier.ManifestResult) {
	body, _ := json.Marshal(request) // SendManifest reports the error.
	for _, key := range []string{wireKey(string(body)), ""} {
		var err error
		answer, err = a.tokens.Send(ctx, http.MethodPost, []string{"scan-forms", "v3", "scan-form"}, func(req *http.Request) (carrierhttp.Answer, error) {
			if key != "" {
				req.Header.Set(keyHeader, key)
			}
			answer, failed = a.client.SendManifest(req, request)
			return answer, nil
		})
		if err != nil {
			return answer, carrierhttp.ManifestBlocked(err)
		}
		if c, _ := readComplaint(answer); !c.has(refusedKeyCodes) {
			break
		}
	}
	return answer, failed
}

// refusedKeyCodes say that the key's form is older than 30 days, or was made for another body.
var refusedKeyCodes = []string{"160436", "160437"}

const (
	codeOnAnotherForm = "160040"

	// codeMixedMIDs means that manifest_mid has changed between the labels' purchases. USPS does not say when, so the
	// labels are halved, oldest first, until each part has one manifest MID.
	codeMixedMIDs = "160165"

	// codeOnScanForm refuses the cancellation of a label on a form. About 15 minutes after the form, USPS
	// manifests the label and takes a refund request instead.
	codeOnScanForm = "160174"
)

var (
	barcodeInError = regexp.MustCompile(`(?i)barcode\W*([0-9A-Z]{13,34})\b`)
	formInError    = regexp.MustCompile(`(?i)\befn\W*([0-9]{1,34})\b`)
)

// readRefused returns the requested labels that errors name, apart from those on a form, which it lists.
func readRefused(c complaint, numbers []string) (refused []string, listed []listing) {
	requested := setOf(numbers)
	for _, e := range c.Error.Errors {
		barcode := barcodeInError.FindStringSubmatch(e.Detail + " " + e.Title)
		if barcode == nil || !requested[barcode[1]] {
			continue
		}
		delete(requested, barcode[1])
		if form := formInError.FindStringSubmatch(e.Detail + " " + e.Title); e.Code == codeOnAnotherForm && form != nil {
			listed = append(listed, listing{barcode[1], form[1]})
		} else {
			refused = append(refused, barcode[1])
		}
	}
	return refused, listed
}

func judgeScanForm(answer carrierhttp.Answer, numbers []string) carrier.ManifestResult {
	var w struct {
		Number      string             `json:"manifestNumber"`
		TrackingNos []string           `json:"trackingNumbers"`
		Image       carrierhttp.Base64 `json:"SCANFormImage"`
	}
	nested := struct {
		Metadata any `json:"SCANFormMetaData"`
	}{&w}
	ok := answer.Decode(&nested) && answer.Decode(&w)
	included := carrierhttp.Only(w.TrackingNos, numbers)
	if !ok || w.Number == "" || len(included) == 0 {
		return answer.ManifestUnknown(carrierhttp.OwnQuota, carrierhttp.CodeMalformed, "")
	}
	return carrier.ManifestResult{Outcome: carrier.ManifestCreated, Forms: []carrier.ManifestForm{{
		ID: carrier.Sanitise(w.Number), TrackingNos: included, Document: carrierhttp.DocumentOf(carrier.PDF, w.Image),
	}}}
}
