package httpapi

import (
	"encoding/json/jsontext"
	"net/http"

	"waybill/app/apicore"
	"waybill/order"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/query"
)

// writeResult writes the response to an order. A replay has the bytes of the first response.
func writeResult(w http.ResponseWriter, result order.Result, replayed bool) error {
	if err := result.Err(); err != nil {
		return err
	}
	if result.Check != nil {
		return writeJSON(w, http.StatusOK, apicore.NewCheckBody(result))
	}
	if result.Kind == accept.Accepted {
		return writeAccepted(w, result)
	}
	if replayed {
		w.Header().Set("Idempotent-Replayed", "true")
	}
	if result.Status == http.StatusCreated {
		w.Header().Set("Location", labelsPath+"/"+result.LabelID.String())
		// The ETag matches the saved body, even if the label has changed since.
		w.Header().Set("ETag", etag(query.FirstRevision))
	}
	writeBody(w, result.Status, result.Body)
	return nil
}

// acceptedBody is the response to a new order.
type acceptedBody struct {
	IntentID     string         `json:"intent_id"`
	State        machine.State  `json:"state"`
	OrderID      jsontext.Value `json:"order_id"`
	Shop         string         `json:"shop,omitzero"`
	ParcelNo     int32          `json:"parcel_no"`
	LabelVersion int32          `json:"label_version"`
	Carrier      string         `json:"carrier"`
}

func writeAccepted(w http.ResponseWriter, result order.Result) error {
	w.Header().Set("Location", intentsPath+"/"+result.IntentID.String())
	return writeJSON(w, http.StatusAccepted, acceptedBody{
		IntentID:     result.IntentID.String(),
		State:        machine.Pending,
		OrderID:      result.Parcel.OrderJSON(),
		Shop:         result.Parcel.Shop,
		ParcelNo:     result.Parcel.ParcelNo,
		LabelVersion: result.Parcel.LabelVersion,
		Carrier:      result.Carrier,
	})
}
