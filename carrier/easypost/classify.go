package easypost

import (
	"cmp"
	"net/http"
	"regexp"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// refusal is an answer that proves that this call bought nothing.
type refusal struct {
	status  int
	code    string
	outcome carrier.Outcome
	renew   bool // what was prepared can no longer be bought
	order   bool // see [carrier.Result.AboutOrder]
}

const (
	codeNotFound       = "NOT_FOUND"
	codePostageFailure = "SHIPMENT.POSTAGE.FAILURE"
	codeUnknownAddress = "ADDRESS.VERIFY.FAILURE"
)

// refusals is the whole table: an answer that is neither here nor a sold shipment is unknown.
//
// What is not here is meant as much. SHIPMENT.POSTAGE.EXISTS says that the shipment is sold, by an
// earlier call: the look-up by its id tells for what. SHIPMENT.PURCHASE.IN_PROGRESS,
// SHIPMENT.POSTAGE.TIMED_OUT and SHIPMENT.POSTAGE.NO_RESPONSE say that the outcome is not known there
// either, whatever status they come with [seen in clients, meaning inferred from the names]; 408 and
// every 5xx say less than that.
var refusals = []refusal{
	// The statuses are documented, that nothing is bought under them is inferred: the caller is made
	// out, and found able to pay, before a carrier is asked. A person mends it, then it may succeed. A page
	// that forbids is a firewall's, and some judge the answer: the order may have been carried out.
	{http.StatusUnauthorized, carrierhttp.AnyBody, carrier.NotBought, false, false},
	{http.StatusPaymentRequired, carrierhttp.AnyCode, carrier.NotBought, false, false},
	{http.StatusForbidden, carrierhttp.AnyCode, carrier.NotBought, false, false},
	// Documented: limited by load. Retry-After is not documented, and obeyed if it comes.
	{http.StatusTooManyRequests, carrierhttp.AnyBody, carrier.NotBought, false, false},
	// Status documented; inferred that a shipment which is not there cannot have been sold by this call.
	{http.StatusNotFound, codeNotFound, carrier.NotBought, true, true},
	// Seen in clients, inferred from the name: the carrier behind EasyPost refused to sell. It does not say
	// whether for good, and one shipment is sold once, however often it is tried.
	{http.StatusUnprocessableEntity, codePostageFailure, carrier.NotBought, false, true},
	// Seen in clients: the rate is not of this shipment, or no longer.
	{http.StatusUnprocessableEntity, "SHIPMENT.RATE.EXPIRED", carrier.NotBought, true, true},
	{http.StatusUnprocessableEntity, "SHIPMENT.RATE.UNAVAILABLE", carrier.NotBought, true, true},
	{http.StatusUnprocessableEntity, "SHIPMENT.RATES.UNAVAILABLE", carrier.NotBought, true, true},
	{http.StatusUnprocessableEntity, "ORDER.RATE.UNAVAILABLE", carrier.NotBought, true, true},
	{http.StatusUnprocessableEntity, "SHIPMENT.MISSING_RATE", carrier.NotBought, true, true},
	{http.StatusUnprocessableEntity, "SHIPMENT.RATE.CARRIER_ACCOUNT_INVALID", carrier.NotBought, true, false},
	// Codes seen in clients, inferred from their names: the order was found wanting before it was sold.
	{http.StatusUnprocessableEntity, "PARAMETER.REQUIRED", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "PARAMETER.INVALID", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, codeUnknownAddress, carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.INVALID", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.INVALID_PARAMS", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.OPTIONS.INVALID", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.MISSING_INFORMATION", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.CUSTOMS_INFO.REQUIRED", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.CUSTOMS_INFO.DESCRIPTION_REQUIRED", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.RATE.STAMP_UNAVAILABLE", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.RATE.BARCODE_UNAVAILABLE", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.POSTAGE.ASCII", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.POSTAGE.INVALID_FORMAT", carrier.Rejected, false, false},
	{http.StatusUnprocessableEntity, "SHIPMENT.POSTAGE.FORMAT_UNAVAILABLE", carrier.Rejected, false, false},
}

// undecidedCodes say that EasyPost itself failed or does not know the outcome, or that an earlier call bought.
var undecidedCodes = []string{
	"SHIPMENT.POSTAGE.EXISTS", "SHIPMENT.PURCHASE.IN_PROGRESS", "SHIPMENT.POSTAGE.TIMED_OUT", "SHIPMENT.POSTAGE.NO_RESPONSE",
	"INTERNAL_SERVER_ERROR",
}

// These families of codes are inferred from the names in EasyPost's list of errors.
var (
	fundsCode     = regexp.MustCompile(`^(PAYMENT_REQUIRED$|(BANK_ACCOUNT|CREDIT_CARD|BILLING|USER\.CHARGE)\.)|INSUFFICIENT_FUNDS`)
	accountCode   = regexp.MustCompile(`^((UNAUTHORIZED|FORBIDDEN)$|(APIKEY|CARRIER_ACCOUNT|MODE|USER)\.)`)
	transientCode = regexp.MustCompile(`^ADDRESS\.VERIFY\.(UPSTREAM_)?UNAVAILABLE$`)
	orderCode     = regexp.MustCompile(`^(PARAMETER|ADDRESS|PARCEL|CUSTOMS_INFO|CUSTOMS_ITEM)\.`)
)

// accountFault returns the account fault behind a refusal, if any.
func accountFault(r carrier.Result) carrier.AccountFault {
	switch {
	case r.Outcome != carrier.NotBought:
	case fundsCode.MatchString(r.Code), carrierhttp.MentionsFunds(r.Message):
		return carrier.OutOfFunds
	case accountCode.MatchString(r.Code):
		return carrier.BadCredentials
	}
	return ""
}

// judge decides what an answer to a purchase proves.
func (a *Adapter) judge(p carrier.Purchase, answer carrierhttp.Answer) carrier.Result {
	if answer.Succeeded() {
		return a.judgeSuccess(p, answer)
	}
	c := readComplaint(answer)
	row := classify(answer.Status, c.Code)
	result := c.result(p, answer)
	result.Outcome, result.Renew, result.AboutOrder = row.outcome, row.renew, row.order
	result.AccountFault = accountFault(result)
	result = answer.AttributePurchase(result, p.Shipment)
	if result.Outcome == carrier.Rejected && c.Code == codeUnknownAddress && a.canSkipAddressCheck(p.Shipment) && !p.Shipment.ShipToConfirmed {
		result.Message = carrierhttp.SuggestConfirmation(result.Message)
	}
	return result
}

// result is what an error answer says, before it is judged.
func (c complaint) result(p carrier.Purchase, answer carrierhttp.Answer) carrier.Result {
	return carrier.Result{
		Code:       cmp.Or(carrier.Sanitise(c.Code), answer.Code()),
		Message:    answer.Reason(p.Shipment),
		RetryAfter: answer.RetryAfter(),
	}
}

func classify(status int, code string) refusal {
	if status == http.StatusBadRequest {
		status = http.StatusUnprocessableEntity // the same codes come with either status
	}
	for _, r := range refusals {
		if r.status != status {
			continue
		}
		if r.code == carrierhttp.AnyBody || r.code == code || (r.code == carrierhttp.AnyCode && code != "") {
			return r
		}
	}
	switch {
	case status != http.StatusUnprocessableEntity:
	case fundsCode.MatchString(code), accountCode.MatchString(code), transientCode.MatchString(code):
		return refusal{outcome: carrier.NotBought}
	case orderCode.MatchString(code):
		return refusal{outcome: carrier.Rejected}
	}
	return refusal{outcome: carrier.Unknown}
}

// classifyPrepared judges an error answer to the first step. Nothing can have been bought, so all that
// matters is whether it may succeed later: only what is said of the order itself is final. A code that is
// not known, beside a status that finds fault with the request, is about the order too.
func classifyPrepared(status int, code string) (outcome carrier.Outcome, aboutOrder bool) {
	row := classify(status, code)
	invalid := status == http.StatusBadRequest || status == http.StatusUnprocessableEntity
	switch row.outcome {
	case carrier.Rejected:
		return carrier.Rejected, false
	case carrier.NotBought:
		return carrier.NotBought, row.order
	default:
		return carrier.NotBought, invalid && code != ""
	}
}

// complaint is EasyPost's error.
type complaint struct {
	Code string `json:"code"`
}

// readComplaint returns the zero complaint for anything that is not one.
func readComplaint(answer carrierhttp.Answer) complaint {
	var body struct {
		Error complaint `json:"error"`
	}
	if !answer.Decode(&body) {
		return complaint{}
	}
	return body.Error
}
