package report

import (
	"cmp"
	"maps"
	"slices"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

var causeTitles = map[reconcile.Cause]string{
	reconcile.CauseRate:            "Higher base rate",
	reconcile.CauseFuel:            "Fuel surcharge",
	reconcile.CauseResidential:     "Residential address",
	reconcile.CauseArea:            "Remote or extended area",
	reconcile.CauseWeight:          "Corrected weight or size",
	reconcile.CauseAddress:         "Address correction",
	reconcile.CauseReturn:          "Return to sender",
	reconcile.CauseCorrection:      "Other corrections",
	reconcile.CauseSeveral:         "Several causes",
	reconcile.CauseCredit:          "Credits and refunds",
	reconcile.CauseBeforeSince:     "Shipped before the start date",
	reconcile.CauseEarlyExtras:     "Corrections and fees for parcels from before the start date",
	reconcile.CauseLabelFee:        "Reseller's fee for each label",
	reconcile.CauseParcelFee:       "Fee on a parcel",
	reconcile.CauseDeclared:        "Customs charges on declared goods",
	reconcile.CauseSharedSurcharge: "Surcharge on freight that is not owed",
	reconcile.CauseTaxRate:         "Tax above the lawful rate",

	reconcile.Cause(invoice.Duty):      "Duty that no declaration covers",
	reconcile.Cause(invoice.ImportTax): "Import tax that no declaration covers",
	reconcile.Cause(invoice.Brokerage): "Brokerage that no declaration covers",
	reconcile.Cause(invoice.Tax):       "Tax without a charge",
}

// CauseTitle returns the display name of a cause. It may contain text from an invoice file.
func CauseTitle(c reconcile.Cause) string {
	if name, ok := c.Surcharge(); ok {
		return "Surcharge: " + cmp.Or(clean(name), "unnamed")
	}
	return cmp.Or(causeTitles[c], Title(reconcile.Kind(c)))
}

// bucketTitles covers the buckets whose names do not explain themselves.
var bucketTitles = map[string]string{
	"matched":        "billed as quoted",
	"amount_differs": "differs from quote",
	"no_label":       "no matching label",
	"ambiguous":      "several labels fit",
	"duplicate":      "repeated charges",
	"voided":         "voided labels",
	"cancelled":      "credited in full",
	"tax":            "tax and duty",
	"invoice_level":  "account fees",
	"unknown":        "unknown charges",
}

func bucketTitle(name string) string { return cmp.Or(bucketTitles[name], words(name)) }

var groupTitles = map[reconcile.ReviewGroup]string{
	reconcile.BillingErrors: "Billing errors",
	reconcile.Corrections:   "Carrier's corrections",
	reconcile.HigherPrices:  "Prices above the quote",
	"credit":                "Credits without a charge",
}

// GroupTitle returns the display name of a review group.
func GroupTitle(g reconcile.ReviewGroup) string {
	return cmp.Or(groupTitles[g], CauseTitle(reconcile.Cause(g)))
}

// Groups lists the names of the review groups that are no kind of finding.
func Groups() []reconcile.ReviewGroup { return slices.Sorted(maps.Keys(groupTitles)) }

// Causes lists the names of the causes that are neither a kind of finding nor a surcharge.
func Causes() []reconcile.Cause { return slices.Sorted(maps.Keys(causeTitles)) }

// groupAdvice covers the groups that are no kind, and the kinds whose own advice does not suit a review.
var groupAdvice = map[reconcile.ReviewGroup]string{ //nolint:gosec // G101: a credit is not a credential.
	reconcile.BillingErrors: "Dispute these charges, because they repeat another charge or are for labels that you did not use.",
	reconcile.Corrections:   "Check the largest against your own weights and addresses, dispute any that are wrong, and acknowledge the rest.",
	reconcile.HigherPrices:  "Compare these prices with your contract, and dispute those that you did not agree to.",
	"credit":                "Allocate each credit to the findings that it refunds, or keep it as a rebate.",
	"billed_no_label":       "Acknowledge these parcels if they were shipped outside Waybill, and dispute any that are not yours.",
	"small_differences":     "Check your contract for a new rate or surcharge, and dispute it if you did not agree to it.",
	"never_billed":          "Check for a missing invoice, void the labels that were not used, and write off the rest.",
	"voided_label_scanned":  "Find out why these voided labels were used. Acknowledge the parcels that were shipped, and dispute the charges for any others.",
	"invoice_level_charge":  "These fees are above their limit, so check them against your contract.",
	"tax_or_duty":           "No declaration explains these amounts, or they are above their limit, so check them against the customs entries.",
	"unverified_charges": "Check these charges against your contract, your country's rate of tax or the customs entries, and dispute any that are wrong. " +
		"A rate of tax or a price that you acknowledge is also accepted on the account's other invoices.",
}

// GroupAdvice says what to do about the findings of a review group.
func GroupAdvice(g reconcile.ReviewGroup) string {
	return cmp.Or(groupAdvice[g], guideTo(reconcile.Kind(g)).action)
}
