package console

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strconv"

	"waybill/carrier/sheet"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
)

// maxListedProblems keeps the preview short for a file that is wrong throughout.
const maxListedProblems = 100

func (c *Console) showPaymentUpload(r *request) error {
	return c.render(r, "paymentupload", "Import payments", data{
		"Limit": books.MaxPaymentBytes, "MiB": books.MaxPaymentBytes >> 20, "Rows": books.MaxPaymentRows,
	})
}

func (c *Console) receivePayments(r *request) error {
	id, err := c.saveUpload(r, books.MaxPaymentBytes, books.ErrPaymentsTooLarge)
	if err != nil {
		return err
	}
	return r.redirect(root + "/payments/import/" + id.String() + "/preview")
}

// paymentFile combines the upload with the options in the URL, which the preview and the import share.
func (c *Console) paymentFile(r *request) (name string, f books.PaymentFile, err error) {
	var content bytes.Buffer
	name, err = c.readUpload(r, &content)
	return name, books.PaymentFile{
		Content: content.Bytes(), Options: sheet.Options{DateOrder: r.field("dates"), DecimalMark: r.field("decimals")}, Actor: r.user.Actor,
		SpareMemory: true,
	}, err
}

func (c *Console) previewPayments(r *request) error {
	name, file, err := c.paymentFile(r)
	if err != nil {
		return err
	}
	im, err := c.Books.PreviewPayments(r.Context(), file)
	if errors.Is(err, store.ErrInvalid) {
		r.report(err)
	} else if err != nil {
		return err
	}
	// The rows that change something come first, because a repeated file may have thousands that do not.
	rows := slices.Clone(im.Rows)
	unchanged := map[books.RowOutcome]int{books.RowKnown: 1}
	slices.SortStableFunc(rows, func(a, b books.PaymentRow) int { return cmp.Compare(unchanged[a.Outcome], unchanged[b.Outcome]) })
	page, err := pageOf(r, rows, func(row books.PaymentRow) string { return strconv.Itoa(row.No) })
	if err != nil {
		return err
	}
	needs, confirmable := im.Needs()
	return c.render(r, "paymentpreview", "Check before importing", data{
		"Name": name, "Import": im, "Page": page, "Problems": im.Problems[:min(len(im.Problems), maxListedProblems)], "Needs": needs,
		"Confirmable": confirmable, "Changes": im.Count(books.RowNew) + im.Count(books.RowReverses),
		"Dates":    options(r.field("dates"), "=Detect", sheet.DayFirst+"=Day first", sheet.MonthFirst+"=Month first"),
		"Decimals": options(r.field("decimals"), "=Detect", sheet.Point+"=Point", sheet.Comma+"=Comma"),
	})
}

func (c *Console) importPayments(r *request) (string, error) {
	_, file, err := c.paymentFile(r)
	if err != nil {
		return "", err
	}
	if file.Seen = r.field("seen"); file.Seen == "" {
		return "", errMalformed
	}
	file.Overpay, file.Early = r.field("overpay") != "", r.field("early") != ""
	im, err := c.Books.ImportPayments(r.Context(), file)
	if err != nil {
		return "", err
	}
	return "Imported " + im.Summary() + ".", c.Sessions.DeleteUpload(r.Context(), r.token, r.pathID("id"))
}
