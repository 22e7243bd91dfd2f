package httpapi

import (
	"encoding/json/jsontext"
	"fmt"
	"net/http"
	"strconv"

	"waybill/internal/problem"
	"waybill/outbox"
)

// writeAnswer writes what a submission is told. A saved answer that is not the first one written is
// marked as a replay; its bytes are those of the first.
func writeAnswer(w http.ResponseWriter, s outbox.Submission, answer outbox.Answer, replayed bool) error {
	switch answer.Kind {
	case outbox.Accepted:
		return writeAccepted(w, s, answer)
	case outbox.Final:
		if replayed {
			w.Header().Set("Idempotent-Replayed", "true")
		}
		if answer.Status == http.StatusCreated {
			w.Header().Set("Location", labelsPath+"/"+answer.LabelID.String())
			// Of the label as the body shows it, whatever has become of it: a repeat bears the same.
			w.Header().Set("ETag", etag(outbox.FirstRevision))
		}
		writeBody(w, answer.Status, answer.Body)
		return nil
	case outbox.InProgress:
		if answer.Hold != "" {
			held := refuse(problem.RequestInProgress, fmt.Sprintf(
				"The order is on hold because the carrier account's state is %s. Retry with the same key, or cancel the order.", answer.Hold))
			held.document.Reason = string(answer.Hold)
			return ofIntent(answer, held.after(retryInProgress))
		}
		return ofIntent(answer, refuse(problem.RequestInProgress,
			"The purchase is in progress. Retry with the same key, or poll the intent.").after(retryInProgress))
	case outbox.Doubtful:
		return ofIntent(answer, refuse(problem.PurchaseInDoubt,
			"The carrier may have sold the label. A lookup or an operator will settle it. "+
				"Retry later with the same key, and do not use a new key for this parcel.").after(retryInDoubt))
	case outbox.KeyReused:
		return ofIntent(answer, refuse(problem.IdempotencyKeyReused,
			"This key belongs permanently to an order with a different body. Nothing was stored. Check intent_id first, "+
				"because its label may be bought. For a replacement, send the next label_version with a new key."))
	case outbox.ParcelLabelled:
		return ofIntent(answer, refuse(problem.ParcelAlreadyLabelled,
			"This order, parcel and version were already ordered with another key. "+
				"For a replacement, the same caller must send the next label_version."))
	case outbox.NoSuchKey:
	}
	return fmt.Errorf("no answer for %q", answer.Kind)
}

// ofIntent names the intent a refusal is about, where that may be told.
func ofIntent(answer outbox.Answer, refused *refusal) error {
	refused.document.IntentID = idString(answer.IntentID)
	return refused
}

// acceptedBody is the answer to a new intent.
type acceptedBody struct {
	IntentID     string         `json:"intent_id"`
	State        outbox.State   `json:"state"`
	OrderID      jsontext.Value `json:"order_id"`
	Shop         string         `json:"shop,omitzero"`
	ParcelNo     int32          `json:"parcel_no"`
	LabelVersion int32          `json:"label_version"`
	Carrier      string         `json:"carrier"`
}

func writeAccepted(w http.ResponseWriter, s outbox.Submission, answer outbox.Answer) error {
	w.Header().Set("Location", intentsPath+"/"+answer.IntentID.String())
	w.Header().Set("Retry-After", strconv.Itoa(int(retryInProgress.Seconds())))
	return writeJSON(w, http.StatusAccepted, acceptedBody{
		IntentID:     answer.IntentID.String(),
		State:        outbox.Pending,
		OrderID:      s.Parcel.OrderJSON(),
		Shop:         s.Parcel.Shop,
		ParcelNo:     s.Parcel.ParcelNo,
		LabelVersion: s.Parcel.LabelVersion,
		Carrier:      s.Carrier,
	})
}
