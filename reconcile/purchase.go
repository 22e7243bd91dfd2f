package reconcile

import (
	"strconv"

	"waybill/reconcile/invoice"
)

// JudgeParcel reports the second of two live labels for one parcel of one order, in whatever versions:
// a fault of ours, or of whoever asked twice, and no carrier's. The carrier bills both rightly.
func (r Rules) JudgeParcel(second Label) Finding {
	f := aboutLabel(DoublePurchase, Error, TwoLiveLabels, second)
	f.Billed = second.Cost
	return f.nothingExpected()
}

// OtherPurchase is a label that the carrier told us of for an intent which has another, or had ended without one.
type OtherPurchase struct {
	CarrierLabelID string
	TrackingNo     string
}

// JudgeOtherPurchase reports what a carrier sold besides an intent's label, under one key of ours. Of l, the cost is what
// this one cost, and the label's id is empty if the intent has none.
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
	// Called is the day until which its last call to the carrier may have bought it.
	Called invoice.Date
	// Attempts tell whoever settles it late that the carrier was called again.
	Attempts int
}

// JudgeDoubt offers an intent in doubt as not bought, once the carrier has had longer to bill it than
// it ever takes.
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

// AboutSettled says for the record that an intent in doubt was settled as bought, and by which line.
func AboutSettled(l Label, by invoice.Line) Finding {
	f := aboutLabel(IntentSettled, Info, LineBearsReference, l)
	f.InvoiceNo, f.InvoiceDate, f.LineNo = by.InvoiceNo, by.InvoiceDate, by.LineNo
	f.Text, f.Source = by.Text, by.Source
	f.Billed = l.Cost
	return f.expecting(l.Cost)
}

// Rhythm is how often a carrier's account gets an invoice, and two that are known to follow each other.
type Rhythm struct {
	Carrier, Account string
	Every            int
	// Last is 0 if there was none. Next is the day of the one after it, or that as of which all is judged.
	Last, Next invoice.Date
}

// JudgeRhythm reports each invoice that should have come between the two: that there was none in one week says nothing
// of the next.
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
