package core

import (
	"net/http"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/wire"
)

// Quoting returns a handler for rate requests.
func (c *Carrier) Quoting(rates func(body gjson.Result) wire.Object) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		c.Delay()
		body, err := wire.ReadValue(w, r)
		if err != nil {
			wire.Error(w, http.StatusBadRequest, "invalid_request", "The body is not JSON.")
			return
		}
		wire.Reply(w, http.StatusOK, rates(gjson.ParseBytes(body)))
	}
}

// ServeFile serves the document in the path value "file": ID.pdf, ID.png, ID.zpl or ID.invoice.pdf.
// The ID is a label's id, a piece's tracking number or, in ID.manifest.pdf, a manifest's id.
func (c *Carrier) ServeFile(w http.ResponseWriter, r *http.Request) {
	id, extension, _ := strings.Cut(r.PathValue("file"), ".")
	format := ledger.Format(extension)
	var content []byte
	charge, found := c.Ledger.ByLabel(id)
	if !found {
		charge, found = c.piece(id)
	}
	switch form, isForm := c.ManifestByID(id); {
	case isForm && extension == "manifest.pdf":
		format, content = "pdf", render.Manifest(form)
	case found && extension == "invoice.pdf":
		format, content = "pdf", render.CommercialInvoice(charge)
	case found && render.MediaType(format) != "":
		content = render.Label(charge, format)
	default:
		http.Error(w, "There is no such file.", http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", render.MediaType(format))
	_, _ = w.Write(content) // The client may have disconnected.
}
