package console

import (
	"cmp"

	"go.uber.org/zap"

	"waybill/reconcile/store"
)

func (c *Console) listFiles(r *request) error {
	page, pageErr := c.Books.Files(r.Context(), store.FileFilter{Carrier: r.field("carrier"), Name: r.field("name"), Paging: r.paging()})
	billers, err := c.Books.View().Carriers(r.Context())
	if err := cmp.Or(pageErr, err); err != nil {
		return err
	}
	return c.render(r, "files", "Imported files", data{"Page": page, "Billers": billers})
}

func (c *Console) showFile(r *request) error {
	file, err := c.Books.View().File(r.Context(), r.PathValue("id"))
	if err != nil {
		return err
	}
	return c.render(r, "file", file.Name, data{"F": file})
}

// withdrawFile withdraws or restores a file, as the form's action says.
func (c *Console) withdrawFile(r *request) (string, error) {
	state, ok := map[string]string{"withdraw": "withdrawn", "restore": "restored"}[r.field("action")]
	if !ok {
		return "", errMalformed
	}
	out, err := c.Books.Withdraw(r.Context(), store.Withdrawal{File: r.PathValue("id"), Restore: state == "restored", Actor: r.user.Actor, Why: r.field("why")})
	if err != nil {
		return "", err
	}
	notice := out.File.Name + " is now " + state + "."
	switch {
	case !out.Changed && out.File.Withdrawn:
		notice = out.File.Name + " was already withdrawn."
	case !out.Changed:
		notice = out.File.Name + " already counts."
	}
	if out.Stale == nil {
		return notice + " Findings and totals are up to date.", nil
	}
	c.Logger.Warn("totals are stale after a withdrawal or restoration", zap.String("file", out.File.ID), zap.Error(out.Stale))
	notice += " Findings and totals are out of date until the next reconciliation run."
	if out.File.Withdrawn {
		notice += " Until then, its invoices are withheld in full."
	}
	return notice, nil
}
