package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"waybill/reconcile"
)

// guide tells a person about a kind of finding.
type guide struct {
	// title names it in a heading.
	title string
	// action is what to do about it.
	action string
	// claim is the reason to give to the carrier. If it is empty, the title is used.
	claim string
}

// guideTo is the guide to a kind. A kind without one is named by its own words.
func guideTo(k reconcile.Kind) guide {
	g := guides[k]
	if g.title == "" {
		g.title = sentence(string(k))
	}
	return g
}

// Title returns the display name of a kind of finding.
func Title(k reconcile.Kind) string { return guideTo(k).title }

// Advice says what to do about a finding.
func Advice(f reconcile.Finding) string {
	if f.Provisional && (f.Advice == "" || f.OtherInvoiceNo != "") && guideTo(f.Kind).claim != "" {
		return "Resolve the problem with this invoice first: it may explain the difference."
	}
	action := guideTo(f.Kind).action
	if f.Kind == reconcile.DisputedCharge {
		return action // Its Advice field has the person's reason.
	}
	if f.Kind == reconcile.BilledNoLabel && f.Billed.Cents < 0 {
		action = "This credit matches no charge. Allocate it to the findings that it refunds, or keep it as a rebate."
	}
	return cmp.Or(f.Advice, ourLabelAdvice[f.Why], reasonAdvice[f.Why], action)
}

// ourLabelAdvice covers unmatched charges that do lead to a purchase of ours. They are never claims.
var ourLabelAdvice = map[reconcile.Reason]string{
	reconcile.ReferenceOfIntent: "This is our order, but its purchase was never confirmed. Ask operations to record it as bought.",
	reconcile.ReferenceOfLabel:  "This is our order, but its label has another tracking number. Void the unused label.",
	reconcile.OtherAccount:      "We bought this label on another account. Check the account numbers.",
	reconcile.OutsideWindow:     "We bought a label with this number at another time. Check the dates in the file.",
}

// reasonAdvice applies to findings of any kind that have the reason.
var reasonAdvice = map[reconcile.Reason]string{
	reconcile.AboveLimit: "The amount is withheld because it exceeds the limit for one parcel, or for all the account fees of one invoice. " +
		"Acknowledge the finding to approve it, or dispute it.",
	reconcile.AboveShipmentCost: "The pieces of this shipment are on several invoices, and together cost more than its price. " +
		"The difference is withheld from the latest of them. Acknowledge the finding if the charge is right. Otherwise dispute it.",
	reconcile.CreditedTwice: "Someone has already allocated another credit of this amount to the charge. If that credit was for something else, " +
		"undo its allocation. Otherwise acknowledge this finding.",
	reconcile.ReturnedToSender: "Check that the parcel came back. If it did, acknowledge the finding to approve the charge. Otherwise dispute it.",
	reconcile.UnderAnotherNumber: "The second charge has a new tracking number, as a return to sender does. " +
		"If the parcel came back, acknowledge the finding. Otherwise dispute it.",
	"corrections_add_up": "Check a sample of the parcels against your own weights and addresses, and acknowledge the finding if they are right.",
	reconcile.NotDeclared: "The order has no customs declaration, so the parcel should have no customs charges, " +
		"and no tax above the lawful rate. Dispute the finding, unless the carrier shows a customs entry.",
	reconcile.BesideThePrice: "The fee is not part of the label's price. If it is withheld, check it against your contract, and then acknowledge or dispute it.",
	reconcile.BeforeSince:    "No action needed. The parcel was shipped before Waybill's first day.",
	reconcile.CreditAboveCharges: "The carrier credited more than it billed for this label. If the credit is also for other parcels, " +
		"allocate the rest to their findings. Otherwise check for a missing invoice.",
	"billed_although_the_void_had_nothing_to_refund": "This carrier bills a label only after a scan, so the parcel was probably shipped despite its void. " +
		"If it was shipped, acknowledge the finding to approve the charge. Otherwise dispute it.",
}

var guides = map[reconcile.Kind]guide{
	reconcile.BilledTwice: {
		title:  "Billed twice",
		action: "Claim the second charge. The dispute file names both invoices.",
		claim:  "Charged more than once for one shipment",
	},
	reconcile.PossibleDuplicateLine: {
		title: "Possible duplicate line",
		action: "Check that the line is not for a second parcel, or the fuel or tax on another charge. " +
			"Mark the finding as disputed to add it to the dispute file.",
		claim: "Charged more than once for one shipment",
	},
	reconcile.BilledNoLabel: {
		title:  "Billed without a matching label",
		action: "Check whether the label was bought outside Waybill. If not, mark the finding as disputed to add it to the dispute file.",
		claim:  "Charged for a shipment that is not ours",
	},
	reconcile.BilledVoided: {
		title:  "Billed after the void",
		action: "Claim the charge. The dispute file has the time of the void.",
		claim:  "Charged after the label was cancelled",
	},
	reconcile.VoidCreditMissing: {
		title:  "Void credit missing",
		action: "Claim the credit once the grace period has ended.",
		claim:  "Label cancelled, credit not received",
	},
	reconcile.OverBilled: {
		title:  "Overbilled",
		action: "Check the parcel's weight, size and address, and your rates. Acknowledge the finding if the charge is right. Otherwise dispute it.",
		claim:  "Charged more than the agreed price",
	},
	reconcile.SmallDifferences: {
		title:  "Small differences on many parcels",
		action: "Check your contract for a new rate or surcharge. If you did not agree to it, dispute the finding and send its list of parcels with the claim.",
		claim:  "Many shipments charged more than the agreed price",
	},
	reconcile.Unverified: {
		title: "Charges that Waybill cannot verify",
		action: "These charges have no quote, and take the invoice above its limit. Check them against your contract or the customs entries, and then " +
			"acknowledge or dispute the finding.",
		claim: "Charges that our records do not explain",
	},
	reconcile.UnderBilled: {
		title:  "Underbilled",
		action: "Nothing to repay. A correction may follow on a later invoice.",
	},
	reconcile.WithinTolerance: {
		title:  "Within tolerance",
		action: "No action needed.",
	},
	reconcile.CurrencyMismatch: {
		title:  "Billed in another currency",
		action: "Ask the carrier to bill in the currency of the purchase.",
	},
	reconcile.AmbiguousMatch: {
		title:  "Several labels match",
		action: "Work out which label was billed, and check for a double purchase.",
	},
	reconcile.Adjustment: {
		title:  "Adjustment",
		action: "Check the parcel's weight, size and address. If the carrier is wrong, dispute it before the deadline.",
	},
	reconcile.LateAdjustment: {
		title:  "Adjustment on a later invoice",
		action: "Check the parcel's weight, size and address. If the carrier is wrong, dispute it before the deadline.",
	},
	reconcile.DisputedCharge: {
		title:  "Disputed charge",
		action: "Send the dispute file to the carrier. If the carrier refuses the claim, write it off.",
		claim:  "We dispute this charge",
	},
	reconcile.MixedSources: {
		title:  "Adjustment in two reports",
		action: "Both are counted. If they are one charge, book it once and collect only one of the two reports.",
	},
	reconcile.Chargeback: {
		title:  "Charged back to us",
		action: "Dispute the charge, and pay once the carrier shows why the named payer did not.",
		claim:  "Charged to us in place of the payer named at shipping",
	},
	reconcile.InvoiceLevelCharge: {
		title:  "Account fee",
		action: "No action needed, unless the fee is new.",
	},
	reconcile.UnknownCharge: {
		title:  "Unknown charge",
		action: "Ask the carrier what it is for, and then acknowledge or dispute it.",
	},
	reconcile.PriceUnknown: {
		title:  "No price to compare",
		action: "The carrier stated no price at purchase. Check the charge against your rates.",
	},
	reconcile.BilledDiscarded: {
		title:  "Unused label billed",
		action: "The label was never used and is not void. Void it in the carrier's portal and ask for a refund.",
	},
	reconcile.BilledRisked: {
		title:  "Lost label billed after it was replaced",
		action: "Claim the charge, because the label was never printed. Also void it in the carrier's portal, if that is still possible.",
		claim:  "Charged for a label that we never received or used",
	},
	reconcile.VoidedLabelScanned: {
		title:  "Voided label was shipped or billed",
		action: "The carrier scanned the parcel, so its price is owed and is not claimed. Find out why a voided label was used.",
		claim:  "Charged for a label that was cancelled",
	},
	reconcile.TaxOrDuty: {
		title:  "Tax and duty",
		action: "No action needed.",
	},
	reconcile.RoundedTotal: {
		title:  "Rounding",
		action: "No action needed.",
	},
	reconcile.CreditUnexpected: {
		title:  "Unexpected credit",
		action: "Check whether the label was voided in the carrier's portal.",
	},
	reconcile.NeverBilled: {
		title:  "Never billed",
		action: "Check for a missing invoice. If the label was not used, void it. If no charge will come, write it off.",
	},
	reconcile.Pending: {
		title:  "Not billed yet",
		action: "No action needed.",
	},
	reconcile.LabelWithoutKey: {
		title:  "Label without an idempotency record",
		action: "Waybill's records are inconsistent. Tell your engineers now.",
	},
	reconcile.KeyWithoutLabel: {
		title:  "Idempotency record without a label",
		action: "Waybill's records are inconsistent. Tell your engineers now.",
	},
	reconcile.KeyLabelMismatch: {
		title:  "Idempotency record names another label",
		action: "Waybill's records are inconsistent. Tell your engineers now.",
	},
	reconcile.IntentWithoutLabel: {
		title:  "Purchase without a label",
		action: "Waybill's records are inconsistent. Tell your engineers now.",
	},
	reconcile.IntentLabelMismatch: {
		title:  "Purchase names another label",
		action: "Waybill's records are inconsistent. Tell your engineers now.",
	},
	reconcile.DoublePurchase: {
		title:  "Bought twice",
		action: "Open the order, and find out which of its labels is unused. It may be another than the one named here. Void it while the carrier still refunds it.",
	},
	reconcile.DoubtUnbilled: {
		title:  "Unconfirmed purchase, never billed",
		action: "If no invoice is missing, ask operations to settle it as not bought.",
	},
	reconcile.IntentSettled: {
		title:  "Purchase confirmed by an invoice",
		action: "No action needed.",
	},
	reconcile.InvoiceExpectedMissing: {
		title:  "Expected invoice missing",
		action: "Download the invoice. If none was issued, acknowledge the finding.",
	},
	reconcile.AccountUnknown: {
		title:  "Unknown account",
		action: "Confirm that the account is yours before paying, then add it to the rules file.",
	},
	reconcile.InvoiceNotFooting: {
		title:  "Invoice does not add up",
		action: "Withhold payment of the invoice. Supply its missing parts or download it again.",
	},
	reconcile.InvoiceChanged: {
		title:  "Two versions of an invoice",
		action: "Ask the carrier which is valid. Accept this finding to use the version in its file, or acknowledge it to keep the other.",
	},
	reconcile.InvoiceFiledTwice: {
		title:  "Invoice imported for two accounts",
		action: "Move the payments and disputes of the other copy to this one, and then acknowledge the finding.",
	},
	reconcile.InvoiceResent: {
		title:  "Invoice received again",
		action: "No action needed. It is counted once.",
	},
	reconcile.InvoiceOutsidePeriod: {
		title:  "Invoice outside the period",
		action: "It is dated after this report and is not counted. If day and month are swapped, withdraw its file, and import it again with the other date order.",
	},
	reconcile.TransactionChanged: {
		title:  "Transaction amount changed",
		action: "Two exports give different amounts for a transaction of this day. The larger is counted: check the account statement.",
	},
	reconcile.FileUnreadable: {
		title:  "File cannot be read",
		action: "If Waybill does not know the file's format, upload it in the console and map its columns. If you replace the file instead, acknowledge the finding.",
	},
	reconcile.ColumnMissing: {
		title: "Column missing",
		action: "Upload the file in the console to map its columns, or to enter a value that it lacks, such as the currency. " +
			"If you replace the file instead, acknowledge the finding.",
	},
	reconcile.RowRejected: {
		title:  "Row rejected",
		action: "Upload the file in the console to choose its date order, decimal mark or columns. If the row is damaged, download the file again.",
	},
	reconcile.IDCorrupted: {
		title:  "Identifier lost digits",
		action: "A spreadsheet shortened the number. Download the file again from the carrier.",
	},
}

// words is a name of the schema as a person reads it.
func words(name string) string { return strings.ReplaceAll(name, "_", " ") }

// TrackedKinds lists the names of the kinds that stored findings can have.
func TrackedKinds() []string {
	return slices.DeleteFunc(Kinds(), func(name string) bool {
		return slices.Contains([]reconcile.Kind{
			reconcile.Pending, reconcile.WithinTolerance, reconcile.RoundedTotal, reconcile.InvoiceResent, reconcile.IntentSettled,
		}, reconcile.Kind(name))
	})
}

// Kinds lists the names of all kinds of finding.
func Kinds() []string {
	names := make([]string, 0, len(guides))
	for _, kind := range slices.Sorted(maps.Keys(guides)) {
		names = append(names, string(kind))
	}
	return names
}
