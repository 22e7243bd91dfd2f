package reconcile

// Reason names why a decision fell as it did, so that a finding explains itself.
type Reason string

// Why a line belongs to a label, or to none.
const (
	SameTracking         Reason = "same_tracking_number"
	SameTrackingShipDate Reason = "same_tracking_number_nearest_ship_date"
	SameButZeros         Reason = "same_tracking_number_account_without_leading_zeros"

	SameMaster   Reason = "same_master_tracking_number"
	SameOriginal Reason = "tracking_number_that_this_one_replaced"

	NoSuchTracking    Reason = "no_label_has_this_tracking_number"
	NoTracking        Reason = "line_has_no_tracking_number"
	OtherAccount      Reason = "label_belongs_to_another_account"
	OutsideWindow     Reason = "label_was_bought_at_another_time"
	SeveralLabels     Reason = "several_labels_have_this_tracking_number"
	ReferenceOfLabel  Reason = "reference_names_a_label"
	ReferenceOfRisk   Reason = "reference_names_a_risked_call"
	ReferenceOfIntent Reason = "reference_names_an_intent_without_label"
)

// Why a charge is in question.
const (
	TwiceOnOneInvoice  Reason = "twice_on_one_invoice"
	OnAnotherInvoice   Reason = "charged_on_another_invoice_too"
	UnderAnotherNumber Reason = "charged_again_under_another_tracking_number"
	BeforeSince        Reason = "shipped_before_the_first_day"
	AboveCost          Reason = "more_than_the_label_cost"
	AboveShipmentCost  Reason = "pieces_add_up_to_more_than_the_label_cost"
	ReturnedToSender   Reason = "parcel_was_returned_to_the_sender"
	BelowCost          Reason = "less_than_the_label_cost"
	OtherCurrency      Reason = "billed_in_another_currency"
	InvoicedAfterVoid  Reason = "invoice_dated_on_or_after_the_void"
	InvoicedBeforeVoid Reason = "invoice_dated_before_the_void"
	CorrectedLater     Reason = "carrier_corrected_the_price"
	CreditWithoutVoid  Reason = "credited_but_not_voided"
	CreditForService   Reason = "credited_for_service"
	ChargedLater       Reason = "carrier_charged_for_another_later"
	ChargeUnknown      Reason = "no_known_charge"
	InsideTolerance    Reason = "difference_is_within_the_tolerance"
	OfTheInvoice       Reason = "belongs_to_the_invoice"
	AboveLimit         Reason = "above_the_limit_in_the_rules"
	AboveInvoiceLimit  Reason = "above_the_limit_of_the_invoice"
	BesideThePrice     Reason = "fee_on_top_of_the_price"
	AboveLawfulRate    Reason = "tax_above_the_lawful_rate"
	NotDeclared        Reason = "parcel_without_a_declaration"
	AboveDeclaredValue Reason = "implausible_for_the_declared_value"
	CreditAboveCharges Reason = "credited_more_than_was_billed"

	billedWithNothingToRefund Reason = "billed_although_the_void_had_nothing_to_refund"
)

// Why a label is in question.
const (
	InsideGrace Reason = "inside_the_grace_days"
	PastGrace   Reason = "grace_days_are_over"
	AwaitingUse Reason = "billed_only_when_used"
	NoPrice     Reason = "carrier_stated_no_price"
	NotVoided   Reason = "discarded_label_is_not_void"

	ScannedAlthoughVoid Reason = "carrier_scanned_a_void_label"
)

// Why a record of ours is in question.
const (
	KeyAbsent          Reason = "no_key_record_inside_the_retention"
	KeyNotCompleted    Reason = "key_is_not_completed"
	KeyAnswersOther    Reason = "key_answers_something_else_than_bought"
	AnswerUnreadable   Reason = "saved_answer_cannot_be_read"
	AnswersOtherLabel  Reason = "saved_answer_names_another_label"
	AnswersOtherNumber Reason = "saved_answer_names_another_tracking_number"
	NoLabelRow         Reason = "no_label_for_this_record"
	IntentNotPurchased Reason = "intent_does_not_say_purchased"
	IntentOtherLabel   Reason = "intent_names_another_label"
	TwoLiveLabels      Reason = "parcel_has_another_live_label"
	TwoCarrierIDs      Reason = "carrier_sold_another_label_under_one_key"
	SoldAfterTheEnd    Reason = "carrier_sold_a_label_after_the_intent_had_ended"
	NoLineForDoubt     Reason = "no_line_after_the_longest_billing_delay"
	LineBearsReference Reason = "invoice_line_bears_the_reference"
)

// Why an invoice is in question.
const (
	LinesMissTotal   Reason = "lines_do_not_add_up_to_the_stated_total"
	TotalsDiffer     Reason = "rows_state_different_totals"
	OtherContent     Reason = "same_invoice_with_other_content"
	SameContent      Reason = "same_invoice_with_the_same_content"
	GivenUp          Reason = "other_content_of_the_invoice_was_accepted"
	CarrierRounds    Reason = "carrier_rounds_its_total"
	RhythmBroken     Reason = "no_invoice_within_the_usual_time"
	NoInvoiceYet     Reason = "no_invoice_of_this_account_yet"
	AccountNotListed Reason = "account_is_not_in_the_rules"
	NotInThePrice    Reason = "not_in_a_labels_price"
	AfterAsOf        Reason = "dated_after_the_as_of_day"
	OtherAmount      Reason = "same_transaction_with_another_amount"
	InTwoFeeds       Reason = "same_adjustment_in_two_reports"
)
