package httpapi

import (
	"fmt"
	"net/http"
	"strconv"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/problem"
)

type formBody struct {
	No       int            `json:"form_no"`
	Kind     string         `json:"kind"`
	Format   carrier.Format `json:"format"`
	Copies   int            `json:"copies"`
	Document string         `json:"document"`
}

type formListBody struct {
	Forms  []formBody `json:"forms"`
	Others []formBody `json:"other_forms,omitempty"`
}

// listForms is GET /v1/labels/{label_id}/forms.
func (a *api) listForms(w http.ResponseWriter, r *request, id uuid.UUID) error {
	files, err := a.outbox.Documents.Forms(r.Context(), r.caller.ID, id)
	if err != nil {
		return fmt.Errorf("listing the forms of label %s: %w", id, err)
	}
	var list formListBody
	for _, f := range files {
		form := formBody{f.No, f.Kind, f.Format, f.Copies, fmt.Sprintf("%s/%s/forms/%d", labelsPath, id, f.No)}
		if f.ReadyToPrint() {
			list.Forms = append(list.Forms, form)
		} else {
			list.Others = append(list.Others, form)
		}
	}
	return writeJSON(w, http.StatusOK, list)
}

// form is GET /v1/labels/{label_id}/forms/{form_no}.
func (a *api) form(w http.ResponseWriter, r *request, id uuid.UUID) error {
	files, err := a.outbox.Documents.Forms(r.Context(), r.caller.ID, id)
	if err != nil {
		return fmt.Errorf("listing the forms of label %s: %w", id, err)
	}
	for _, f := range files {
		if strconv.Itoa(f.No) != r.PathValue("form_no") {
			continue
		}
		content, err := a.outbox.Documents.Form(r.Context(), r.caller.ID, id, f.No)
		if err != nil {
			return fmt.Errorf("reading form %d of label %s: %w", f.No, id, err)
		}
		writeDocument(w, fmt.Sprintf("%s-form-%d", id, f.No), content)
		return nil
	}
	return problem.Refuse(problem.NotFound, "Form not found. List the label's forms for their numbers.")
}
