package console

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/internal/order/printing"
	"waybill/internal/records"
)

// printDownloadTimeout bounds the time that a slow download holds a slot of the printer.
const printDownloadTimeout = time.Minute

// selectedIDs returns the ids of the form's ticked items.
func (r *request) selectedIDs() ([]uuid.UUID, error) {
	ids := make([]uuid.UUID, len(r.Form["item"]))
	for i, item := range r.Form["item"] {
		var err error
		if ids[i], err = uuid.Parse(item); err != nil {
			return nil, errMalformed
		}
	}
	return ids, nil
}

// printSelection returns the ticked intents, or all that match the filter, in the order of the list.
func (c *Console) printSelection(r *request) (ids []uuid.UUID, err error) {
	if r.field("all") != "" {
		ids, err = c.findOrders(r, printing.MaxLabels)
	} else {
		ids, err = r.selectedIDs()
	}
	switch {
	case err != nil:
		return nil, err
	case len(ids) == 0:
		return nil, invalid("Select at least one label.")
	case len(ids) > printing.MaxLabels:
		return nil, invalid("Print at most %d labels at once. Add a filter, or select labels.", printing.MaxLabels)
	}
	return ids, nil
}

// leftOut is a parcel that cannot be printed.
type leftOut struct {
	printing.Problem
	Parcel records.Parcel
}

// printLabels sends one document, oldest order first. If any label cannot be printed, it shows why instead,
// with a form for the others.
func (c *Console) printLabels(r *request) error {
	listed, err := c.printSelection(r)
	if err != nil {
		return err
	}
	ids := slices.Clone(listed)
	slices.Reverse(ids)
	format := carrier.Format(r.field("format"))
	var problems []printing.Problem
	err = c.Printer.Print(r.Context(), printing.Request{AllCallers: true, IDs: ids, Format: format, Forms: r.field("forms") != ""},
		func(result printing.Result) error {
			if problems = result.Problems; len(problems) > 0 {
				return nil
			}
			_ = http.NewResponseController(r.w).SetWriteDeadline(c.Now().Add(printDownloadTimeout)) // If unsupported, the server's applies.
			r.w.Header().Set("Content-Type", format.ContentType())
			r.w.Header().Set("Content-Length", strconv.Itoa(len(result.Document.Content)))
			r.w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="labels-%s.%s"`, r.now.Format("2006-01-02-150405"), format))
			_, _ = r.w.Write(result.Document.Content) // The browser may have gone.
			return nil
		})
	if err != nil || len(problems) == 0 {
		return err
	}
	return c.renderPrintProblems(r, listed, problems)
}

func (c *Console) renderPrintProblems(r *request, listed []uuid.UUID, problems []printing.Problem) error {
	var ids []uuid.UUID
	for _, p := range problems {
		ids = append(ids, p.ID)
	}
	parcels, err := c.Records.Load(r.Context(), ids, false)
	if err != nil {
		return err
	}
	rows := make([]leftOut, len(problems))
	for i, p := range problems {
		rows[i].Problem = p
		if at := slices.IndexFunc(parcels, func(parcel records.Parcel) bool { return parcel.ID == p.ID }); at >= 0 {
			rows[i].Parcel = parcels[at]
		}
	}
	r.status = http.StatusConflict
	others := slices.DeleteFunc(listed, func(id uuid.UUID) bool { return slices.Contains(ids, id) })
	return c.render(r, "print", "Nothing was printed", data{"LeftOut": rows, "Others": others})
}
