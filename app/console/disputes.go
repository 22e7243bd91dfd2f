package console

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"slices"

	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/report"
)

func disputesPage(carrierName string) string {
	return root + "/disputes?carrier=" + url.QueryEscape(carrierName) + "#file"
}

func (r *request) disputeScope() books.DisputeScope {
	return books.DisputeScope{Carrier: r.field("carrier"), DisputedOnly: r.field("state") == string(reconcile.Disputed)}
}

// omitted rewords a [report.Omission] for the Disputes page, where a file also has claims that are not marked yet.
func omitted(reason string) string {
	if reason == report.NotDisputed {
		return "may be a valid charge, so review it and dispute it if it is wrong"
	}
	return reason
}

// maxMootClaims bounds the list of claims to withdraw, which has no pages.
const maxMootClaims = 200

func (c *Console) showDisputes(r *request) error {
	disputes, disputesErr := c.Books.Disputes(r.Context())
	moot, mootErr := c.Books.MootClaims(r.Context())
	billers, err := c.Books.View().Carriers(r.Context())
	if err := cmp.Or(disputesErr, mootErr, err); err != nil {
		return err
	}
	scope := r.disputeScope()
	if i := slices.IndexFunc(disputes, func(d books.Disputes) bool { return d.Open > 0 }); i >= 0 {
		scope.Carrier = cmp.Or(scope.Carrier, disputes[i].Carrier)
	}
	var files books.DisputeFiles
	if len(billers) > 0 {
		scope.Carrier = cmp.Or(scope.Carrier, billers[0])
		if files, err = c.Books.DisputeFiles(r.Context(), scope); err != nil {
			return err
		}
	}
	var claims []reconcile.Finding
	for _, file := range files.Files {
		claims = append(claims, file.Claims...)
	}
	page, err := pageOf(r, claims, func(f reconcile.Finding) string { return f.ID })
	if err != nil {
		return err
	}
	return c.render(r, "disputes", "Disputes", data{
		"Disputes": disputes, "Billers": billers, "Carrier": scope.Carrier, "Files": files.Files, "Page": page,
		"Omitted": files.Omitted, "OmittedBy": files.OmittedBy, "Moot": moot[:min(len(moot), maxMootClaims)], "MootCount": len(moot),
	})
}

// createDisputeFile marks the claims that the page showed. The page then offers their file.
func (c *Console) createDisputeFile(r *request) (string, error) {
	if r.field("seen") == "" {
		return "", errMalformed
	}
	file, marked, err := c.Books.CreateDisputeFile(r.Context(), books.NewDisputeFile{
		DisputeScope: r.disputeScope(), Account: r.Form.Get("account"), Seen: r.field("seen"), Signature: r.signature(),
	})
	return "Created the dispute file with " + count(len(file.Claims), "claim") + ", and marked " + count(marked, "finding") +
		" as disputed. Download the file below, and send it to the carrier.", err
}

// exportDisputes writes the claims of one account, or of all of the carrier's if the request names none. It marks
// nothing. The page's link has the digest of a file whose claims are all disputed, and gets only that file.
func (c *Console) exportDisputes(r *request, w io.Writer) error {
	if r.field("carrier") == "" {
		return invalid("A dispute file covers one account. Choose the account first.")
	}
	files, err := c.Books.DisputeFiles(r.Context(), r.disputeScope())
	if err != nil {
		return err
	}
	var export books.DisputeFile
	for _, file := range files.Files {
		if !r.Form.Has("account") || file.Account == r.Form.Get("account") {
			export.Claims = append(export.Claims, file.Claims...)
		}
	}
	if seen := r.field("seen"); seen != "" && seen != export.Digest() {
		return fail(http.StatusConflict, "The claims have changed since they were shown. Reload the Disputes page and check them again.")
	}
	return export.WriteCSV(w)
}
