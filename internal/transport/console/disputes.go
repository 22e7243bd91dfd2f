package console

import (
	"cmp"
	"context"
	"io"
	"slices"

	books "waybill/internal/finance"
	"waybill/reconcile"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// disputeFile describes the dispute file of one carrier account.
type disputeFile struct {
	Account string
	// Claims counts the findings in the file. Undisputed counts those that nobody has marked as disputed.
	Claims, Undisputed int
	Cents              map[string]int64 // by currency
}

// disputeFiles describes a carrier's dispute files, and the findings that they leave out.
type disputeFiles struct {
	Files []*disputeFile
	// Omitted are the first findings that are left out. OmittedBy counts all of them by reason.
	Omitted   []reconcile.Finding
	OmittedBy map[string]int
}

func (d *disputeFiles) add(f reconcile.Finding) error {
	if why := report.Omission(f); why != "" {
		if d.OmittedBy[why]++; len(d.Omitted) < maxListedFindings {
			d.Omitted = append(d.Omitted, f)
		}
		return nil
	}
	if f.Held() == 0 {
		return nil
	}
	at, found := slices.BinarySearchFunc(d.Files, f.Account, func(file *disputeFile, account string) int { return cmp.Compare(file.Account, account) })
	if !found {
		d.Files = slices.Insert(d.Files, at, &disputeFile{Account: f.Account, Cents: make(map[string]int64)})
	}
	file := d.Files[at]
	file.Claims++
	file.Cents[f.Billed.Currency] += f.Held()
	if f.State != reconcile.Disputed {
		file.Undisputed++
	}
	return nil
}

// eachClaimable streams a carrier's disputed findings and then, unless only those are wanted, the ones
// that need review. No other state holds money.
func (c *Console) eachClaimable(ctx context.Context, carrierName string, disputedOnly bool, each func(reconcile.Finding) error) error {
	filter := store.FindingFilter{Carrier: carrierName, State: string(reconcile.Disputed), Sort: "amount"}
	if err := c.Finance.EachFinding(ctx, filter, each); err != nil || disputedOnly {
		return err
	}
	filter.State = "waiting"
	return c.Finance.EachFinding(ctx, filter, each)
}

func (r *request) disputedOnly() bool { return r.field("state") == string(reconcile.Disputed) }

func (c *Console) showDisputes(r *request) error {
	disputes, disputesErr := c.Books.Disputes(r.Context())
	billers, err := c.Finance.Carriers(r.Context())
	if err := cmp.Or(disputesErr, err); err != nil {
		return err
	}
	name := r.field("carrier")
	if i := slices.IndexFunc(disputes, func(d books.Disputes) bool { return d.Open > 0 }); i >= 0 {
		name = cmp.Or(name, disputes[i].Carrier)
	}
	files := disputeFiles{OmittedBy: make(map[string]int)}
	if len(billers) > 0 {
		name = cmp.Or(name, billers[0])
		if err := c.eachClaimable(r.Context(), name, r.disputedOnly(), files.add); err != nil {
			return err
		}
	}
	return c.render(r, "disputes", "Disputes", data{"Disputes": disputes, "Billers": billers, "Carrier": name, "Claims": files})
}

// exportDisputes writes the claims of one account, or of all of the carrier's if the request names none.
func (c *Console) exportDisputes(r *request, w io.Writer) error {
	if r.field("carrier") == "" {
		return invalid("A dispute file covers one account. Choose the account first.")
	}
	out := report.ExportDisputes(w)
	err := c.eachClaimable(r.Context(), r.field("carrier"), r.disputedOnly(), func(f reconcile.Finding) error {
		if r.Form.Has("account") && f.Account != r.Form.Get("account") {
			return nil
		}
		return out.Add(f)
	})
	return cmp.Or(err, out.Flush())
}
