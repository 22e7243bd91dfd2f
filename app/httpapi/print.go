package httpapi

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"uuid"

	"waybill/app/apicore"
	"waybill/carrier"
	"waybill/order/printing"
	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
)

const printsPath = "/v1/prints"

type printRequest struct {
	// LabelIDs is named as in the other requests that list labels. IDs is the same list under its first name.
	LabelIDs []string `json:"label_ids"`
	IDs      []string `json:"ids"`

	Format strictjson.Keyword `json:"format"`
	Forms  bool               `json:"forms"`

	strictjson.Unknown
}

func (r *printRequest) format() carrier.Format { return cmp.Or(carrier.Format(r.Format), carrier.PDF) }

// list returns the ids, and the pointer of the field that has them.
func (r *printRequest) list() (ids []string, at string) {
	if r.LabelIDs != nil {
		return r.LabelIDs, "/label_ids"
	}
	return r.IDs, "/ids"
}

func (r *printRequest) Validate(found *strictjson.Errors) {
	if f := r.format(); f != carrier.PDF && f != carrier.ZPL {
		found.Add("/format", strictjson.NotOneOf(string(f), "pdf", "zpl"))
	}
	if r.LabelIDs != nil && r.IDs != nil {
		found.Add("/ids", "cannot be combined with label_ids, which is another name for it")
	}
	ids, at := r.list()
	if len(ids) == 0 || len(ids) > printing.MaxLabels {
		found.Add(at, fmt.Sprintf("must list 1 to %d labels", printing.MaxLabels))
		return
	}
	for i, id := range ids {
		if _, err := uuid.Parse(id); err != nil {
			found.Add(fmt.Sprint(at, "/", i), "must be the id of a label or an intent")
		}
	}
}

// printLabels is POST /v1/prints. It prints either all labels or none, and is safe to repeat.
func (a *api) printLabels(w http.ResponseWriter, r *request) error {
	var body printRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	wave := printing.Request{CallerID: r.caller.ID, Format: body.format(), Forms: body.Forms}
	ids, at := body.list()
	for _, id := range ids {
		wave.IDs = append(wave.IDs, uuid.MustParse(id)) // Validate has parsed it.
	}
	err := a.printer.Print(r.Context(), wave, func(result printing.Result) error {
		if len(result.Problems) > 0 {
			return notPrintable(result.Problems)
		}
		a.core.Fetches.Add(result.Pieces...)
		writeDocument(w, "wave", result.Document)
		return nil
	})
	if errors.Is(err, printing.ErrInvalid) {
		return apicore.InvalidField(at, err.Error(), "The labels are too large for one request.")
	}
	return err
}

func notPrintable(problems []printing.Problem) error {
	refused := problem.Refuse(problem.LabelsNotPrintable,
		fmt.Sprintf("Nothing was printed, because %d of the labels cannot be printed. The field unprintable gives the reason for each.", len(problems)))
	for _, p := range problems {
		refused.Document.Unprintable = append(refused.Document.Unprintable,
			problem.Unprintable{Index: p.Index, ID: p.ID.String(), Reason: string(p.Reason), Detail: p.Detail})
	}
	if slices.ContainsFunc(problems, func(p printing.Problem) bool { return p.Reason != printing.Pending }) {
		return refused
	}
	return refused.After(retryInProgress)
}
