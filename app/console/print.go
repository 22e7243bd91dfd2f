package console

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/order/wave"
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

func (r *request) printJob(intents []uuid.UUID) wave.Job {
	return wave.Job{
		Intents: intents, Format: carrier.Format(r.field("format")), Forms: r.field("forms") != "", Actor: r.user.Actor,
		Reprint: r.field("reprint") != "", Warned: r.field("warned") != "", Fetched: r.field("fetched") != "",
	}
}

// printLabels prints the ticked orders, or all that match the filter. The list has the newest first, and the document the oldest.
func (c *Console) printLabels(r *request) (err error) {
	var ids []uuid.UUID
	if r.field("all") != "" {
		ids, err = c.findOrders(r, printing.MaxLabels)
	} else {
		ids, err = r.selectedIDs()
	}
	switch {
	case err != nil:
		return err
	case len(ids) == 0:
		return invalid("Select at least one label.")
	case len(ids) > printing.MaxLabels:
		r.report(invalid("More than %d orders match, so nothing was printed. Print their labels in waves instead.", printing.MaxLabels))
		return c.showQueue(r)
	}
	slices.Reverse(ids)
	return c.print(r, r.printJob(ids), "labels-"+r.now.Format("2006-01-02-150405"))
}

// print sends the job's labels as one file. The name has no extension.
func (c *Console) print(r *request, job wave.Job, name string) error {
	if job.Reprint {
		name += "-reprint"
	}
	return c.explainPrint(r, job, c.Waves.Print(r.Context(), job, func(doc carrier.Document) {
		_ = http.NewResponseController(r.w).SetWriteDeadline(c.Now().Add(printDownloadTimeout)) // If unsupported, the server's applies.
		r.announcePrint()
		r.w.Header().Set("Content-Type", doc.Format.ContentType())
		r.w.Header().Set("Content-Length", strconv.Itoa(len(doc.Content)))
		r.w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="%s.%s"`, name, doc.Format))
		_, _ = r.w.Write(doc.Content) // The browser may have gone.
	}))
}

// announcePrint sets the cookie by which console.js learns that a download has been recorded, so that it can update the open page.
func (r *request) announcePrint() {
	http.SetCookie(r.w, &http.Cookie{ //nolint:gosec // G124: the script must read it, and it holds no secret.
		Name: "waybill_printed", Value: uuid.New().String(), Path: root, MaxAge: int(printDownloadTimeout.Seconds()), SameSite: http.SameSiteStrictMode,
	})
}

// explainPrint shows the labels of a refused job that cannot be printed, were printed before or need a check, and offers to
// print the others. It returns any other error.
func (c *Console) explainPrint(r *request, job wave.Job, err error) error {
	refusal, ok := errors.AsType[*wave.RefusalError](err)
	if !ok {
		return err
	}
	parcels, err := c.Records.Load(r.Context(), refusal.Intents, false)
	if err != nil {
		return err
	}
	var leftOut, repeats, others, printable, otherFormat []records.Parcel
	for _, p := range parcels {
		if slices.Contains(refusal.Incompatible, p.ID) && p.ZPL != (job.Format == carrier.ZPL) && !job.Forms {
			otherFormat = append(otherFormat, p)
		}
		switch {
		case refusal.Problems[p.ID] != "":
			leftOut = append(leftOut, p)
		case p.Printed() && !job.OnlyForms && !job.Wave:
			repeats, printable = append(repeats, p), append(printable, p)
		default:
			others, printable = append(others, p), append(printable, p)
		}
	}
	r.status = http.StatusConflict
	return c.render(r, "print", "Nothing was printed", data{
		"Job": job, "Problems": refusal.Problems, "LeftOut": leftOut, "Repeats": repeats, "Others": others, "Printable": printable,
		"OtherFormat": otherFormat,
	})
}
