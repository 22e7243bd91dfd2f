package reconcile

import (
	"strconv"

	"waybill/carrier/invoice"
)

// JudgeParcel returns the finding for a parcel's second live label in one direction, of any version. The carrier is right to bill both.
func (r Rules) JudgeParcel(second Label) Finding {
	f := aboutLabel(DoublePurchase, Error, TwoLiveLabels, second)
	f.Billed = second.Cost
	return f.nothingExpected()
}

// OtherPurchase is a label that the carrier reported for an intent that has another label, or ended without one.
type OtherPurchase struct {
	CarrierLabelID string
	TrackingNo     string
}

// JudgeOtherPurchase returns the finding for an extra label that was sold for an intent. l.Cost is the cost of the extra
// label, and l.LabelID is empty if the intent has no label of its own.
func (r Rules) JudgeOtherPurchase(l Label, other OtherPurchase) Finding {
	why, advice := TwoCarrierIDs, "Void the extra label."
	if l.LabelID == "" {
		why, advice = SoldAfterTheEnd, "Waybill has no label for this order. If the order is in doubt, settle it first. Void this label only if it is on no parcel."
	}
	f := aboutLabel(DoublePurchase, Error, why, l)
	f.ID = findingID(DoublePurchase, l.IntentID, other.CarrierLabelID)
	f.TrackingNo = other.TrackingNo
	f.Billed = l.Cost
	f.Advice = advice + " The carrier's id is " + other.CarrierLabelID
	return f.nothingExpected()
}

// Doubt is an intent that waits for an invoice or a person to say whether it was bought.
type Doubt struct {
	Label
	// Called is the last day on which the intent's latest call may have bought a label.
	Called invoice.Date
	// Attempts is the intent's attempt count, with which a settlement detects a later call.
	Attempts int
}

// JudgeDoubt suggests settling an intent as not bought, once it has been unbilled for [Rules.DoubtDays].
func (r Rules) JudgeDoubt(d Doubt) (Finding, bool) {
	if r.DoubtDays <= 0 || int(r.AsOf-d.Called) < r.DoubtDays {
		return Finding{}, false
	}
	f := aboutLabel(DoubtUnbilled, Warning, NoLineForDoubt, d.Label)
	f.ID = findingID(DoubtUnbilled, d.IntentID)
	f.Advice = "No invoice charges for it. If none is missing, settle it with " +
		"`waybill intents settle " + d.IntentID + " --verdict not_bought_give_up --attempts " + strconv.Itoa(d.Attempts) + " --actor NAME --why 'no invoice up to " + r.AsOf.String() +
		"'`, or with not_bought_try_again"
	return f, true
}

// AboutSettled returns the informational finding that an invoice line has settled an intent as bought.
func AboutSettled(l Label, by invoice.Line) Finding {
	f := aboutLabel(IntentSettled, Info, LineBearsReference, l)
	f.InvoiceNo, f.InvoiceDate, f.LineNo = by.InvoiceNo, by.InvoiceDate, by.LineNo
	f.Text, f.Source = by.Text, by.Source
	f.Billed = l.Cost
	return f.expecting(l.Cost)
}

// Rhythm is an account's billing interval in days, and the dates of two consecutive invoices.
type Rhythm struct {
	Carrier, Account string
	Every            int
	// Last is 0 if the account has no invoice. Next is the date of the following invoice, or else the as-of day.
	Last, Next invoice.Date
}

// JudgeRhythm returns a finding for each invoice that is missing between Last and Next.
func JudgeRhythm(y Rhythm) (missing []Finding) {
	every := invoice.Date(y.Every) //nolint:gosec // G115: at most some years.
	switch {
	case every <= 0:
		return nil
	case y.Last == 0:
		return []Finding{y.missing(NoInvoiceYet, 0, y.Next)}
	}
	for since := y.Last; since+every < y.Next; since += every {
		missing = append(missing, y.missing(RhythmBroken, since, since+every))
	}
	return missing
}

// missing is the finding for the invoice that was due by a day. The day of the one before gives it its name.
func (y Rhythm) missing(why Reason, since, due invoice.Date) Finding {
	return Finding{
		ID:          findingID(InvoiceExpectedMissing, y.Carrier, y.Account, since.String()),
		Kind:        InvoiceExpectedMissing,
		Severity:    Warning,
		Why:         why,
		Carrier:     y.Carrier,
		Account:     y.Account,
		InvoiceDate: y.Last,
		Advice:      "Download the invoice that was due by " + due.String() + ". If none was issued, acknowledge the finding.",
	}
}

// AboutAccount is the finding for an invoice of an account that is not among those expected.
func AboutAccount(i *Invoice) Finding {
	return aboutInvoice(AccountUnknown, Warning, AccountNotListed, i)
}
