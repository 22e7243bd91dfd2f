package books

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// DisputeFile is the claims against one account number of a carrier.
type DisputeFile struct {
	Carrier, Account string
	// Claims are the rows of the file, largest first.
	Claims []reconcile.Finding
}

// New returns the ids of the claims that creating the file marks as disputed.
func (f DisputeFile) New() (ids []string) {
	for _, claim := range f.Claims {
		if claim.State != reconcile.Disputed {
			ids = append(ids, claim.ID)
		}
	}
	return ids
}

// Totals returns the amount claimed in each currency, in minor units.
func (f DisputeFile) Totals() map[string]int64 {
	totals := make(map[string]int64)
	for _, claim := range f.Claims {
		totals[claim.Billed.Currency] += claim.Held()
	}
	return totals
}

// Digest identifies the claims and their amounts. Marking them as disputed does not change it.
func (f DisputeFile) Digest() string {
	h := sha256.New()
	for _, claim := range f.Claims {
		fmt.Fprintln(h, claim.ID, claim.Held())
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:16])
}

// WriteCSV writes the file to send to the carrier.
func (f DisputeFile) WriteCSV(w io.Writer) error {
	out := report.ExportDisputes(w)
	for _, claim := range f.Claims {
		if err := out.Add(claim); err != nil {
			return err
		}
	}
	return out.Flush()
}

// DisputeScope selects the findings for a carrier's dispute files.
type DisputeScope struct {
	Carrier string
	// DisputedOnly leaves out the claims that nobody has marked as disputed.
	DisputedOnly bool
}

// DisputeFiles are the files that can be created for a carrier.
type DisputeFiles struct {
	// Files has one file for each account number that has claims, in their order.
	Files []DisputeFile
	// OmittedBy counts the withheld or disputed findings that are in no file, by [report.Omission]. Omitted has the first few.
	OmittedBy map[string]int
	Omitted   []reconcile.Finding
	// Warning is set if the carrier has no invoices, which usually means that its name is mistyped.
	Warning string
}

const maxOmitted = 10

// Of returns the file of an account number. It has no claims if the account has none.
func (d DisputeFiles) Of(account string) DisputeFile {
	if at := slices.IndexFunc(d.Files, func(f DisputeFile) bool { return f.Account == account }); at >= 0 {
		return d.Files[at]
	}
	return DisputeFile{Account: account}
}

// DisputeFiles returns what [Books.CreateDisputeFile] would put into each file. It changes nothing.
func (b Books) DisputeFiles(ctx context.Context, scope DisputeScope) (d DisputeFiles, err error) {
	known, err := b.View().Carriers(ctx)
	if err := cmp.Or(err, b.resolve(ctx, &scope.Carrier)); err != nil {
		return d, err
	}
	if d, err = b.disputeFiles(ctx, scope); !slices.Contains(known, scope.Carrier) {
		d.Warning = fmt.Sprintf("carrier %.60q has no invoices; these have: %s", scope.Carrier, strings.Join(known, ", "))
	}
	return d, err
}

func (b Books) disputeFiles(ctx context.Context, scope DisputeScope) (d DisputeFiles, err error) {
	if scope.Carrier == "" {
		return d, invalid("a dispute file covers one carrier, so name the carrier")
	}
	states := []string{string(reconcile.Disputed), "waiting"} // No other state withholds money.
	if scope.DisputedOnly {
		states = states[:1]
	}
	var claims []reconcile.Finding
	d.OmittedBy = make(map[string]int)
	for _, state := range states {
		err := store.New(b.DB).EachFinding(ctx, store.FindingFilter{Carrier: scope.Carrier, State: state, Sort: "amount"}, func(f reconcile.Finding) error {
			if why := report.Omission(f); why != "" {
				if d.OmittedBy[why]++; len(d.Omitted) < maxOmitted {
					d.Omitted = append(d.Omitted, f)
				}
			} else if f.Held() > 0 {
				claims = append(claims, f)
			}
			return nil
		})
		if err != nil {
			return d, err
		}
	}
	slices.SortFunc(claims, func(a, b reconcile.Finding) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(b.Held(), a.Held()), cmp.Compare(a.ID, b.ID))
	})
	for n, claim := range claims {
		if n == 0 || claim.Account != claims[n-1].Account {
			d.Files = append(d.Files, DisputeFile{Carrier: claim.Carrier, Account: claim.Account})
		}
		last := &d.Files[len(d.Files)-1]
		last.Claims = append(last.Claims, claim)
	}
	return d, nil
}

// NewDisputeFile is a request to create a dispute file. Its Why is optional.
type NewDisputeFile struct {
	DisputeScope
	Account string
	// Seen, if set, must equal the file's [DisputeFile.Digest], so that the file has what its preview showed.
	Seen string
	Signature
}

// CreateDisputeFile marks exactly the claims of one account's file as disputed, and returns the file and how many
// claims it marked. Claims that were already disputed are in the file too, and keep their age.
func (b Books) CreateDisputeFile(ctx context.Context, n NewDisputeFile) (file DisputeFile, marked int, err error) {
	by, err := n.checked(false)
	if err := cmp.Or(err, b.resolve(ctx, &n.Carrier)); err != nil {
		return file, 0, err
	}
	err = pgx.BeginFunc(ctx, b.DB, func(tx pgx.Tx) error {
		// The lock keeps evaluations and decisions from changing the claims before they are marked. Both lock in this order.
		_, err := tx.Exec(ctx, `
			SELECT FROM findings WHERE carrier = $1 AND state IN ('new', 'open', 'disputed') ORDER BY finding_id FOR UPDATE`, n.Carrier)
		if err != nil {
			return err
		}
		files, err := Books{DB: tx}.disputeFiles(ctx, n.DisputeScope)
		switch file = files.Of(n.Account); {
		case err != nil:
			return err
		case n.Seen != "" && n.Seen != file.Digest():
			return conflict("the claims have changed since they were shown, so check them again")
		case len(file.New()) == 0:
			return nil
		}
		marked, err = store.New(tx).Decide(ctx, store.Decision{
			IDs: file.New(), Action: store.Dispute, Actor: by.Actor, Why: cmp.Or(by.Why, "included in a dispute file"),
		})
		for i := range file.Claims {
			file.Claims[i].State = reconcile.Disputed
		}
		return err
	})
	if err != nil {
		return DisputeFile{}, 0, err
	}
	return file, marked, nil
}
