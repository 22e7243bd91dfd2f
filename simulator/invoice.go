package simulator

import (
	"archive/zip"
	"bytes"
	"net/http"
	"slices"
	"strings"

	"waybill/simulator/internal/dialect/easypost"
	"waybill/simulator/internal/dialect/easyship"
	"waybill/simulator/internal/dialect/fedex"
	"waybill/simulator/internal/dialect/shipengine"
	"waybill/simulator/internal/dialect/ups"
	"waybill/simulator/internal/dialect/usps"
	"waybill/simulator/internal/invoice"
	"waybill/simulator/internal/wire"
)

// layouts lists the invoices of every dialect, beginning with the reference protocol.
func (s *Server) layouts() []invoice.Layout {
	return []invoice.Layout{
		invoice.Neutral("neutral", "", s.carrier.Carrier),
		ups.Invoices, fedex.Invoices, usps.Invoices, easypost.Invoices, shipengine.Invoices, easyship.Invoices,
	}
}

// Invoice returns the invoices of all dialects, as GET /_sim/invoice does: a CSV file, or a ZIP archive if several dialects
// have sold labels. Each plant is one of double, orphan, wrong_amount, unbilled, after_void, adjustment, tax, invoice_level and
// not_footing, and may be repeated.
func (s *Server) Invoice(planted ...string) ([]byte, error) {
	download, _, err := s.download(s.layouts(), planted)
	return download.Content, err
}

func (s *Server) download(layouts []invoice.Layout, planted []string) (_ invoice.File, mediaType string, err error) {
	files, err := s.biller.Download(layouts, planted)
	if err != nil {
		return invoice.File{}, "", err
	}
	if len(files) == 1 {
		return files[0], "text/csv; charset=utf-8", nil
	}
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, f := range files {
		member, _ := archive.Create(f.Name) // Writing to a buffer cannot fail.
		_, _ = member.Write(f.Content)
	}
	_ = archive.Close()
	return invoice.File{Name: "invoices.zip", Content: out.Bytes()}, "application/zip", nil
}

func (s *Server) serveInvoices(w http.ResponseWriter, r *http.Request) {
	query, layouts := r.URL.Query(), s.layouts()
	if format := query.Get("format"); format != "" {
		var formats []string
		for _, l := range layouts {
			formats = append(formats, l.Format)
		}
		at := slices.Index(formats, format)
		if at < 0 {
			wire.Error(w, http.StatusBadRequest, "unknown_format", "The format must be one of "+strings.Join(formats, ", ")+".")
			return
		}
		layouts = layouts[at : at+1]
	}
	var planted []string
	if list := query.Get("plant"); list != "" {
		planted = strings.Split(list, ",")
	}
	download, mediaType, err := s.download(layouts, planted)
	if err != nil {
		wire.Error(w, http.StatusUnprocessableEntity, "not_plantable", err.Error())
		return
	}
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Content-Disposition", "attachment; filename="+download.Name)
	_, _ = w.Write(download.Content)
}
