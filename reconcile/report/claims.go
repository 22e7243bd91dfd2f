package report

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// claimHeader is the columns of a dispute file.
var claimHeader = []string{
	"finding_id", "tracking_no", "invoice_no", "invoice_date", "line_no", "amount_claimed", "currency",
	"reason", "evidence", "voided_at", "other_invoice_no", "billed", "expected", "charge_text", "reference",
	"dispute_by", "state", "tax", "credited",
}

// claimant is whom claims are made by, and to: each has a file of its own.
type claimant struct {
	carrier string
	account string
}

// claimTotal is the claims of one file in one currency.
type claimTotal struct {
	reconcile.Sum
	// disputeBy is the first day on which one of them lapses; 0 if none does.
	disputeBy invoice.Date
}

type claimKey struct {
	claimant
	currency string
}

// claims are the dispute files in the making. A file is begun with its first claim, so that there is
// none for an account without any.
type claims struct {
	files      *files
	parameters Parameters
	tables     map[claimant]*table
	totals     map[claimKey]*claimTotal
	omitted    map[omissionKey]*reconcile.Sum
}

type omissionKey struct{ why, currency string }

func newClaims(to *files, p Parameters) *claims {
	return &claims{
		files: to, parameters: p,
		tables: make(map[claimant]*table), totals: make(map[claimKey]*claimTotal), omitted: make(map[omissionKey]*reconcile.Sum),
	}
}

// isClaim reports whether a finding's held amount is ready to send to the carrier. Errors that Waybill's
// records prove are ready at once, and all other charges once a person has marked them as disputed.
func isClaim(f reconcile.Finding) bool {
	return holdsLines(f) && ourLabelAdvice[f.Why] == "" && (isProved(f) || f.State == reconcile.Disputed)
}

// isProved has the same rule as the SQL condition moot.Proved.
func isProved(f reconcile.Finding) bool {
	return f.ReviewGroup() == reconcile.BillingErrors && f.Kind != reconcile.PossibleDuplicateLine && !f.Provisional
}

func holdsLines(f reconcile.Finding) bool { return f.Held() > 0 && f.Held() != reconcile.HoldAll }

// NotDisputed is the [Omission] of a finding that is claimed only after a person has marked it as disputed.
const NotDisputed = "not marked as disputed yet"

// Omission says why a withheld or disputed finding is not in the dispute file. It returns "" for all other findings.
func Omission(f reconcile.Finding) string {
	switch {
	case isClaim(f), f.Held() == 0 && f.State != reconcile.Disputed:
		return ""
	case f.Held() == reconcile.HoldAll:
		return "concerns a whole invoice"
	case f.Kind == reconcile.VoidCreditMissing && f.Held() == 0:
		return "still in the grace period"
	case f.Held() == 0:
		return "no overbilled amount"
	case ourLabelAdvice[f.Why] != "":
		return "leads to one of our own orders"
	}
	return NotDisputed
}

// add takes a finding, and writes it down if it is a claim.
func (c *claims) add(f reconcile.Finding) error {
	if !isClaim(f) {
		if why := Omission(f); why != "" {
			addTo(c.omitted, omissionKey{why, f.Billed.Currency}, f.Held()%reconcile.HoldAll)
		}
		return nil
	}
	who := claimant{f.Carrier, f.Account}
	t := c.tables[who]
	if t == nil {
		var err error
		if t, err = c.files.createTable(who.fileName(), claimHeader); err != nil {
			return err
		}
		c.tables[who] = t
	}
	key := claimKey{who, f.Billed.Currency}
	total := c.totals[key]
	if total == nil {
		total = new(claimTotal)
		c.totals[key] = total
	}
	total.Count++
	total.Cents += f.Held()
	if f.DisputeBy != 0 && (total.disputeBy == 0 || f.DisputeBy < total.disputeBy) {
		total.disputeBy = f.DisputeBy
	}
	return t.write(c.cells(f))
}

func (c *claims) cells(f reconcile.Finding) []cell {
	var voided string
	if !f.VoidedAt.IsZero() {
		voided = f.VoidedAt.In(c.parameters.Zone).Format(time.RFC3339)
	}
	return []cell{
		textCell(f.ID), textCell(f.TrackingNo), textCell(f.InvoiceNo), dateCell(f.InvoiceDate),
		textCell(reconcile.PrintedLineNo(f.LineNo)), billedIn(f, f.Held()), textCell(f.Billed.Currency),
		textCell(claimReason(f)), textCell(evidence(f, voided) + amountNote(f)), textCell(voided),
		textCell(f.OtherInvoiceNo), billedIn(f, f.BilledBeforeCredits()), moneyCell(f.Expected), textCell(chargeText(f)),
		textCell(f.Reference), dateCell(f.DisputeBy), textCell(string(f.State)), billedIn(f, f.Tax), billedIn(f, f.Credited),
	}
}

func claimReason(f reconcile.Finding) string {
	if f.Kind == reconcile.PossibleDuplicateLine && f.TrackingNo == "" {
		return "Charged more than once"
	}
	return cmp.Or(guideTo(f.Kind).claim, "We dispute this charge: "+strings.ToLower(Title(f.Kind)))
}

// chargeText names every charge that a claim includes.
func chargeText(f reconcile.Finding) string {
	if f.Parts == nil || len(*f.Parts) == 1 {
		return f.Text
	}
	var charges []string
	for _, p := range *f.Parts {
		charges = append(charges, cmp.Or(p.Text, CauseTitle(reconcile.Cause(p.Cause)))+" "+billedIn(f, p.Cents).csv())
	}
	return strings.Join(charges, "; ")
}

func billedIn(f reconcile.Finding, cents int64) moneyCell {
	return moneyCell{Cents: cents, Currency: f.Billed.Currency}
}

// amountNote explains an amount claimed that differs from the invoice line.
func amountNote(f reconcile.Finding) (note string) {
	if f.Tax > 0 {
		note += ". Includes " + billedIn(f, f.Tax).csv() + " tax"
	}
	if f.Credited > 0 {
		note += ". You have already credited " + billedIn(f, f.Credited).csv()
	}
	return note
}

// evidence is what the carrier can check, in a sentence.
func evidence(f reconcile.Finding, voided string) string {
	switch {
	case f.Kind == reconcile.DisputedCharge:
		return f.Advice
	case f.Kind == reconcile.PossibleDuplicateLine && f.TrackingNo == "" && f.OtherInvoiceNo != "":
		return "An earlier line of invoice " + f.OtherInvoiceNo + " has the same charge"
	case f.Kind == reconcile.PossibleDuplicateLine && f.OtherInvoiceNo == "", f.OtherInvoiceNo != "" && f.OtherInvoiceNo == f.InvoiceNo:
		return "This invoice charges the same shipment more than once"
	case f.OtherInvoiceNo != "":
		return "The same shipment is charged on invoice " + f.OtherInvoiceNo
	case voided != "":
		return "The label was cancelled, and you confirmed it by " + voided
	case f.Why == reconcile.AboveShipmentCost:
		return "The pieces of this shipment are together billed above the price agreed at purchase"
	case f.Kind == reconcile.OverBilled:
		return fmt.Sprintf("Agreed at purchase: %s %s", f.Expected.Decimal(), f.Expected.Currency)
	case f.Kind == reconcile.SmallDifferences:
		return plural(f.Parcels, "shipment is", "shipments are") + " billed above the price agreed at purchase: see the attached list"
	case f.Why == reconcile.AboveLawfulRate:
		return "The tax on this invoice is above the lawful rate"
	case f.Why == reconcile.NotDeclared:
		return "This shipment had no customs declaration: please show the customs entry, or credit the charge"
	case f.Kind == reconcile.Unverified:
		return "Please show what the charges in the attached list are for, or credit them"
	case f.Kind == reconcile.BilledRisked:
		return "Your response to this purchase never reached us, so the label was never printed"
	case f.Kind == reconcile.Chargeback:
		return "Please show why the payer named at shipping did not pay"
	case f.Kind == reconcile.BilledNoLabel:
		return "We bought no label with this tracking number on this account: please show the shipment"
	default:
		return "Please show what this charge is for, or credit it"
	}
}

// close ends all files.
func (c *claims) close() error {
	for _, who := range slices.SortedFunc(maps.Keys(c.tables), claimant.compare) {
		if err := c.tables[who].close(); err != nil {
			return err
		}
	}
	return nil
}

func (c claimant) compare(o claimant) int {
	return cmp.Or(cmp.Compare(c.carrier, o.carrier), cmp.Compare(c.account, o.account))
}

const (
	disputesPrefix = "disputes-"
	disputesSuffix = ".csv"
	// maxNamePart keeps a file's name below what file systems take, whatever an account is called.
	maxNamePart = 80
)

// fileName is the name of the claimant's dispute file. Accounts come from files of others: what is
// no letter, digit or point is written as its bytes, so that a name leads nowhere else and no two
// claimants share one. The end of a long one is its hash.
func (c claimant) fileName() string {
	return disputesPrefix + namePart(c.carrier, "._") + "-" + namePart(c.account, "._-") + disputesSuffix
}

// namePart spells s with letters, digits and marks, and all else as bytes. The carrier's part has no
// hyphen, so that the first one parts it from the account.
func namePart(s, marks string) string {
	var b strings.Builder
	for i := range len(s) {
		c := s[i]
		switch {
		case c >= '0' && c <= '9', c >= 'A' && c <= 'Z', c >= 'a' && c <= 'z', strings.IndexByte(marks, c) >= 0:
			b.WriteByte(c)
		default:
			b.WriteString("%" + strings.ToUpper(hex.EncodeToString([]byte{c})))
		}
	}
	name := b.String()
	if len(name) > maxNamePart {
		sum := sha256.Sum256([]byte(s))
		name = name[:maxNamePart] + "~" + hex.EncodeToString(sum[:8])
	}
	return name
}

// isDisputes tells whether a file's name is one that fileName makes.
func isDisputes(name string) bool {
	return strings.HasPrefix(name, disputesPrefix) && strings.HasSuffix(name, disputesSuffix) &&
		!strings.ContainsAny(name, `/\`)
}
