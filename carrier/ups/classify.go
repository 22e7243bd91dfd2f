package ups

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// The codes of UPS's error appendix that are not about the order.
var (
	// unknownCodes are UPS's own failures, and 120021, which says that the shipment already exists.
	unknownCodes = []string{"20001", "20003", "120001", "120021", "190001", "190002", "250050", "300000"}
	accountCode  = regexp.MustCompile(`^(25000\d|120100|120113|12012[12]|120415)$`)
	paymentCode  = regexp.MustCompile(`^12040[2-8]$|^12041[234]$`)
)

type wireError struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

func (e wireError) undecided() bool {
	return e.Code == "" || slices.Contains(unknownCodes, e.Code)
}

// readError returns the error that proves least, or the zero error if the body is not UPS's.
func readError(a carrierhttp.Answer) wireError {
	var body struct {
		Response struct {
			Errors []wireError `json:"errors"`
		} `json:"response"`
	}
	if !a.Decode(&body) || len(body.Response.Errors) == 0 {
		return wireError{}
	}
	e := body.Response.Errors[max(slices.IndexFunc(body.Response.Errors, wireError.undecided), 0)]
	e.Code = carrier.Sanitise(e.Code)
	return e
}

// judgeRefusal classifies a response other than 2xx.
func judgeRefusal(s carrier.Shipment, a carrierhttp.Answer) carrier.Result {
	e := readError(a)
	r := carrier.Result{
		Outcome: carrier.NotBought, Code: cmp.Or(e.Code, a.Code()), Message: a.Reason(s),
		RetryAfter: a.RetryAfter(), Answered: true,
	}
	switch {
	case a.Status == http.StatusUnauthorized, a.Status == http.StatusTooManyRequests, a.Status == http.StatusForbidden && e.Code != "":
	case a.Status != http.StatusBadRequest, e.undecided(), carrierhttp.MentionsFailure(a.UnredactedReason(), s):
		r.Outcome = carrier.Unknown
	case accountCode.MatchString(e.Code):
		r.AccountFault = carrier.BadCredentials
	case paymentCode.MatchString(e.Code) && s.Billing == nil:
		r.AccountFault = carrier.OutOfFunds
	default:
		r.Outcome = carrier.Rejected
	}
	return a.AttributePurchase(r, s)
}
