package httpapi

import (
	"fmt"
	"net/http"
	"strconv"
	"uuid"

	"waybill/carrier"
)

// label is GET /v1/labels/{label_id}: the label as it stands now, unless
// the client has it already.
func (a *api) label(w http.ResponseWriter, r *request, id uuid.UUID) error {
	known, err := readMatch(r.Header, "If-None-Match")
	if err != nil {
		return err
	}
	found, err := a.outbox.Label(r.Context(), r.caller.ID, id)
	if err != nil {
		return fmt.Errorf("reading label %s: %w", id, err)
	}
	w.Header().Set("ETag", etag(found.Revision))
	if known.weakly(found.Revision) && (known.any || found.CoveredByRevision()) {
		w.WriteHeader(http.StatusNotModified)
		return nil
	}
	writeBody(w, http.StatusOK, a.core.LabelBody(r.caller.ID, found))
	return nil
}

// download returns the document of a piece. A HEAD request gets no document, so it does not count as a fetch.
func (a *api) download(r *request, id uuid.UUID, piece int) (carrier.Document, error) {
	if r.Method == http.MethodHead {
		doc, _, err := a.outbox.Documents.Label(r.Context(), r.caller.ID, id, piece)
		return doc, err
	}
	return a.core.Download(r.Context(), r.caller.ID, id, piece)
}

// document is GET /v1/labels/{label_id}/document: the bytes to print.
func (a *api) document(w http.ResponseWriter, r *request, id uuid.UUID) error {
	found, err := a.download(r, id, 1)
	if err != nil {
		return fmt.Errorf("reading the document of label %s: %w", id, err)
	}
	writeDocument(w, id.String(), found)
	return nil
}

// writeDocument always sends an attachment: nothing a carrier sent is shown by a browser as a page
// of ours.
func writeDocument(w http.ResponseWriter, name string, d carrier.Document) {
	h := w.Header()
	h.Set("Content-Type", d.Format.ContentType())
	h.Set("Content-Disposition", fmt.Sprintf(`attachment; filename="label-%s.%s"`, name, extension(d.Format)))
	h.Set("Content-Length", strconv.Itoa(len(d.Content)))
	w.WriteHeader(http.StatusOK)
	_, _ = w.Write(d.Content)
}

// extension never comes from what a carrier said.
func extension(f carrier.Format) string {
	switch f {
	case carrier.PDF, carrier.PNG, carrier.ZPL, carrier.Text, "html":
		return string(f)
	default:
		return "bin"
	}
}
